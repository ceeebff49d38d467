/** A row of the HTTP reference. */
interface DocumentedRoute {
  readonly method: string;
  readonly path: string;
  /** The service that serves the route, or `all` for every process. */
  readonly by: string;
  /** The first sentence goes into the table, and the others below it. */
  readonly answer: string;
}

/** All HTTP routes. A test compares the page made from this list with the routes of running processes. */
export const HTTP_ROUTES: readonly DocumentedRoute[] = [
  {
    method: 'POST',
    path: '/api/v1/write',
    by: 'ingest',
    answer:
      'Accepts remote write 1.0 and 2.0, and returns 204 once the whole request is in the log. Senders drop the ' +
      'request on 400 (invalid content), 413 (too large) and 415 (unsupported content type or encoding). 429 ' +
      '(tenant rate limit) and 503 (log unavailable, or too much in flight) carry Retry-After. With ' +
      '`ingest.credentials`, missing credentials get 401 and those of another tenant 403. The parameters ' +
      '`cluster` and `replica` take the place of the labels for all series. [The paths of other stores](../samples/senders.md#keep-the-path-of-your-store) ' +
      'are accepted too, and a remote write to any other path gets 404.',
  },
  {
    method: 'POST',
    path: '/v1/metrics',
    by: 'ingest',
    answer:
      'Accepts [OTLP](../samples/opentelemetry.md) as protobuf or JSON, and returns 200 once the request is in the log. ' +
      'Parameters, credentials and limits are those of `/api/v1/write`. Senders retry on 429 and 503. ' +
      '`/api/v1/otlp/v1/metrics` and `/otlp/v1/metrics` are accepted too.',
  },
  {
    method: 'GET',
    path: '/api/v1/ha/clusters',
    by: 'dedup',
    answer:
      'Returns JSON with each cluster that this process owns: its elected replica, epoch, timestamps and recently' +
      ' seen replicas. For each owned shard of a spread cluster, it shows the replica followed and any active ' +
      'fill.',
  },
  {
    method: 'GET',
    path: '/federate',
    by: 'rollup',
    answer:
      'Returns the newest sample of each deduplicated or recorded series, like Prometheus 3, as text 0.0.4 or ' +
      'delimited protobuf. `tandem up` serves it without rules too. `match[]` is a repeatable selector, and a series ' +
      'must match at least one. Returns 400 for an invalid selector, 405 for other methods, 401 and 403 like ' +
      '`/api/v1/write`, and 503 [if the answer would not be whole](../rules/federation.md#when-a-scrape-fails).',
  },
  {
    method: 'GET',
    path: '/api/v1/rules',
    by: 'rollup',
    answer:
      'Lists the rules and their alerts as Prometheus does, with its parameters `type`, `rule_name[]`, ' +
      '`rule_group[]`, `file[]`, `match[]`, `exclude_alerts`, `group_limit` and `group_next_token`. It exists only ' +
      'if rollups are configured. A rule also has `seriesIn`, `seriesOut` and `skipped`, an alerting rule `firing` ' +
      'and `pending`, and a group `source`, `queryOffset` and `delay` (seconds). The figures cover all tenants and ' +
      'instances. A rule has `incompleteUntil` while its windows lack samples, and `pendingUntil` while alerts ' +
      'wait for those. `storeError` says why the store has not given them at a first start. The tenant header ' +
      'limits the alerts to one tenant.',
  },
  {
    method: 'GET',
    path: '/api/v1/alerts',
    by: 'rollup',
    answer:
      'Lists the pending and firing alerts of the rules as Prometheus does, for all tenants or the one in the ' +
      'tenant header. While alerting is off, a process with the alerts service answers 410 as Alertmanager does.',
  },
  {
    method: 'GET',
    path: '/api/v2/status',
    by: 'alerts',
    answer:
      'Returns the cluster status, the active configuration with secrets ' + 'masked, versions and the start time.',
  },
  {
    method: 'GET',
    path: '/api/v2/receivers',
    by: 'alerts',
    answer:
      'Lists the receivers. `receiver_matchers` filters by receiver labels. If it is repeated, all ' +
      'matchers must match.',
  },
  {
    method: 'GET',
    path: '/api/v2/alerts',
    by: 'alerts',
    answer:
      'Lists unresolved alerts, sorted by fingerprint. Parameters: `filter` ' +
      'and `receiver_matchers` (repeatable, all must match), `receiver` (an anchored regular expression), and ' +
      '`active`, `silenced` and `inhibited` (default true).',
  },
  {
    method: 'POST',
    path: '/api/v2/alerts',
    by: 'alerts',
    answer:
      'Returns 200 once the alerts are in the log, or buffered while it is ' +
      'unavailable. If some are invalid, it accepts the rest and returns 400. Returns 415 or 422 if the body is ' +
      'not a list of alerts.',
  },
  {
    method: 'GET',
    path: '/api/v2/alerts/groups',
    by: 'alerts',
    answer: 'Lists alerts by group. It takes the parameters of `/api/v2/alerts`, ' + 'plus `muted` (default true).',
  },
  {
    method: 'GET',
    path: '/api/v2/silences',
    by: 'alerts',
    answer:
      'Lists active silences by end time, pending silences by start time, and ' +
      'expired silences newest first. Parameters: `filter` (repeatable, a silence must have every matcher), and ' +
      '`active`, `pending` and `expired` (default true).',
  },
  {
    method: 'POST',
    path: '/api/v2/silences',
    by: 'alerts',
    answer:
      'Returns 200 with `silenceID`, 400, 404 ' +
      'or 422 like Alertmanager. While the log is unavailable, an unknown ID gets 400. ' +
      'A silence that holds only on this instance so far also has `warning`.',
  },
  {
    method: 'GET',
    path: '/api/v2/silence/{silenceID}',
    by: 'alerts',
    answer: 'Returns the silence, 404 if it is unknown, or 422 if the ID is not a ' + 'UUID.',
  },
  {
    method: 'DELETE',
    path: '/api/v2/silence/{silenceID}',
    by: 'alerts',
    answer:
      'Expires the silence and returns 200, even if it has already expired. ' +
      'Returns 500 for an unknown ID while the log is unavailable.',
  },
  {
    method: 'GET',
    path: '/api/v2/tandem/notifications',
    by: 'alerts',
    answer:
      'Returns the notification decisions of the last 30 days as JSON, newest first. Each entry of ' +
      '`notifications` has a readable `summary`. Parameters: `receiver` (an anchored regular expression), `group`' +
      ' (a group key or label matchers), `filter` (repeatable, one alert must match all), `outcome` (repeatable: ' +
      'sent, skipped, suppressed, failed, held or stopped), `instance` (repeatable), `since` and `until` (RFC ' +
      '3339 or Unix seconds), `limit` (default 100, maximum 1000) and `cursor` (the previous page’s `nextCursor`,' +
      ' which is null on the last page). `complete` is false while the index lags behind the log. Returns 400 ' +
      'with a JSON string for an invalid parameter, and 503 while the log is unavailable.',
  },
  {
    method: 'POST',
    path: '/api/v2/tandem/acknowledgements',
    by: 'alerts',
    answer:
      '[Acknowledges](../alerts/on-call.md#the-api) the firing alerts that the lists `fingerprint`, `filter` and ' +
      '`group` choose, with `by`, `comment` and `duration`. Returns the acknowledgements, or 404 if no such alert fires.',
  },
  {
    method: 'GET',
    path: '/api/v2/tandem/acknowledgements',
    by: 'alerts',
    answer: 'Lists the acknowledgements that hold, or those that `fingerprint`, `filter` and `group` choose.',
  },
  {
    method: 'DELETE',
    path: '/api/v2/tandem/acknowledgements',
    by: 'alerts',
    answer:
      'Takes back and returns those that `fingerprint`, `filter` and `group` choose. Returns 404 if there are none.',
  },
  {
    method: 'GET',
    path: '/api/v2/tandem/history',
    by: 'alerts',
    answer:
      'Returns the [episodes](../alerts/on-call.md#the-api) of the last 90 days, latest first, by `filter`, ' +
      '`fingerprint`, `since`, `until`, `limit` (default 100, maximum 1000) and `cursor`.',
  },
  {
    method: 'GET',
    path: '/api/v2/tandem/history/noisiest',
    by: 'alerts',
    answer: 'Ranks alert names by their episodes in the last week, or by `filter`, `since`, `until` and `limit`.',
  },
  {
    method: 'GET',
    path: '/',
    by: 'alerts, console',
    answer:
      'Serves [the console](../start/console.md) under `tandem up` and `tandem console`. Its API returns JSON, with ' +
      '`error` in a refusal, and 403 to other origins and to those without ' +
      '[access](../run/security.md#access-to-the-console). ' +
      '`tandem alerts` serves its pages about alerts and `#/status`, with their views and actions. Both accept the ' +
      'parameters used by links in notifications. `tandem rollup` redirects to a running console.',
  },
  {
    method: 'GET',
    path: '/docs/runbook.md',
    by: 'alerts, console',
    answer:
      'Serves [the runbook](../runbook.md) as HTML, to those who may open the console. The other pages of this manual ' +
      'are under `/docs/` too, each at its path in the package.',
  },
  {
    method: 'GET',
    path: '/api/v1/console/views/{name}',
    by: 'alerts, console',
    answer:
      'Returns the result of a view, or 404 for an unknown name. Long parameters can be sent with POST, as a JSON object.',
  },
  {
    method: 'GET',
    path: '/api/v1/console/events',
    by: 'alerts, console',
    answer:
      'Sends a server-sent event whenever the result of a view changes. `view` is a name with its query, and can be ' +
      'given up to ten times. Returns 503 if 100 streams are open.',
  },
  {
    method: 'POST',
    path: '/api/v1/console/actions/{name}',
    by: 'alerts, console',
    answer:
      'Runs an action with a JSON body. Returns 400 for an invalid body, 403 to readers, 404 for an unknown name ' +
      'and 415 for another content type.',
  },
  {
    method: 'POST',
    path: '/-/reload',
    by: 'all',
    answer:
      'Reloads the configuration, rule files and alertmanager.yml. A 200 response lists the applied changes and ' +
      'those that need a restart. On an error it returns 500 and keeps the previous configuration. Returns 403 ' +
      'unless `web.enable_lifecycle` is set, except in `tandem alerts`.',
  },
  {
    method: 'GET',
    path: '/-/healthy',
    by: 'all',
    answer: 'Returns 200, also while the log is away, or 503 with the tasks that only a restart may mend.',
  },
  {
    method: 'GET',
    path: '/-/ready',
    by: 'all',
    answer: 'Returns 200 if the process is ready, or 503 with the reasons.',
  },
  { method: 'GET', path: '/metrics', by: 'all', answer: 'Returns metrics in the Prometheus text format.' },
];
