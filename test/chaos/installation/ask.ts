import { request } from 'undici';

import type { Span } from '../../harness/data/samples.ts';
import type { Answer } from '../../harness/judge/answers.ts';
import { SOME } from './questions.ts';

export const STEP_MS = 1000;
/** Prometheus answers with this status if it cannot evaluate a query. */
const UNPROCESSABLE = 422;
/** A query that fails at both ends of so few steps counts as failing in between, which saves thousands of requests. */
const FAILING_STEPS = 16;

interface Series {
  readonly metric: Readonly<Record<string, string>>;
  readonly values: readonly (readonly [seconds: number, value: string])[];
}

export function queryFor(query: string, clusters: readonly string[]): string {
  return query.replaceAll(SOME, `cluster=~"${clusters.join('|')}"`);
}

/** Returns for each cluster the answer at every step of a span. */
export async function ask(url: string, query: string, clusters: readonly string[], span: Span): Promise<Answer[][]> {
  const { fromMs, toMs } = span;
  const steps = Math.floor((toMs - fromMs) / STEP_MS) + 1;
  const result = await evaluate(url, queryFor(query, clusters), span);
  if (typeof result !== 'string') {
    return clusters.map((cluster) => {
      const own = result.filter(({ metric }) => (metric['cluster'] ?? cluster) === cluster);
      return vectorsOf(own, fromMs, steps);
    });
  }
  // One failing cluster or step fails the whole query, so the others are asked without it.
  if (clusters.length > 1) return (await Promise.all(clusters.map((one) => ask(url, query, [one], span)))).flat();
  if (steps === 1) return [[result]];
  if (steps <= FAILING_STEPS && (await failsAtBothEnds(url, queryFor(query, clusters), fromMs, steps))) {
    return [Array.from({ length: steps }, () => result)];
  }
  const middleMs = fromMs + Math.floor(steps / 2) * STEP_MS;
  const before = await ask(url, query, clusters, { fromMs, toMs: middleMs - STEP_MS });
  const after = await ask(url, query, clusters, { fromMs: middleMs, toMs });
  return [[...before.flat(), ...after.flat()]];
}

async function failsAtBothEnds(url: string, query: string, fromMs: number, steps: number): Promise<boolean> {
  for (const atMs of [fromMs, fromMs + (steps - 1) * STEP_MS]) {
    if (typeof (await evaluate(url, query, { fromMs: atMs, toMs: atMs })) !== 'string') return false;
  }
  return true;
}

async function evaluate(url: string, query: string, { fromMs, toMs }: Span): Promise<readonly Series[] | string> {
  const { statusCode, body } = await request(`${url}/api/v1/query_range`, {
    query: { query, start: fromMs / 1000, end: toMs / 1000, step: STEP_MS / 1000 },
    headersTimeout: 60_000,
  });
  const text = await body.text();
  if (statusCode === UNPROCESSABLE) return (JSON.parse(text) as { error: string }).error;
  if (statusCode !== 200) throw new Error(`cannot ask ${url} for ${query}: ${statusCode} ${text}`);
  return (JSON.parse(text) as { data: { result: Series[] } }).data.result;
}

function vectorsOf(result: readonly Series[], fromMs: number, steps: number): Answer[] {
  const vectors = Array.from({ length: steps }, (): Record<string, number> => ({}));
  for (const { metric, values } of result) {
    const names = Object.keys(metric).filter((name) => name !== 'cluster');
    const series = names
      .toSorted()
      .map((name) => metric[name])
      .join(' ');
    for (const [seconds, value] of values) {
      const vector = vectors[Math.round((seconds * 1000 - fromMs) / STEP_MS)];
      if (vector !== undefined) vector[series] = Number(value.replace('Inf', 'Infinity'));
    }
  }
  return vectors;
}
