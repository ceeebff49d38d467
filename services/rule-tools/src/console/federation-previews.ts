import { atOnce } from '@tandem/admin/console/at-once';
import type { Caller } from '@tandem/admin/console/handlers';
import { Refused } from '@tandem/admin/refused';
import type { FederationPreview } from '@tandem/api/rules';
import { parseText } from '@tandem/prometheus/exposition';
import { METRIC_NAME } from '@tandem/promql/syntax';
import { createFederation, type Federation, type FederationOptions } from '@tandem/rollup/federate';
import { federationSettings } from '@tandem/rollup/setup';
import { clusterLabelsOf } from '@tandem/rule-sources';
import { processBudget } from '@tandem/runtime/memory';
import type { HttpResponse, Route } from '@tandem/runtime/server';
import { createMetrics } from '@tandem/runtime/telemetry';

import { ruleGroupsOf } from '../check/reported-groups.ts';
import type { Running } from '../trials/running-rules.ts';
import type { RulesContext } from './context.ts';
import { admitToTenant, FEDERATE_PATH as PATH } from './tenant-access.ts';

const FIRST_SERIES = 50;
/** Each preview holds a whole response in memory. */
const MAX_AT_ONCE = 2;
const COMMENT = '#'.codePointAt(0);

/**
 * Gives the console a preview of `/federate` by calling that route's handler. If this process runs no rollup, it reads
 * the series from the log itself.
 */
export class FederationPreviews {
  readonly #context: RulesContext;
  readonly #rules: { configured: FederationOptions['rules']['configured'] } = { configured: [] };
  #describedGroups: Running['groups'] | undefined;
  #own: Promise<Federation> | undefined;
  readonly #limited = atOnce(MAX_AT_ONCE, 'other previews are being made, so try again in a moment');

  constructor(context: RulesContext) {
    this.#context = context;
  }

  async read(query: URLSearchParams, running: Running, request: Caller['request']): Promise<FederationPreview> {
    const { ingest } = this.#context.config();
    const { headers, tenant } = await admitToTenant(this.#context, request.headers, query.get('tenant') ?? '');
    return this.#limited(async () => {
      const local = this.#context.localRoutes.find(({ path }) => path === PATH);
      const route = local ?? (await this.#ownRoute(running));
      const response = await route.handler({
        method: 'GET',
        path: PATH,
        params: {},
        remoteAddress: request.remoteAddress,
        signal: request.signal,
        query: new URLSearchParams(query.getAll('match').map((selector): [string, string] => ['match[]', selector])),
        headers: { ...headers, accept: 'text/plain', 'accept-encoding': 'identity' },
        readBody: () => Promise.resolve({ outcome: 'read', bytes: Buffer.alloc(0) }),
      });
      if (response.status !== 200) throw new Refused(response.status, textOf(response));
      return {
        tenant,
        tenantHeader: tenant === ingest.default_tenant ? null : ingest.tenant_header,
        needsCredentials: ingest.credentials.length > 0 || /^basic /iu.test(request.headers.authorization ?? ''),
        target: local === undefined ? (running.url ?? null) : null,
        ...summarize(Buffer.from(response.body ?? '')),
      };
    });
  }

  async #ownRoute({ groups, url, problem }: Running): Promise<Route> {
    if (url === undefined)
      throw new Refused(404, problem ?? `No rules are configured. Ask "tandem rollup" or "tandem up" for ${PATH}.`);
    if (groups !== this.#describedGroups) {
      this.#describedGroups = groups;
      this.#rules.configured = ruleGroupsOf(groups, clusterLabelsOf(this.#context.config().dedup)).map(({ rules }) => ({
        rules: rules.map((rule) => ({ rule })),
      }));
    }
    return (await (this.#own ??= this.#start())).route;
  }

  async #start(): Promise<Federation> {
    const { log, config, logger, version, now, stopping } = this.#context;
    stopping.throwIfAborted();
    // This process serves no federation, so it must not export the metrics of one.
    const metrics = createMetrics({ version, processMetrics: false });
    const settings = { ...federationSettings(config()), warm: [] };
    const budget = processBudget();
    const federation = createFederation({ log, settings, rules: this.#rules, budget, logger, metrics, now });
    stopping.addEventListener('abort', () => void federation.stop(), { once: true });
    await federation.start();
    return federation;
  }
}

function textOf({ body = '' }: HttpResponse): string {
  return Buffer.from(body).toString().trim();
}

function summarize(body: Buffer): Pick<FederationPreview, 'series' | 'bytes' | 'first'> {
  const lines: string[] = [];
  let series = 0;
  for (let start = 0; start < body.length;) {
    const end = body.indexOf('\n', start) + 1 || body.length;
    if (body[start] !== COMMENT && ++series <= FIRST_SERIES) lines.push(body.toString('utf8', start, end));
    start = end;
  }
  const parsed = parseText(lines.join(''));
  if (!parsed.ok) throw new Error(`cannot parse the response of ${PATH}: ${parsed.message}`);
  const first = parsed.samples.map(({ labels, value, timestampMs }) => ({
    name: labels.find(({ name }) => name === METRIC_NAME)?.value ?? '',
    labels: labels.filter(({ name }) => name !== METRIC_NAME).map((label) => [label.name, label.value] as const),
    value: String(value),
    timeMs: timestampMs ?? null,
  }));
  return { series, bytes: body.length, first };
}
