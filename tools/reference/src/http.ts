/** A row of the HTTP reference. */
interface DocumentedRoute {
  readonly method: string;
  readonly path: string;
  /** The service that serves the route, or `all` for every process. */
  readonly by: string;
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
      'Returns the latest value of each recorded series, like Prometheus 3.14, as text 0.0.4 or delimited ' +
      'protobuf. It exists only if rollups are configured. `match[]` is a repeatable selector, and a series must ' +
      'match at least one. Returns 400 for an invalid selector, 405 for other methods, 401 and 403 like ' +
      '`/api/v1/write`, and 503 while loading or after `rollup.federate.timeout`.',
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
      'instances. A new rule has `incompleteUntil` while its windows lack samples, and `pendingUntil` while alerts ' +
      'wait for those. The tenant header limits the alerts to one tenant.',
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
      'Compatible with Alertmanager 0.35. Returns the cluster status, the active configuration with secrets ' +
      'masked, versions and the start time.',
  },
  {
    method: 'GET',
    path: '/api/v2/receivers',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. `receiver_matchers` filters by receiver labels. If it is repeated, all ' +
      'matchers must match.',
  },
  {
    method: 'GET',
    path: '/api/v2/alerts',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. Lists unresolved alerts, sorted by fingerprint. Parameters: `filter` ' +
      'and `receiver_matchers` (repeatable, all must match), `receiver` (an anchored regular expression), and ' +
      '`active`, `silenced` and `inhibited` (default true).',
  },
  {
    method: 'POST',
    path: '/api/v2/alerts',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. Returns 200 once the alerts are in the log, or buffered while it is ' +
      'unavailable. If some are invalid, it accepts the rest and returns 400. Returns 415 or 422 if the body is ' +
      'not a list of alerts.',
  },
  {
    method: 'GET',
    path: '/api/v2/alerts/groups',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. Lists alerts by group. It takes the parameters of `/api/v2/alerts`, ' +
      'plus `muted` (default true).',
  },
  {
    method: 'GET',
    path: '/api/v2/silences',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. Lists active silences by end time, pending silences by start time, and ' +
      'expired silences newest first. Parameters: `filter` (repeatable, a silence must have every matcher), and ' +
      '`active`, `pending` and `expired` (default true).',
  },
  {
    method: 'POST',
    path: '/api/v2/silences',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. Returns 200 with `silenceID` once the silence is in the log, 400, 404 ' +
      'or 422 like Alertmanager, and 503 while the log is unavailable.',
  },
  {
    method: 'GET',
    path: '/api/v2/silence/{silenceID}',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. Returns the silence, 404 if it is unknown, or 422 if the ID is not a ' +
      'UUID.',
  },
  {
    method: 'DELETE',
    path: '/api/v2/silence/{silenceID}',
    by: 'alerts',
    answer:
      'Compatible with Alertmanager 0.35. Expires the silence and returns 200, even if it has already expired. ' +
      'Returns 503 while the log is unavailable.',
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
    method: 'GET',
    path: '/',
    by: 'alerts, console',
    answer:
      'Serves [the console](../start/console.md) under `tandem up` and `tandem console`. Its API returns JSON, with ' +
      '`error` in a refusal, and 403 to other origins and to those without ' +
      '[access](../run/security.md#access-to-the-console). ' +
      '`tandem alerts` serves its pages about alerts and `#/status`, with their views and actions. Both accept the ' +
      'parameters used by links in notifications.',
  },
  {
    method: 'GET',
    path: '/api/v1/console/views/{name}',
    by: 'alerts, console',
    answer:
      'Returns the result of a view, or 404 for an unknown name. The view `session` has the version, the user and ' +
      '`maySteer`. Long parameters can be sent with POST, as a JSON object.',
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
  { method: 'GET', path: '/-/healthy', by: 'all', answer: 'Returns 200 while the process is alive.' },
  {
    method: 'GET',
    path: '/-/ready',
    by: 'all',
    answer: 'Returns 200 if the process is ready, or 503 with the reasons.',
  },
  { method: 'GET', path: '/metrics', by: 'all', answer: 'Returns metrics in the Prometheus text format.' },
];

/** The console's views, with what each returns. */
export const CONSOLE_VIEWS: Readonly<Record<string, string>> = {
  overview: 'The verdict, the findings, and the rate and age of each arrow. `tandem top --json` prints the same.',
  pairs: 'A page of 50 clusters with their verdicts, problems first. Parameters: `q`, `verdict` and `page`.',
  pair: 'The cluster named by `tenant` and `cluster`, with its elections of the last 24 hours.',
  pairHistory: 'That cluster’s ledger, seams and commands within `range`: `15m`, `1h` (default), `6h` or `24h`.',
  cardinality: 'That cluster’s largest and fastest-growing metrics and labels, as in `tandem cardinality`.',
  explainSample:
    'What became of that cluster’s `series` within `window` seconds (default 30) of `time`. If several series match, it has `choices`. `offsets=true` adds offsets in the log.',
  alerts:
    'The first `limit` (default 20) groups, or null without an alerts service. It takes the parameters of `#/alerts`.',
  silences:
    'The first `limit` (default 25) silences by `filter` and `state`, with the number of alerts that each matches.',
  silence: 'The silence with an `id`.',
  silencePreview: 'The number of alerts that the matchers in `filter` match, and the worst 20.',
  notifications:
    'The last `limit` (default 25) decisions by `filter`, `receiver` and `outcome`, until 30 minutes after `at`.',
  whyTold:
    'The answer of `tandem nflog why` for the matchers in `filter` and the time `at`, optionally for one `receiver`.',
  rules: 'A page of the rules with their health, delay and series. Parameters: `filter`, `state` and `page`.',
  ruleTrial:
    'The verdicts and costs of the rules in `text`, planned with the running ones. Optional: `scrapeInterval`.',
  federation: 'The count, size and first series that `/federate` serves for `match` (repeatable) and `tenant`.',
  targets: 'Each target with its state, rate, lag in seconds, number of open rejects and the store’s answer.',
  lag: 'The age of each consumer’s oldest unread record, for up to 64 partitions of each topic.',
  instances: 'The processes that report to the log, with their versions, readiness, clocks and configuration hashes.',
  stores: 'The state of the log and the lease store, and this process’ versions.',
  configuration: 'The configuration in force as YAML without secrets, and the keys that wait for a restart.',
  alertsStatus:
    'An alerts instance’s peers, and its alertmanager.yml without secrets. It is null without an alerts service.',
  rejects: 'The newest 200 open rejects. Parameters: `target`, and `search` for text.',
  reject: 'The reject named by `id`, with its first 100 series.',
};

/** The console's actions, with what each does. */
export const CONSOLE_ACTIONS: Readonly<Record<string, string>> = {
  steerPair:
    'Runs the `command` `failover`, `pin` or `release` on `tenant` and `cluster`. It needs `why`, and `replica` ' +
    'except for a release. Returns 409 if dedup refuses it.',
  saveSilence:
    'Makes a silence, or changes the one with `id`, from `filter`, `startsAtMs`, `duration`, `createdBy` and ' +
    '`comment`. `id` and `startsAtMs` may be null.',
  extendSilence: 'Adds `duration` to the end of the silence with `id`. Returns 409 if it has expired.',
  expireSilence: 'Ends the silence with `id` now.',
  retry:
    'Sends the reject `id`, or all open rejects of `target`, again for up to 15 s. Returns 409 while another retry runs.',
};
