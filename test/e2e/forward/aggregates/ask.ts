import type { Span } from '../../../harness/data/samples.ts';
import { getJson } from '../../../harness/stage/query.ts';

/** The values of a query, by time (Unix ms) and then by series. */
export type Answers = Record<number, Record<string, number>>;

type Point = readonly [seconds: number, value: string];

interface Result<Entry> {
  readonly data: { readonly result: readonly Entry[] };
}

/** Asks at every multiple of the step within a span, or `lagMs` after each. */
export async function ask(
  url: string,
  query: string,
  { fromMs, toMs }: Span,
  stepMs: number,
  lagMs = 0,
): Promise<Answers> {
  const startMs = Math.ceil(fromMs / stepMs) * stepMs;
  const answers: Answers = {};
  if (startMs > toMs) return answers;
  const times = {
    start: String((startMs + lagMs) / 1000),
    end: String((toMs + lagMs) / 1000),
    step: String(stepMs / 1000),
  };
  const body = await getJson(`${url}/api/v1/query_range?${new URLSearchParams({ query, ...times }).toString()}`);
  for (const { metric, values } of (body as Result<{ metric: object; values: Point[] }>).data.result) {
    for (const [seconds, value] of values)
      (answers[Math.round(seconds * 1000) - lagMs] ??= {})[JSON.stringify(metric)] = Number(value);
  }
  return answers;
}

/** Returns the number of series that a query gives. */
export async function countOf(url: string, query: string, atMs = Date.now()): Promise<number> {
  const parameters = new URLSearchParams({ query: `count(${query})`, time: String(atMs / 1000) });
  const body = await getJson(`${url}/api/v1/query?${parameters.toString()}`);
  return Number((body as Result<{ value: Point }>).data.result[0]?.value[1] ?? 0);
}

/** Returns the number of series that have a sample within a span. */
export function seriesWithin(url: string, selector: string, { fromMs, toMs }: Span): Promise<number> {
  return countOf(url, `last_over_time(${selector}[${toMs - fromMs}ms])`, toMs);
}
