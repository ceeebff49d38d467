// Replicas scrape at different moments, so only samples of the same scrape have to be equal. What else a value has to
// be follows from how its series behaves, and never from its name.
import {
  type ComparedSeries,
  type Copy,
  indexAt,
  joined,
  moment,
  paceAt,
  runsThrough,
  type Span,
  stepsOf,
  widened,
} from './copy.ts';

/** The store's samples, by what could be said of their values. */
export interface ValueCounts {
  equal: number;
  /** It lies between the reference's samples before and after it. */
  plausible: number;
  unchecked: number;
  different: number;
}

/**
 * Where a series comes from, which decides how far two healthy replicas can differ in it.
 *
 * - `exporter`: both scrape the same process.
 * - `loopback`: each may reach another process under the same address.
 * - `replica`: it describes the replica that has it.
 * - `rule`: both compute it at the same moments, each from its own scrapes.
 * - `unknown`: it has no `up` that would tell.
 */
export type Origin = 'exporter' | 'loopback' | 'replica' | 'rule' | 'unknown';

/**
 * - `refuted`: two references have other values at this timestamp.
 * - `unequal`: one reference has.
 * - `strays`: a series that does not fall lies outside the references' values before and after.
 * - `apart`: many values in a row are far from those of the references.
 * - `scaled`: they are also ten times as large, or as small.
 */
type Evidence = 'refuted' | 'unequal' | 'strays' | 'apart' | 'scaled';

/** Evidence that is not listed is what another replica explains. */
const WEIGHTS: Readonly<Record<Origin, Partial<Record<Evidence, 'wrong' | 'doubtful'>>>> = {
  exporter: { refuted: 'wrong', unequal: 'wrong', strays: 'wrong', scaled: 'wrong', apart: 'doubtful' },
  loopback: { refuted: 'wrong', unequal: 'wrong', strays: 'doubtful', scaled: 'doubtful', apart: 'doubtful' },
  unknown: { refuted: 'wrong', unequal: 'doubtful', strays: 'doubtful', scaled: 'doubtful', apart: 'doubtful' },
  rule: { refuted: 'wrong', scaled: 'doubtful' },
  replica: { refuted: 'wrong' },
};

export interface JudgedValues {
  readonly counts: ValueCounts;
  readonly wrong: readonly { readonly atMs: number; readonly detail: string }[];
  /** Whether some values are neither shown to be wrong nor explained. */
  readonly isDoubtful: boolean;
}

/** A sample that no reference has. */
interface OwnSample {
  readonly atMs: number;
  readonly value: number;
  /** The references' values around it. */
  readonly near: readonly number[];
  readonly isPlausible: boolean;
  readonly evidence: Evidence[];
  readonly detail: string;
}

/** VictoriaMetrics keeps about 12 significant digits. */
const ROUNDING = 1e-11;
/** It takes this many samples to show how a series behaves. */
const MIN_SAMPLES = 10;

export function judgeValues({ references, stored }: ComparedSeries, range: Span, origin: Origin): JudgedValues {
  const counts = { equal: 0, plausible: 0, unchecked: 0, different: 0 };
  const wrong: OwnSample[] = [];
  let isDoubtful = false;
  for (const copy of stored) {
    const examine = examinerOf(copy, references);
    const own: OwnSample[] = [];
    for (const [at, atMs] of copy.timesMs.entries()) {
      if (atMs < range.fromMs || atMs > range.toMs) continue;
      const sample = examine(at, atMs);
      if (sample === 'equal') counts.equal++;
      else own.push(sample);
    }
    markRunsApart(own.filter(({ near }) => near.length > 0));
    for (const sample of own) {
      const weights = sample.evidence.map((evidence) => WEIGHTS[origin][evidence]);
      isDoubtful ||= weights.includes('doubtful');
      if (weights.includes('wrong')) wrong.push(sample);
      else counts[sample.isPlausible ? 'plausible' : 'unchecked']++;
    }
  }
  return { counts: { ...counts, different: wrong.length }, wrong, isDoubtful: isDoubtful && wrong.length === 0 };
}

function examinerOf(copy: Copy, references: readonly Copy[]): (at: number, atMs: number) => OwnSample | 'equal' {
  const isPredictable = [copy, ...references].every(hardlyFalls);
  // VictoriaMetrics also loses the last digits of small values that it stores beside huge ones.
  const floor =
    1e-17 * copy.values.reduce((most, value) => (Number.isFinite(value) ? Math.max(most, Math.abs(value)) : most), 0);
  const isClose = (a: number, b: number): boolean =>
    a === b || Math.abs(a - b) <= floor + ROUNDING * Math.min(Math.abs(a), Math.abs(b));

  return (at, atMs) => {
    const value = copy.values[at] ?? NaN;
    const twins = references.flatMap(({ server, timesMs, values, histograms }) =>
      values
        .slice(indexAt(timesMs, atMs), indexAt(timesMs, atMs + 1))
        .map((own) => ({ server, value: own, histogram: histograms?.get(atMs) })),
    );
    if (twins.some((twin) => isClose(twin.value, value) && twin.histogram === copy.histograms?.get(atMs)))
      return 'equal';
    const around = references.map((reference) => valuesAround(reference, atMs));
    const near = joined(around);
    const low = Math.min(...near);
    const high = Math.max(...near);
    const isPlausible =
      near.length > 0 && ((value >= low && value <= high) || isClose(value, low) || isClose(value, high));
    const [twin] = twins;
    if (twin !== undefined) {
      const detail = isClose(twin.value, value)
        ? `another sum or other buckets than ${twin.server} has`
        : `${value} where ${twin.server} has ${twin.value}`;
      return { atMs, value, near, isPlausible, detail, evidence: [twins.length > 1 ? 'refuted' : 'unequal'] };
    }
    // A reset, or a gauge's short swing, shows as a fall among the neighbours on one side or the other.
    const own = copy.values.slice(Math.max(0, at - 3), at + 4);
    const strays =
      isPredictable && !isPlausible && near.length > 0 && own.length === 7 && ![own, ...around].some(falls);
    const detail = `${value} where ${low === high ? low : `${low} to ${high}`} is expected`;
    return { atMs, value, near, isPlausible, detail, evidence: strays ? ['strays'] : [] };
  };
}

/** A gauge can be anywhere at one scrape, but over many it has the same level on both replicas. */
function markRunsApart(samples: readonly OwnSample[]): void {
  if (samples.length < MIN_SAMPLES) return;
  for (let end = samples.length; end >= Math.min(samples.length, 2 * MIN_SAMPLES); end -= MIN_SAMPLES) {
    const run = samples.slice(Math.max(0, end - 2 * MIN_SAMPLES), end);
    const own = run.map(({ value }) => value);
    const expected = joined(run.map(({ near }) => near));
    if (!liesOutside(own, expected) && !liesOutside(expected, own)) continue;
    const ratio = medianOf(own) / medianOf(expected);
    const isScaled = ratio > 0 && Number.isFinite(ratio) && Math.max(ratio, 1 / ratio) >= 10;
    for (const { evidence } of run) evidence.push(isScaled ? 'scaled' : 'apart');
  }
}

/** Returns whether four in five values are further from the others than those are wide: for 4 to 6, beyond 2 to 8. */
function liesOutside(values: readonly number[], others: readonly number[]): boolean {
  const low = Math.min(...others);
  const high = Math.max(...others);
  const margin = high - low + ROUNDING * Math.abs(high);
  return values.filter((value) => value < low - margin || value > high + margin).length >= 0.8 * values.length;
}

function medianOf(values: readonly number[]): number {
  return values.toSorted((a, b) => a - b)[values.length >> 1] ?? NaN;
}

/** Takes two samples on each side, because a slow scrape reads its values later than its timestamp says. */
function valuesAround(copy: Copy, atMs: number): readonly number[] {
  const intervalMs = paceAt(copy, atMs)?.longestMs ?? 0;
  if (!runsThrough(copy.timesMs, widened(moment(atMs), intervalMs), 2 * intervalMs)) return [];
  const at = indexAt(copy.timesMs, atMs);
  return copy.values.slice(Math.max(0, at - 2), at + 2);
}

function falls(values: readonly number[]): boolean {
  return stepsOf(values).some((step) => step < 0);
}

/** This is true of counters and constants. Other gauges fall about as often as they rise. */
function hardlyFalls({ values }: Copy): boolean {
  const steps = stepsOf(values);
  return (
    values.length >= MIN_SAMPLES &&
    steps.filter((step) => step < 0).length * 10 <= steps.filter((step) => step > 0).length
  );
}
