import { compress, encode } from '@tandem/remote-write';
import { launchPrometheus, type PrometheusPeer } from '@tandem/testing';

import { bucketName, labelsOf, type Recording, type Result, resultsOf, type Rule, toLabels } from './recording.ts';
import { runsOf, type TestSeries, toSeriesInput } from './series.ts';

/** Prometheus answers at most 11,000 steps at once. */
const STEPS_PER_QUERY = 10_000;

export type Histogram = Readonly<{ count: string; sum: string; buckets?: readonly [number, string, string, string][] }>;

interface QueriedSeries {
  readonly metric: Readonly<Record<string, string>>;
  readonly values?: readonly (readonly [seconds: number, value: string])[];
  readonly histograms?: readonly (readonly [seconds: number, value: Histogram])[];
}

/** The multiples of an interval in a left-open range, Unix ms. */
export interface Evaluations {
  readonly fromMs: number;
  readonly toMs: number;
  readonly intervalMs: number;
}

/** Starts a Prometheus whose head block takes samples of 50 days in any order of series. */
export function launchOracle(): Promise<PrometheusPeer> {
  const storage = ['min-block-duration=100d', 'max-block-duration=100d', 'retention.time=10y'];
  const flags = ['--web.enable-remote-write-receiver', '--query.timeout=10m'];
  return launchPrometheus({ config: '{}', flags: [...flags, ...storage.map((flag) => `--storage.tsdb.${flag}`)] });
}

export async function write({ url }: PrometheusPeer, series: readonly TestSeries[]): Promise<void> {
  const response = await fetch(`${url}/api/v1/write`, {
    method: 'POST',
    headers: { 'content-encoding': 'snappy', 'content-type': 'application/x-protobuf' },
    body: compress(encode('v1', series.flatMap(runsOf).map(toSeriesInput))),
  });
  if (!response.ok) throw new Error(await response.text());
}

/** Stores the floats and stale markers of a recording, so that later queries read them. */
export async function writeBack(prometheus: PrometheusPeer, recording: Recording): Promise<void> {
  const series = [...recording].map(([labels, results]) => ({
    labels: toLabels(labelsOf(labels)),
    samples: [...results]
      .flatMap(([timeMs, value]) => (typeof value === 'object' ? [] : [{ timeMs, value }]))
      .sort((a, b) => a.timeMs - b.timeMs),
  }));
  await write(prometheus, series);
}

export async function queryRange(
  { url }: PrometheusPeer,
  query: string,
  { fromMs, toMs, intervalMs }: Evaluations,
): Promise<readonly QueriedSeries[]> {
  const series: QueriedSeries[] = [];
  const firstMs = (Math.floor(fromMs / intervalMs) + 1) * intervalMs;
  for (let startMs = firstMs; startMs <= toMs; startMs += STEPS_PER_QUERY * intervalMs) {
    const endMs = Math.min(toMs, startMs + (STEPS_PER_QUERY - 1) * intervalMs);
    const times = { start: String(startMs / 1000), end: String(endMs / 1000), step: `${intervalMs}ms` };
    const body = new URLSearchParams({ query, ...times });
    const response = await fetch(`${url}/api/v1/query_range`, { method: 'POST', body });
    const { data, error } = (await response.json()) as { data?: { result: QueriedSeries[] }; error?: string };
    if (data === undefined) throw new Error(`${query}: ${error}`);
    series.push(...data.result);
  }
  return series;
}

/** Returns what a rule records on the samples that Prometheus has now, with its stale markers. */
export async function record(prometheus: PrometheusPeer, rule: Rule, evaluations: Evaluations): Promise<Recording> {
  const recording: Recording = new Map();
  for (const { metric, values = [], histograms = [] } of await queryRange(prometheus, rule.expr, evaluations)) {
    const results = resultsOf(recording, toLabels({ ...metric, ...rule.labels, __name__: rule.record }));
    const stored = [...values, ...histograms.filter(([, histogram]) => isStorable(histogram))];
    for (const [seconds, value] of stored) results.set(Math.round(seconds * 1000), toResult(value));
  }
  for (const results of recording.values()) {
    const next = Array.from(results.keys(), (timeMs) => timeMs + evaluations.intervalMs);
    for (const timeMs of next) if (timeMs <= evaluations.toMs && !results.has(timeMs)) results.set(timeMs, 'stale');
  }
  return recording;
}

/** A query can return negative counts, but a rule cannot store them. */
export function isStorable({ count, buckets = [] }: Histogram): boolean {
  return [count, ...buckets.map((bucket) => bucket[3])].every((text) => !(toNumber(text) < 0));
}

function toResult(value: string | Histogram): Result {
  if (typeof value === 'string') return toNumber(value);
  const buckets = (value.buckets ?? []).map(
    ([, lower, upper, count]) => [bucketName(toNumber(lower), toNumber(upper)), toNumber(count)] as const,
  );
  return { count: toNumber(value.count), sum: toNumber(value.sum), ...Object.fromEntries(buckets) };
}

export function toNumber(text: string): number {
  return Number(text.replace('Inf', 'Infinity'));
}
