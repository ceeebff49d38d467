import { request } from 'undici';

import { seriesKey, type Span } from '../../harness/data/samples.ts';
import type { Answer } from '../../harness/judge/answers.ts';

export const STEP_MS = 1000;
/** Prometheus answers with this status if it cannot evaluate a query. */
const UNPROCESSABLE = 422;

interface Body {
  readonly error?: string;
  readonly data: {
    readonly result: readonly {
      readonly metric: Readonly<Record<string, string>>;
      readonly values: readonly (readonly [seconds: number, value: string])[];
    }[];
  };
}

/** Returns the answer at every step of a span. Throws if the server does not evaluate the query. */
export async function ask(url: string, query: string, { fromMs, toMs }: Span): Promise<Answer[]> {
  const { statusCode, body } = await request(`${url}/api/v1/query_range`, {
    query: { query, start: fromMs / 1000, end: toMs / 1000, step: STEP_MS / 1000 },
    signal: AbortSignal.timeout(30_000),
  });
  const text = await body.text();
  const steps = Math.floor((toMs - fromMs) / STEP_MS) + 1;
  if (statusCode === UNPROCESSABLE) {
    if (steps === 1) return [{ atMs: fromMs, error: (JSON.parse(text) as Body).error ?? text }];
    // One failing step fails the whole range.
    const middleMs = fromMs + Math.floor(steps / 2) * STEP_MS;
    const before = await ask(url, query, { fromMs, toMs: middleMs - STEP_MS });
    return [...before, ...(await ask(url, query, { fromMs: middleMs, toMs }))];
  }
  if (statusCode !== 200) throw new Error(`cannot ask ${url} for ${query}: ${statusCode} ${text}`);
  const vectors = Array.from({ length: steps }, (): Record<string, number> => ({}));
  for (const { metric, values } of (JSON.parse(text) as Body).data.result) {
    const series = seriesKey(metric);
    for (const [seconds, value] of values) {
      const vector = vectors[Math.round((seconds * 1000 - fromMs) / STEP_MS)];
      if (vector !== undefined) vector[series] = Number(value.replace('Inf', 'Infinity'));
    }
  }
  return vectors.map((vector, step) => ({ atMs: fromMs + step * STEP_MS, vector }));
}

export function askNow(url: string, query: string): Promise<Answer[]> {
  const nowMs = Date.now();
  return ask(url, query, { fromMs: nowMs, toMs: nowMs });
}
