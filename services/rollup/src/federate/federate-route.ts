import { negotiateFormat } from '@tandem/prometheus/exposition';
import { formatProblem, parseSelector, type Selector } from '@tandem/prometheus/promql';
import { type HttpRequest, type HttpResponse, type ReadinessCheck, type Route } from '@tandem/runtime/server';
import { compareText, type Label, patternSizeProblem } from '@tandem/prometheus/series';

import { inSlices } from './in-slices.ts';
import { type MetricNote } from './metric-notes.ts';
import { type NewestSamples } from './newest-samples.ts';
import { selectMetrics } from './select-series.ts';
import { type FederationSettings } from './settings.ts';
import { writeSeries } from './write-series.ts';

export interface FederateRouteOptions {
  readonly samples: NewestSamples;
  /** Returns the current metadata by metric name. */
  readonly notes: () => ReadonlyMap<string, MetricNote>;
  readonly settings: Pick<FederationSettings, 'externalLabels' | 'tenantHeader' | 'defaultTenant' | 'timeoutMs'>;
  readonly readiness: ReadinessCheck;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** An empty `instance` label stops the scraper from adding its own. */
const NO_INSTANCE: Label = { name: 'instance', value: '' };

/** Serves `GET /federate?match[]=…` like Prometheus, with the newest value of each matching series. */
export function federateRoute(options: FederateRouteOptions): Route {
  const configured = options.settings.externalLabels;
  const hasInstance = configured.some(({ name }) => name === NO_INSTANCE.name);
  const externalLabels = [...configured, ...(hasInstance ? [] : [NO_INSTANCE])].sort((a, b) =>
    compareText(a.name, b.name),
  );
  return {
    // Prometheus does not allow HEAD here.
    method: '*',
    path: '/federate',
    handler: (request) =>
      request.method === 'GET'
        ? answer(request, { ...options, externalLabels })
        : { status: 405, headers: { allow: 'GET' }, body: 'method not allowed, use GET\n' },
  };
}

async function answer(
  request: HttpRequest,
  options: FederateRouteOptions & { readonly externalLabels: readonly Label[] },
): Promise<HttpResponse> {
  const { samples, settings, now } = options;
  const tooLarge = patternSizeProblem(request.query.getAll('match[]'));
  if (tooLarge !== undefined) return { status: 400, body: `${tooLarge}\n` };
  const selectors: Selector[] = [];
  for (const text of request.query.getAll('match[]')) {
    const read = parseSelector(text);
    if (!read.ok) return { status: 400, body: `${formatProblem(text, read.problem)}\n` };
    selectors.push(read.value);
  }
  const unready = await options.readiness();
  if (unready !== undefined) return { status: 503, body: `${unready}\n` };

  const format = negotiateFormat(request.headers.accept);
  const writer = format.createWriter();
  const metrics = selectMetrics(samples.of(tenantOf(request, settings)), selectors);
  const isWritten = await inSlices(writeSeries(metrics, { ...options, notes: options.notes(), format, writer }), {
    timeoutMs: settings.timeoutMs,
    signal: request.signal,
    now,
  });
  if (!isWritten) return { status: 503, body: `the answer took longer than ${settings.timeoutMs} ms\n` };
  const headers = { 'content-type': format.contentType, vary: 'Accept-Encoding' };
  return { status: 200, headers, body: writer.finish() };
}

function tenantOf({ headers }: HttpRequest, settings: FederateRouteOptions['settings']): string {
  const named = headers[settings.tenantHeader.toLowerCase()];
  return typeof named === 'string' && named !== '' ? named : settings.defaultTenant;
}
