// The floor of the stream: what a Prometheus keeps of Tandem's output is never worse than what it keeps behind a plain
// HA tracker, which forwards all that the elected replica sends. It knows no kinds of fault. It lets a sample be missing
// only where another replica's stands in for it, or where a counter would fall. It lets one be late only by a commit, or
// while its sender catches up.
import { falseSteps } from './counters.ts';
import { type Delivered, keptOf, type PairRun, type Point, pointText, type SeriesRun, type Stored } from './run.ts';
import { Senders } from './senders.ts';

export interface FloorViolation {
  readonly rule: 'missing' | 'delayed' | 'foreign-marker' | 'made-up' | 'doubled' | 'false-step';
  readonly series: string;
  readonly timestampMs: number;
  readonly detail: string;
}

/** A sample may reach the store this much later than through the tracker, unless its run says otherwise. */
const COMMIT_MS = 1000;
/** A sample that has waited comes out at the next tick of the log, and those of a test are up to this far apart. */
const TICK_MS = 4000;
/** After a fill, values that would make a counter fall may be left out for this long. */
const FALL_MS = 30_000;
/** A timestamp that is further than this after its arrival is not the time of its scrape. */
const AHEAD_MS = 15_000;
/** Two samples that are further apart than this many intervals have a hole between them. */
const HOLE_INTERVALS = 1.5;
/** The allowance for jitter, as a share of an interval. */
const JITTER = 0.05;
/** A query about the present finds a sample for this long. */
const LOOKBACK_MS = 300_000;

/** A stored sample with its delivery. A stale marker that Tandem has written has none. */
interface Traced extends Stored {
  readonly source: Delivered | undefined;
}

/** What a Prometheus keeps of one series. */
interface Kept {
  readonly series: SeriesRun;
  readonly plain: readonly Delivered[];
  readonly ours: readonly Traced[];
  /** A sample stands in the place of another within this distance. */
  readonly placeMs: number;
}

interface Surroundings {
  readonly run: PairRun;
  readonly senders: Senders;
  /** All series of the same target. */
  readonly target: readonly Kept[];
}

type Finding = readonly [FloorViolation['rule'], Point, detail: string];

/** Returns the first violation of each rule in each series. */
export function judgeFloor(run: PairRun): readonly FloorViolation[] {
  const senders = new Senders(run);
  const targets = new Map<string, Kept[]>();
  for (const series of run.series) {
    const target = targets.get(series.target) ?? [];
    targets.set(series.target, target);
    target.push(keptIn(series, run));
  }
  return [...targets.values()].flatMap((target) => target.flatMap((kept) => judge(kept, { run, senders, target })));
}

export function floorText({ rule, series, detail }: FloorViolation): string {
  return `${rule} in ${series}: ${detail}`;
}

function judge(kept: Kept, around: Surroundings): readonly FloorViolation[] {
  const findings = [
    ...judgeDelivery(kept, around),
    ...judgeMarkers(kept, around),
    ...judgeOrigin(kept),
    ...judgeSteps(kept, around.run),
  ];
  return findings
    .filter(([rule], at) => findings.findIndex(([other]) => other === rule) === at)
    .map(([rule, { timestampMs }, detail]) => ({ rule, series: kept.series.name, timestampMs, detail }));
}

function keptIn(series: SeriesRun, { clocksApartMs = 0 }: PairRun): Kept {
  const byTime = new Map<number, Delivered[]>();
  for (const sample of series.delivered)
    byTime.set(sample.timestampMs, [...(byTime.get(sample.timestampMs) ?? []), sample]);
  const traced = series.stored.map((stored): Traced => {
    const sources = byTime.get(stored.timestampMs)?.filter((sample) => isSame(sample, stored)) ?? [];
    // Replicas send the same sample if its timestamp is its own. A copy that came after it was stored is not its source.
    const isElectedInTime = ({ isElected, arrivedMs }: Delivered): boolean => isElected && arrivedMs <= stored.storedMs;
    return { ...stored, source: sources.find(isElectedInTime) ?? sources[0] };
  });
  const forwarded = series.delivered.filter(({ isElected }) => isElected);
  return {
    series,
    plain: keptOf(forwarded, ({ arrivedMs }) => arrivedMs),
    ours: keptOf(traced, ({ storedMs, source }) => source?.arrivedMs ?? storedMs),
    placeMs: (1 + JITTER) * series.intervalMs + clocksApartMs,
  };
}

function isSame(one: Point, other: Point): boolean {
  return one.stale === other.stale && (one.stale || Object.is(one.value, other.value));
}

/** All that the elected replica delivered is there in time, unless it has an excuse by then. */
function* judgeDelivery(kept: Kept, { run, senders, target }: Surroundings): Iterable<Finding> {
  const { commitMs = COMMIT_MS } = run;
  const byTime = new Map(kept.ours.map((stored) => [stored.timestampMs, stored]));
  for (const sample of kept.plain) {
    if (sample.arrivedMs > run.untilMs) continue;
    const own = byTime.get(sample.timestampMs);
    const ownMs = own !== undefined && isSame(own, sample) ? own.storedMs : Infinity;
    // No query about the present finds a sample before its own time.
    const dueMs = Math.max(sample.electedMs ?? sample.arrivedMs, sample.timestampMs);
    if (ownMs <= dueMs + commitMs) continue;
    const storedMs = Math.min(ownMs, standInMs(kept, sample), ...target.map((other) => wouldFallMs(other, sample)));
    if (storedMs === Infinity) {
      yield ['missing', sample, `${pointText(sample)} did not come out`];
      return;
    }
    if (storedMs > Math.max(dueMs, senders.mayWaitUntilMs(sample, TICK_MS)) + commitMs) {
      const lateSeconds = (storedMs - dueMs) / 1000;
      yield ['delayed', sample, `${pointText(sample)} came out ${lateSeconds} s later than through the tracker`];
    }
  }
}

/**
 * The first excuse. Returns when the series got a sample from elsewhere within an interval of a sample, or `Infinity`.
 * Only a value stands in for a value.
 */
function standInMs({ ours, placeMs }: Kept, sample: Delivered): number {
  const scrapeMs = scrapeTimeOf(sample);
  const standIns = ours.filter(
    ({ source, timestampMs, stale }) =>
      source?.replica !== sample.replica && Math.abs(timestampMs - scrapeMs) <= placeMs && (sample.stale || !stale),
  );
  return Math.min(...standIns.map(({ storedMs }) => storedMs));
}

function scrapeTimeOf({ timestampMs, arrivedMs, scrapedMs = timestampMs }: Delivered): number {
  return timestampMs > arrivedMs + AHEAD_MS ? scrapedMs : timestampMs;
}

/**
 * The second excuse, which covers the whole scrape of a sample. Returns when a counter got a recent value of another
 * replica that is above the one in that scrape, or `Infinity`.
 */
function wouldFallMs({ series, ours, placeMs }: Kept, { timestampMs, arrivedMs, replica }: Delivered): number {
  if (!series.isCounter) return Infinity;
  const own = series.delivered.find((sample) => sample.replica === replica && sample.timestampMs === timestampMs);
  // What follows a timestamp from the future says nothing about the moment at which that sample was due.
  const untilMs = Math.min(timestampMs, arrivedMs + AHEAD_MS);
  const before = ours.filter((stored) => !stored.stale && stored.timestampMs < untilMs);
  if ((before.at(-1)?.timestampMs ?? -Infinity) < untilMs - FALL_MS - placeMs) return Infinity;
  const isAbove = ({ source, value }: Traced): boolean =>
    own?.stale === false && source?.replica !== replica && value > own.value;
  return before[before.findLastIndex((stored) => !isAbove(stored)) + 1]?.storedMs ?? Infinity;
}

/** A series that the elected replica continues at its own pace gets nobody else's stale marker. */
function* judgeMarkers({ series, plain, ours }: Kept, { run, target }: Surroundings): Iterable<Finding> {
  const { clocksApartMs = 0 } = run;
  for (const marker of ours) {
    if (!marker.stale || marker.source?.isElected === true) continue;
    const at = plain.findIndex(({ timestampMs }) => timestampMs >= marker.timestampMs + clocksApartMs);
    const from = plain.findLastIndex(({ timestampMs }) => timestampMs < marker.timestampMs - clocksApartMs);
    const next = plain[at];
    if (next === undefined || from < 0 || wasDeposed(next, marker, target)) continue;
    const stepTo = (index: number): number =>
      (plain[index]?.timestampMs ?? NaN) - (plain[index - 1]?.timestampMs ?? NaN);
    const shownMs = Math.max(stepTo(from) || 0, stepTo(at + 1) || 0);
    const paceMs = series.keepsInterval === true ? Math.min(shownMs, series.intervalMs) : shownMs;
    const isUnbroken = (sample: Delivered, n: number): boolean =>
      !sample.stale && sample.replica === next.replica && (n === 0 || stepTo(from + n) <= HOLE_INTERVALS * paceMs);
    if (plain.slice(from, at + 1).every(isUnbroken))
      yield [
        'foreign-marker',
        marker,
        `${pointText({ ...marker, ...marker.source })} ends it, despite ${pointText(next)}`,
      ];
  }
}

/** Checks whether a sample's replica was not the elected one when a marker came out, and was elected again since. */
function wasDeposed({ replica, arrivedMs }: Delivered, { storedMs }: Stored, target: readonly Kept[]): boolean {
  const forwarded = target.flatMap(({ series }) => series.delivered.filter(({ isElected }) => isElected));
  const last = forwarded
    .filter((sample) => sample.arrivedMs <= storedMs)
    .toSorted((a, b) => a.arrivedMs - b.arrivedMs)
    .at(-1);
  return arrivedMs > storedMs && last !== undefined && last.replica !== replica;
}

/** Every value is one that a replica has sent, and no timestamp comes twice, unless each was elected when it sent it. */
function* judgeOrigin({ series, ours }: Kept): Iterable<Finding> {
  const sent = new Set(
    series.delivered.map(({ timestampMs, value, stale }) => (stale ? '' : `${timestampMs} ${value}`)),
  );
  const seenMs = new Set<number>();
  for (const stored of series.stored) {
    if (!stored.stale && !sent.has(`${stored.timestampMs} ${stored.value}`))
      yield ['made-up', stored, `no replica sent ${pointText(stored)}`];
    if (seenMs.has(stored.timestampMs) && forwardersOf(series, stored) < 2)
      yield ['doubled', stored, `${pointText(stored)} came out twice`];
    seenMs.add(stored.timestampMs);
  }
  // Both replicas' copies of a series are half an interval apart on average.
  const values = ours.filter(({ stale }) => !stale);
  for (const [at, stored] of values.entries()) {
    const run = values.slice(Math.max(0, at - 4), at + 1).flatMap(({ source }) => source ?? []);
    const alternates = run.length === 5 && run.every(({ replica }, n) => replica !== run[n - 1]?.replica);
    // Elections that follow each other that fast make the tracker alternate too.
    if (!alternates || run.filter(({ isElected }) => !isElected).length < 2) continue;
    const stepsMs = run.map(({ replica, timestampMs }) => ownStepMs(series, replica, timestampMs));
    const spanMs = stored.timestampMs - (run[0]?.timestampMs ?? NaN);
    if (spanMs <= 2 * (1 + JITTER) * Math.min(...stepsMs))
      yield ['doubled', stored, `both replicas' scrapes came out before ${pointText(stored)}`];
  }
}

/** Counts the scrapes with one timestamp that a tracker forwards. A clock that was ahead comes to that time again. */
function forwardersOf({ delivered }: SeriesRun, { timestampMs }: Point): number {
  const forwarded = delivered.filter((sample) => sample.isElected && sample.timestampMs === timestampMs);
  return new Set(forwarded.map(({ replica, arrivedMs }) => `${replica} ${timestampMs > arrivedMs + LOOKBACK_MS}`)).size;
}

/** Returns the distance from a replica's sample to its nearest other one. */
function ownStepMs({ delivered }: SeriesRun, replica: string, timestampMs: number): number {
  const others = delivered.filter((sample) => sample.replica === replica && sample.timestampMs !== timestampMs);
  return Math.min(...others.map((sample) => Math.abs(sample.timestampMs - timestampMs)));
}

/** A counter falls or leaps between two replicas no more often than it does at the tracker's own elections. */
function* judgeSteps({ series, plain, ours }: Kept, { clocksApartMs = 0 }: PairRun): Iterable<Finding> {
  if (!series.isCounter) return;
  const stepsIn = (samples: readonly Delivered[]) =>
    falseSteps(
      series,
      samples.filter(({ stale }) => !stale),
      clocksApartMs,
    );
  const step = stepsIn(ours.flatMap(({ source }) => source ?? []))[stepsIn(plain).length];
  if (step !== undefined)
    yield ['false-step', step.to, `it ${step.kind} from ${pointText(step.from)} to ${pointText(step.to)}`];
}
