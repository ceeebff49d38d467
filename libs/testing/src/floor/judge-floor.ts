// The floor of the stream: what a Prometheus keeps of Tandem's output is never worse than what it keeps behind a plain
// HA tracker, which forwards all that the elected replica sends. It knows no kinds of fault. It lets a
// sample be missing only where another scrape stands in its place, or where a counter would fall.
import { falseSteps } from './counters.ts';
import { type Delivered, keptOf, type PairRun, type Point, pointText, type SeriesRun, type Stored } from './run.ts';
import { Senders } from './senders.ts';

export interface FloorViolation {
  readonly rule: 'missing' | 'delayed' | 'foreign-marker' | 'made-up' | 'doubled' | 'false-step';
  readonly series: string;
  readonly timestampMs: number;
  readonly detail: string;
}

/** A fresh sample may reach the store this much later than through the tracker. */
const DELAY_MS = 15_000;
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

/** All that the elected replica delivered is there, or has something in its place. If it is fresh, that comes soon. */
function* judgeDelivery(kept: Kept, around: Surroundings): Iterable<Finding> {
  const { run, senders } = around;
  const byTime = new Map(kept.ours.map((stored) => [stored.timestampMs, stored]));
  for (const [at, sample] of kept.plain.entries()) {
    if (sample.arrivedMs > run.untilMs) continue;
    const own = byTime.get(sample.timestampMs);
    const ownMs = own !== undefined && isSame(own, sample) ? own.storedMs : Infinity;
    const allowedMs = DELAY_MS + (sample.stale ? senders.nextScrapeMs(sample, kept.series.intervalMs) : 0);
    // No query about the present finds a sample before its own time.
    const fromMs = Math.max(sample.electedMs ?? sample.arrivedMs, sample.timestampMs);
    const storedMs = ownMs <= fromMs + allowedMs ? ownMs : Math.min(ownMs, replacedMs(kept, at, around));
    const delayMs = storedMs - fromMs;
    if (sample.stale && sample.arrivedMs + allowedMs > (run.endMs ?? Infinity)) continue;
    if (storedMs === Infinity) {
      yield ['missing', sample, `${pointText(sample)} did not come out`];
      return;
    }
    if (delayMs > allowedMs && senders.isFresh(sample, allowedMs))
      yield ['delayed', sample, `${pointText(sample)} came out ${delayMs / 1000} s later than through the tracker`];
  }
}

/** Returns since when the store has had a reason to lack a sample of the tracker's, or `Infinity` if it has none. */
function replacedMs(kept: Kept, at: number, { target }: Surroundings): number {
  const sample = kept.plain[at];
  if (sample === undefined) return Infinity;
  const { timestampMs, replica, stale } = sample;
  const before = kept.ours.findLast((stored) => stored.timestampMs <= timestampMs);
  // A series that the store does not show needs no end.
  const shownMs = kept.ours.findLast((stored) => stored.timestampMs < timestampMs)?.timestampMs ?? -Infinity;
  if (stale && shownMs < timestampMs - LOOKBACK_MS) return -Infinity;
  const ends = stale ? [kept.ours.findLast((stored) => stored.timestampMs < timestampMs), before] : [];
  const end = ends.find((stored) => stored?.stale === true);
  if (end !== undefined) return end.storedMs;
  if (stale && before !== undefined && isReadAgain(kept, sample, before)) return before.storedMs;
  const isInPlace = ({ source, timestampMs: otherMs }: Traced): boolean =>
    source?.replica !== replica && Math.abs(otherMs - scrapeTimeOf(sample)) <= kept.placeMs;
  const inPlace = kept.ours.filter((stored) => isInPlace(stored) && (stale || stored.source?.stale === false));
  // A restart or a clock can put a sample just after the one before it. Only a fill that doubles that one would be nearer.
  const isNextScrape = ({ source, timestampMs: otherMs }: Traced): boolean =>
    source?.stale === false &&
    source.replica !== replica &&
    otherMs > timestampMs &&
    otherMs - (before?.timestampMs ?? -Infinity) <= (HOLE_INTERVALS + JITTER) * kept.series.intervalMs;
  inPlace.push(...kept.ours.filter(isNextScrape));
  // The scrape in its place may be from just before a series began, or from just after it ended.
  const neighbours = [kept.plain[at - 1], kept.plain[at + 1]];
  if (
    neighbours.some(
      (other) => other?.stale !== false || Math.abs(other.timestampMs - timestampMs) > HOLE_INTERVALS * kept.placeMs,
    )
  )
    inPlace.push(
      ...target.flatMap(({ ours }) => ours.filter((other) => isInPlace(other) && other.source?.stale === false)),
    );
  // The replica that was elected before may have sent that time already, with other series. A tracker has both.
  const isOfPredecessor = (other: Traced): boolean =>
    isInPlace(other) && other.source?.isElected === true && !other.stale && other.source.arrivedMs <= sample.arrivedMs;
  inPlace.push(...target.flatMap(({ ours }) => ours.filter(isOfPredecessor)));
  // If the scrape in its place lacks the series, Tandem ends that, or a query would count two spellings of a bucket.
  const isEndedBy = (other: Traced): boolean =>
    kept.ours.some((own) => own.stale && own.source === undefined && own.timestampMs === other.timestampMs);
  inPlace.push(...target.flatMap(({ ours }) => ours.filter((one) => isInPlace(one) && !one.stale && isEndedBy(one))));
  const stepsMs = target.map((other) => fallsBehindMs(other, sample));
  return Math.min(...inPlace.map(({ storedMs }) => storedMs), ...stepsMs);
}

/** Returns the time of a sample's scrape. A timestamp from the future is not that. */
function scrapeTimeOf({ timestampMs, arrivedMs, scrapedMs = timestampMs }: Delivered): number {
  return timestampMs > arrivedMs + DELAY_MS ? scrapedMs : timestampMs;
}

/** Checks whether a standby's scrape just after a marker has found the stored sample again, by its own timestamp. */
function isReadAgain({ series, placeMs }: Kept, marker: Delivered, stored: Traced): boolean {
  return series.delivered.some(
    (other) =>
      other.replica !== marker.replica &&
      other.timestampMs === stored.timestampMs &&
      isSame(other, stored) &&
      other.arrivedMs > marker.arrivedMs &&
      other.arrivedMs <= marker.arrivedMs + placeMs &&
      series.delivered.some(
        (first) =>
          first.replica === other.replica &&
          first.timestampMs === other.timestampMs &&
          first.arrivedMs < other.arrivedMs - series.intervalMs / 2,
      ),
  );
}

/** Returns when a counter got a value of another replica that is above the one in a scrape, or `Infinity`. */
function fallsBehindMs({ series, ours }: Kept, { timestampMs, arrivedMs, replica }: Delivered): number {
  if (!series.isCounter) return Infinity;
  const own = series.delivered.find((sample) => sample.replica === replica && sample.timestampMs === timestampMs);
  // What follows a timestamp from the future says nothing about the moment at which that sample was due.
  const untilMs = Math.min(timestampMs, arrivedMs + DELAY_MS);
  const before = ours.filter((stored) => !stored.stale && stored.timestampMs < untilMs);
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
