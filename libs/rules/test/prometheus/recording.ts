import { type FloatHistogram, hasCustomBuckets } from '@tandem/prometheus/histogram';
import { compareText, type Label } from '@tandem/prometheus/series';

/** A histogram as the query API shows it: its count, its sum, and its filled buckets by their bounds. */
export type HistogramFields = Readonly<Record<string, number>>;
export type Result = number | 'stale' | HistogramFields;

/** Everything that rules have recorded: the results by series and time (Unix ms). */
export type Recording = Map<string, Map<number, Result>>;

export interface Rule {
  readonly record: string;
  readonly expr: string;
  readonly labels?: Readonly<Record<string, string>>;
}

export interface Group<R extends Rule = Rule> {
  readonly name: string;
  readonly intervalMs: number;
  readonly rules: readonly R[];
}

export function toLabels(labels: Readonly<Record<string, string>>): readonly Label[] {
  return Object.entries(labels)
    .map(([name, value]) => ({ name, value }))
    .sort((a, b) => compareText(a.name, b.name));
}

/** Returns the results of a series, which are empty if it is new. The labels must be sorted by name. */
export function resultsOf(recording: Recording, labels: readonly Label[]): Map<number, Result> {
  const series = JSON.stringify(Object.fromEntries(labels.map(({ name, value }) => [name, value])));
  const results = recording.get(series) ?? new Map<number, Result>();
  recording.set(series, results);
  return results;
}

export function labelsOf(series: string): Readonly<Record<string, string>> {
  return JSON.parse(series) as Record<string, string>;
}

export function bucketName(lower: number, upper: number): string {
  return `${lower.toPrecision(9)} to ${upper.toPrecision(9)}`;
}

/** The test series have no zero bucket and no negative ones. */
export function fieldsOf(histogram: FloatHistogram): HistogramFields {
  const { count, sum, schema, customBounds, positive } = histogram;
  const bounds = [-Infinity, ...customBounds, Infinity];
  const upperOf = (index: number): number =>
    hasCustomBuckets(histogram) ? (bounds[index + 1] ?? NaN) : 2 ** (index / 2 ** schema);
  const buckets = positive.indexes.map(
    (index, at) => [bucketName(upperOf(index - 1), upperOf(index)), positive.counts[at] ?? 0] as const,
  );
  return { count, sum, ...Object.fromEntries(buckets.filter(([, filled]) => filled !== 0)) };
}

/** The error of a result is divided by the larger of the result and this floor, and must not exceed the limit. */
export interface Tolerance {
  readonly limit: number;
  readonly floor: number;
}

export const STRICT: Tolerance = { limit: 1e-12, floor: 0 };

export interface Comparison {
  /** The number of results and stale markers. */
  compared: number;
  /** The largest relative error among the results whose tolerance is {@link STRICT}. */
  largestError: number;
  /** The first difference of each metric. */
  readonly differences: Map<string, string>;
}

/** Compares all results of the given metrics, including those that only one side has. */
export function compare(ours: Recording, theirs: Recording, tolerances: ReadonlyMap<string, Tolerance>): Comparison {
  const comparison: Comparison = { compared: 0, largestError: 0, differences: new Map() };
  for (const series of new Set([...ours.keys(), ...theirs.keys()])) {
    const { __name__: metric = '' } = labelsOf(series);
    const tolerance = tolerances.get(metric);
    if (tolerance === undefined) continue;
    const actual = ours.get(series);
    const expected = theirs.get(series);
    for (const timeMs of new Set([...(actual?.keys() ?? []), ...(expected?.keys() ?? [])])) {
      const result = actual?.get(timeMs);
      const wanted = expected?.get(timeMs);
      const error = errorOf(result, wanted, tolerance.floor);
      comparison.compared++;
      if (tolerance === STRICT && error > comparison.largestError) comparison.largestError = error;
      if (error <= tolerance.limit || comparison.differences.has(metric)) continue;
      comparison.differences.set(metric, `${series} at ${timeMs}: ${show(result)}, but Prometheus has ${show(wanted)}`);
    }
  }
  return comparison;
}

function errorOf(result: Result | undefined, wanted: Result | undefined, floor: number): number {
  if (result === wanted || Object.is(result, wanted)) return 0;
  if (typeof result === 'object' && typeof wanted === 'object') {
    return Math.max(...Object.keys({ ...result, ...wanted }).map((key) => errorOf(result[key], wanted[key], floor)));
  }
  if (typeof result !== 'number' || typeof wanted !== 'number' || !Number.isFinite(result - wanted)) return Infinity;
  return Math.abs(result - wanted) / Math.max(Math.abs(wanted), floor);
}

function show(result: Result | undefined): string {
  return typeof result === 'object' ? JSON.stringify(result) : String(result ?? 'nothing');
}
