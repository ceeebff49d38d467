import { type Sample } from '../samples.ts';
import { EVALUATION_INTERVAL_MS, type RULES, WINDOW_MS } from '../stage/rules.ts';
import { type Contents } from './contents.ts';

/** Values by series name. NaN marks the end of a series. */
export type Evaluation = ReadonlyMap<string, number>;

interface Sums {
  readonly sum: number;
  readonly samples: number;
}
type SumsByCluster = ReadonlyMap<string, Sums>;

/** Computes from `deduped` the evaluations of an undisturbed run, by timestamp. */
export function expectedRollups(contents: Pick<Contents, 'deduped' | 'watermarks'>): ReadonlyMap<number, Evaluation> {
  const partitions = [...new Set(contents.watermarks.map(({ partition }) => partition))];
  const [first, ...others] = partitions.map((partition) => sumsOf(contents, partition));
  const expected = new Map<number, Evaluation>();
  let before: Evaluation = new Map();
  for (const [timeMs, sums] of first ?? []) {
    const parts = others.map((other) => other.get(timeMs));
    if (parts.includes(undefined)) continue;
    const values = evaluate([sums, ...parts.filter((part) => part !== undefined)]);
    const ended = [...before].filter(([series, value]) => !Number.isNaN(value) && !values.has(series));
    for (const [series] of ended) values.set(series, NaN);
    expected.set(timeMs, values);
    before = values;
  }
  return expected;
}

/** Returns a partition's sums for each evaluation, over the samples before the watermark that makes it due. */
function sumsOf(
  { deduped, watermarks }: Pick<Contents, 'deduped' | 'watermarks'>,
  partition: number,
): Map<number, SumsByCluster> {
  const given = new Map<number, SumsByCluster>();
  const series = new Map<string, Sample[]>();
  const records = deduped.filter((record) => record.partition === partition).values();
  let record = records.next();
  let lastMs: number | undefined;
  for (const { offset, watermarkMs } of watermarks.filter((one) => one.partition === partition)) {
    for (; record.done !== true && record.value.offset < offset; record = records.next())
      keep(record.value.samples, series);
    const dueMs = Math.floor(watermarkMs / EVALUATION_INTERVAL_MS) * EVALUATION_INTERVAL_MS;
    // Evaluations start after the first watermark.
    lastMs ??= dueMs;
    for (; lastMs < dueMs; lastMs += EVALUATION_INTERVAL_MS) {
      given.set(lastMs + EVALUATION_INTERVAL_MS, sumAt(lastMs + EVALUATION_INTERVAL_MS, series));
    }
  }
  return given;
}

function keep(samples: readonly Sample[], series: Map<string, Sample[]>): void {
  for (const sample of samples) {
    const known = series.get(sample.series);
    if (known === undefined) series.set(sample.series, [sample]);
    else known.push(sample);
  }
}

function sumAt(timeMs: number, series: ReadonlyMap<string, readonly Sample[]>): SumsByCluster {
  const byCluster = new Map<string, Sums>();
  for (const [name, samples] of series) {
    const last = samples.findLastIndex(({ timestampMs }) => timestampMs <= timeMs);
    const before = samples.findLastIndex(({ timestampMs }) => timestampMs <= timeMs - WINDOW_MS);
    add(byCluster, clusterOf(name), { sum: samples[last]?.value ?? 0, samples: last - before });
  }
  return byCluster;
}

function clusterOf(series: string): string {
  return series.slice(0, series.indexOf('/'));
}

function add(byCluster: Map<string, Sums>, cluster: string, more: Sums): void {
  const { sum, samples } = byCluster.get(cluster) ?? { sum: 0, samples: 0 };
  byCluster.set(cluster, { sum: sum + more.sum, samples: samples + more.samples });
}

function evaluate(parts: readonly SumsByCluster[]): Map<string, number> {
  const together = new Map<string, Sums>();
  for (const part of parts) for (const [cluster, sums] of part) add(together, cluster, sums);
  const total = [...together.values()].reduce((all, { sum }) => all + sum, 0);
  const values = new Map<string, number>();
  const record = (cluster: string, rule: keyof typeof RULES, value: number): void => {
    values.set(`${cluster}/${rule}`, value);
  };
  for (const [cluster, { sum, samples }] of together) {
    if (sum > 0) {
      record(cluster, 'cluster:chaos:sum', sum);
      record(cluster, 'cluster:chaos:share', sum / total);
    }
    if (samples > 0) record(cluster, 'cluster:chaos:samples', samples);
  }
  return values;
}
