import { negotiateFormat } from '@tandem/prometheus/exposition';
import type { Label } from '@tandem/prometheus/series';
import { sortedByName } from '@tandem/promql';
import { describeError } from '@tandem/runtime/errors';
import type { MemoryBudget } from '@tandem/runtime/memory';
import { asksForGzip, type HttpRequest, type HttpResponse, type Route } from '@tandem/runtime/server';

import type { FederationSettings } from '../settings.ts';
import { matchParameters } from '../status/match-parameters.ts';
import type { Match } from './followed-selectors.ts';
import type { FollowedSeries } from './followed-series.ts';
import type { MetricMetadata } from './metadata.ts';
import { Selection } from './selection.ts';
import { SharedTurns } from './shared-turns.ts';
import { writeAnswer } from './write-answer.ts';

interface FederateRouteOptions {
  readonly series: Pick<FollowedSeries, 'view'>;
  /** Returns the current metadata by metric name. */
  readonly metadata: () => ReadonlyMap<string, MetricMetadata>;
  readonly settings: FederationSettings;
  readonly budget?: MemoryBudget | undefined;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** An empty `instance` label stops the scraper from adding its own. */
const NO_INSTANCE: Label = { name: 'instance', value: '' };
/** An answer may take this share of the memory budget while it is written. */
const ANSWER_SHARE = 1 / 4;

/** Serves `GET /federate?match[]=…` like Prometheus. An answer has every matching series, or is an error. */
export function federateRoute({ series, metadata, settings, budget, now }: FederateRouteOptions): Route {
  const configured = settings.externalLabels;
  const hasInstance = configured.some(({ name }) => name === NO_INSTANCE.name);
  const externalLabels = sortedByName(hasInstance ? configured : [...configured, NO_INSTANCE]);
  const turns = new SharedTurns<HttpResponse>();

  const answer = async (
    request: HttpRequest,
    matches: readonly Match[],
    signal: AbortSignal,
  ): Promise<HttpResponse> => {
    const tenant = tenantOf(request, settings);
    const view = await series.view(tenant, matches, signal);
    const early = view.problem();
    if (early !== undefined) return unavailable(early);
    const format = negotiateFormat(request.headers.accept);
    const isCompressed = asksForGzip(request.headers);
    const key = JSON.stringify([tenant, format.contentType, isCompressed, matches.map(({ text }) => text).sort()]);
    return turns.take(key, signal, async (abandoned) => {
      const nowMs = now();
      const options = {
        byMetric: view.samples.byMetric,
        selection: new Selection(matches.map(({ selector }) => selector)),
        metadata: metadata(),
        externalLabels,
        format,
        isCompressed,
        oldestMs: nowMs - settings.lookbackMs,
        nowMs,
        maxBytes: (budget?.limitBytes ?? Infinity) * ANSWER_SHARE,
      };
      const body = await writeAnswer(options, abandoned);
      const problem = view.problem();
      if (problem !== undefined) return unavailable(problem);
      const encoding = isCompressed ? { 'content-encoding': 'gzip' } : {};
      return {
        status: 200,
        headers: { 'content-type': format.contentType, vary: 'Accept-Encoding', ...encoding },
        body,
      };
    });
  };

  const handler = async (request: HttpRequest): Promise<HttpResponse> => {
    // Prometheus does not allow HEAD here.
    if (request.method !== 'GET')
      return { status: 405, headers: { allow: 'GET' }, body: 'method not allowed, use GET\n' };
    const selectors = matchParameters(request.query);
    if (!selectors.ok) return { status: 400, body: `${selectors.error}\n` };
    const texts = request.query.getAll('match[]');
    const matches = selectors.value.map((selector, index) => ({ selector, text: texts[index] ?? '' }));
    const deadline = AbortSignal.timeout(settings.timeoutMs);
    try {
      return await answer(request, matches, AbortSignal.any([request.signal, deadline]));
    } catch (error) {
      if (!deadline.aborted) return unavailable(describeError(error));
      return unavailable(
        `no answer within ${settings.timeoutMs} ms: a new selector is still being read, the log is away or the process is busy`,
      );
    }
  };
  return { method: '*', path: '/federate', handler };
}

function unavailable(problem: string): HttpResponse {
  return { status: 503, body: `${problem}\n` };
}

function tenantOf({ headers }: HttpRequest, settings: FederationSettings): string {
  const header = headers[settings.tenantHeader.toLowerCase()];
  return typeof header === 'string' && header !== '' ? header : settings.defaultTenant;
}
