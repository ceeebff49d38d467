// The promises of order for a series and of no gap for a target, stated from what the replicas delivered. Nothing here knows how dedup decides.
import type { Interval } from './world/scrapes.ts';

interface Sample {
  readonly timestampMs: number;
  readonly value: number;
  readonly stale: boolean;
}

/** A sample that reached the log. */
export interface Delivery extends Sample {
  readonly replica: string;
  readonly arrivedMs: number;
  /** The true time of its scrape. */
  readonly scrapedMs?: number;
  /** Whether a clock that had jumped ahead stamped it. */
  readonly hasJumped?: boolean;
  /** When the first part of its scrape arrived. */
  readonly beganMs?: number;
  /** Whether a part of its scrape came too late, or never. */
  readonly isTorn?: boolean;
  /** The number of times that its counter had really been reset. */
  readonly resets: number;
}

export interface SeriesTruth {
  readonly interval: Interval;
  readonly isCounter: boolean;
  readonly hasOwnStamps?: boolean;
  /** All deliveries in the order of their arrival, including repeats. */
  readonly deliveries: readonly Delivery[];
  /** The arrival times of all requests of each replica, ascending. */
  readonly heardMs: ReadonlyMap<string, readonly number[]>;
  /** The time at which the log ends. */
  readonly endMs: number;
}

/** A sample of `deduped`, with what the headers of its record say. */
export interface Emitted extends Sample {
  readonly replica: string;
  readonly outOfOrder: boolean;
}

export interface Breach {
  readonly rule: 'gap' | 'stop' | 'no-end' | 'order' | 'invented' | 'double' | 'false-reset';
  /** The timestamp at which it begins. */
  readonly timestampMs: number;
  readonly detail: string;
}

/** The allowance for jitter, as a share of each distance. */
const TOLERANCE = 0.05;
/** A sample is in time for this long after the one that ends the gap, if its replica was sending when the gap began. */
const IN_TIME_MS = 10_000;
/** A replica is sending if one of its requests arrived this recently. */
const SENDING_MS = 30_000;
/** A series whose output does not show its interval yet may miss this much, plus two intervals. */
const FIRST_MINUTES_MS = 180_000;
/** The samples of this many intervals show the current interval. */
const RECENT_INTERVALS = 4;
/** A series that pauses for longer than this starts anew. */
const BREAK_MS = 600_000;
/** The clocks of two replicas differ by at most this much. */
const CLOCKS_APART_MS = 60_000;
/** What arrived this shortly before the log ends may still be waiting. */
export const UNDECIDED_MS = 150_000;
/** A timestamp this far after its arrival is wrong, and no store should get it. */
const FAR_AHEAD_MS = 30_000;

/** An emitted sample with its deliveries. A stale marker that dedup added has none. */
interface Traced extends Emitted {
  readonly sources: readonly Delivery[];
}

/** The time between two neighbouring samples of the output, before the first one, or after the last one. */
interface Stretch {
  readonly from: Traced | undefined;
  readonly to: Traced | undefined;
  /** The newest real sample up to `from`. */
  readonly real: Traced | undefined;
  /** The newest of them with a value of the target's counter. */
  readonly counted: Traced | undefined;
  /** Whether three earlier samples have shown the interval. */
  readonly isPromised: boolean;
}

/** Returns every way in which the output of a series, in the order of the log, is out of order, doubled or invented. */
export function judgeSeries(truth: SeriesTruth, output: readonly Emitted[]): readonly Breach[] {
  const traced = trace(truth, output);
  const doubles = stretchesOf(truth, traced).flatMap((stretch) => judgeDouble(stretch) ?? []);
  return [...judgeOrder(truth, traced), ...doubles];
}

/** Returns every gap and missing end of a target, given one sample of each of its scrapes. */
export function judgeTarget(truth: SeriesTruth, output: readonly Emitted[]): readonly Breach[] {
  const stretches = stretchesOf(truth, trace(truth, output));
  return stretches.flatMap((stretch) => judgeEnd(truth, stretch) ?? judgeGap(truth, stretch) ?? []);
}

function trace(truth: SeriesTruth, output: readonly Emitted[]): readonly Traced[] {
  const byTimestamp = new Map<number, Delivery[]>();
  for (const each of truth.deliveries)
    byTimestamp.set(each.timestampMs, [...(byTimestamp.get(each.timestampMs) ?? []), each]);
  return output.map(({ timestampMs, value, stale, replica, outOfOrder }) => {
    const sources = byTimestamp.get(timestampMs)?.filter((each) => Object.is(each.value, value)) ?? [];
    return { timestampMs, value, stale, replica, outOfOrder, sources };
  });
}

function stretchesOf(truth: SeriesTruth, traced: readonly Traced[]): readonly Stretch[] {
  const stretches: Stretch[] = [];
  let [from, real, counted]: (Traced | undefined)[] = [];
  let steps = 0;
  for (const to of [...traced.toSorted((x, y) => x.timestampMs - y.timestampMs), undefined]) {
    stretches.push({ from, to, real, counted, isPromised: steps >= 2 });
    if (to !== undefined && isBreak(from, to)) steps = 0;
    else if (to?.stale === false && from?.stale === false && showsInterval(truth.interval, from, to)) steps++;
    if (to?.stale === false) real = to;
    if (to?.stale === false && !Number.isNaN(to.value)) counted = to;
    from = to;
  }
  return stretches;
}

function isBreak(from: Sample | undefined, to: Sample): boolean {
  return from !== undefined && to.timestampMs - from.timestampMs > BREAK_MS;
}

function showsInterval({ longestMs }: Interval, from: Traced, to: Traced): boolean {
  return !changesSource(from, to) && to.timestampMs - from.timestampMs <= longestMs * (1 + TOLERANCE);
}

/** Reports whether a counter had two resets in the two minutes before a sample, so that values cannot order them. */
function keepsResetting({ deliveries }: SeriesTruth, { timestampMs, sources }: Traced): boolean {
  const resets = sources[0]?.resets ?? 0;
  return deliveries.some((each) => each.timestampMs >= timestampMs - 120_000 && each.resets <= resets - 2);
}

/** Timestamps ascend, every sample was sent, and a change of source neither crowds samples nor lowers a counter. */
function judgeOrder(truth: SeriesTruth, output: readonly Traced[]): Breach[] {
  const { interval, isCounter, deliveries } = truth;
  const breaches: Breach[] = [];
  let [last, real]: (Traced | undefined)[] = [];
  let isPromised = false;
  for (const sample of output) {
    const { timestampMs, value, stale, sources } = sample;
    const breach = (rule: Breach['rule'], detail: string): void => void breaches.push({ rule, timestampMs, detail });
    const source = sources.find(({ replica }) => replica === sample.replica);
    if (!stale && source === undefined) breach('invented', `${sample.replica} did not send ${text(sample)}`);
    if (sample.outOfOrder) {
      const isBehind = (each: Delivery): boolean =>
        each.replica === sample.replica && each.timestampMs > timestampMs && each.arrivedMs <= (source?.arrivedMs ?? 0);
      const followsWrongClock = last?.sources.some(isFarAhead) === true;
      // vmagent stamps a marker with the time of the scrape, which can be later than a series' own timestamps.
      const followsMarker = last?.stale === true && last.timestampMs > timestampMs;
      if (!followsWrongClock && !followsMarker && !deliveries.some(isBehind))
        breach('order', `${text(sample)} was sent in order`);
      continue;
    }
    if (last !== undefined && timestampMs < last.timestampMs) breach('order', `${text(sample)} follows ${text(last)}`);
    last = sample;
    if (stale) continue;
    if (isBreak(real, sample)) isPromised = false;
    if (real !== undefined && changesSource(real, sample)) {
      const isCrowded = timestampMs - real.timestampMs < (shownMs(truth, real.timestampMs) / 2) * (1 - TOLERANCE);
      if (isPromised && isCrowded) breach('double', `${text(sample)} is too close to ${text(real)}`);
      const resets = (source?.resets ?? NaN) - (real.sources[0]?.resets ?? NaN);
      // A counter that is back at a count from before its reset is about to fall again.
      const isFalse = isCounter && (value < real.value ? resets === 0 : resets < 0) && !keepsResetting(truth, real);
      if (isFalse) breach('false-reset', `${text(sample)} was read before ${text(real)}`);
    }
    isPromised ||= real !== undefined && showsInterval(interval, real, sample);
    real = sample;
  }
  return breaches;
}

/** Returns the shortest interval that a replica's samples show up to a timestamp. A clock that is set back shortens it. */
function shownMs({ interval, deliveries }: SeriesTruth, untilMs: number): number {
  const fromMs = untilMs - RECENT_INTERVALS * interval.longestMs;
  const recent = deliveries.filter(
    ({ timestampMs, stale }) => !stale && timestampMs >= fromMs && timestampMs <= untilMs,
  );
  const distances = recent.flatMap((one) =>
    recent.map((other) => (other.replica === one.replica ? other.timestampMs - one.timestampMs : 0)),
  );
  return Math.min(interval.shortestMs, ...distances.filter((distanceMs) => distanceMs > 0));
}

function changesSource(from: Traced, to: Traced): boolean {
  return !from.sources.some((one) => to.sources.some((other) => other.replica === one.replica));
}

/** No timestamp comes twice, and dedup adds no marker to a series that has ended. A replica's own may follow one. */
function judgeDouble({ from, to }: Stretch): Breach | undefined {
  if (from === undefined || to === undefined) return undefined;
  if (from.timestampMs !== to.timestampMs && !(from.stale && to.stale && to.sources.length === 0)) return undefined;
  return { rule: 'double', timestampMs: to.timestampMs, detail: `${text(to)} repeats ${text(from)}` };
}

/** A series ends when all replicas have ended it. */
function judgeEnd(truth: SeriesTruth, stretch: Stretch): Breach | undefined {
  const { from, to, isPromised } = stretch;
  if (from === undefined || from.stale || !isPromised || to?.stale === true || to?.outOfOrder === true)
    return undefined;
  const { longestMs } = truth.interval;
  const { timestampMs } = from;
  const untilMs = to?.timestampMs ?? Infinity;
  if (untilMs - timestampMs <= widestGapMs(truth)) return undefined;
  const newest = new Map<string, Delivery>();
  for (const each of truth.deliveries) {
    if (each.timestampMs > timestampMs - 1.5 * longestMs && each.timestampMs < untilMs) newest.set(each.replica, each);
  }
  const knownMs = to?.sources[0]?.arrivedMs ?? truth.endMs - UNDECIDED_MS;
  const ends = [...newest.values()];
  if (!ends.every(({ stale, arrivedMs }) => stale && arrivedMs <= knownMs)) return undefined;
  const end = ends.find((each) => each.timestampMs > timestampMs && !isFarAhead(each) && !isBreak(from, each));
  return end && { rule: 'no-end', timestampMs, detail: `all replicas ended it after ${text(from)}: ${delivered(end)}` };
}

/** No gap is left that a replica could have filled, and a series does not stop while a replica delivers it. */
function judgeGap(truth: SeriesTruth, stretch: Stretch): Breach | undefined {
  const { from, to, isPromised } = stretch;
  const fromMs = from?.timestampMs ?? -Infinity;
  const untilMs = to?.timestampMs ?? Infinity;
  if (untilMs - fromMs <= widestGapMs(truth)) return undefined;
  const { longestMs } = truth.interval;
  const marginMs = (longestMs / 2) * (1 + TOLERANCE);
  const inTime = usable(truth, stretch, fromMs + marginMs, untilMs - marginMs);
  // Where the series stops for all replicas, only a sample that is itself a gap away shows that it went on.
  const stops = to === undefined || isBreak(from, to);
  const goesOn = ({ replica, timestampMs, arrivedMs }: Delivery): boolean =>
    timestampMs >= fromMs + widestGapMs(truth) &&
    truth.heardMs.get(replica)?.some((atMs) => atMs > arrivedMs + SENDING_MS && atMs < arrivedMs + BREAK_MS) === true;
  const missed = inTime.filter((each) => (!stops || goesOn(each)) && showsMiss(truth, stretch, each, inTime));
  const [first] = missed;
  if (first === undefined) return undefined;
  const ofOne = new Set(missed.filter(({ replica }) => replica === first.replica).map((each) => each.timestampMs));
  const hasPaused = first.arrivedMs - (from?.sources[0]?.arrivedMs ?? Infinity) > BREAK_MS;
  const isNew = !isPromised || isBreak(from, first) || hasPaused;
  if (isNew && (ofOne.size - 2) * truth.interval.shortestMs <= FIRST_MINUTES_MS) return undefined;
  const detail = `nothing between ${from ? text(from) : 'the start'} and ${to ? text(to) : 'the end'}`;
  const timestampMs = from?.timestampMs ?? first.timestampMs;
  const rule = to === undefined ? 'stop' : 'gap';
  return { rule, timestampMs, detail: `${detail}, despite ${delivered(first)}` };
}

/**
 * One sample of a standby proves nothing where a series has timestamps of its own or has ended, because replicas that
 * miss nothing differ by that much. Elsewhere it has to stand for one missed scrape, and be on its replica's beat.
 */
function showsMiss(truth: SeriesTruth, { from, to }: Stretch, sample: Delivery, inTime: readonly Delivery[]): boolean {
  const { replica, timestampMs } = sample;
  if (replica === from?.replica) return true;
  const hasEnded = from?.stale !== false;
  // A series that has ended resumes without waiting for anyone.
  const untilMs = hasEnded ? (to?.sources[0]?.arrivedMs ?? Infinity) : Infinity;
  const own = inTime.filter((each) => each.replica === replica && each.arrivedMs < untilMs);
  if (new Set(own.map((each) => each.timestampMs)).size >= 2) return true;
  if (hasEnded || truth.hasOwnStamps === true) return false;
  const isNeighbour = (each: Delivery): boolean =>
    each.replica === replica &&
    !each.stale &&
    each.timestampMs < timestampMs &&
    timestampMs - each.timestampMs <= widestGapMs(truth);
  const widthMs = (to?.timestampMs ?? Infinity) - from.timestampMs;
  return widthMs <= widestGapMs(truth) + truth.interval.longestMs && truth.deliveries.some(isNeighbour);
}

function widestGapMs({ interval }: SeriesTruth): number {
  return 1.5 * interval.longestMs * (1 + TOLERANCE);
}

/** Returns the real samples in a range of timestamps that came in time for a stretch, and fit its counter. */
function usable(
  truth: SeriesTruth,
  { from, to, real, counted }: Stretch,
  fromMs: number,
  untilMs: number,
): readonly Delivery[] {
  const beganMs = (from?.sources[0] ?? real?.sources[0])?.arrivedMs ?? 0;
  // A marker that dedup added stands for the scrape that did not come.
  const nextMs = to?.sources[0]?.beganMs ?? to?.sources[0]?.arrivedMs;
  const endedMs = to === undefined ? Infinity : (nextMs ?? beganMs + truth.interval.shortestMs);
  // A timestamp from far ahead ends no gap, so the correct samples before it are still to come.
  const isOpen = to === undefined || to.sources.some(isFarAhead);
  const isInTime = ({ replica, arrivedMs }: Delivery): boolean => {
    if (isOpen) return arrivedMs <= truth.endMs - UNDECIDED_MS;
    const wasSending = truth.heardMs.get(replica)?.some((atMs) => atMs <= beganMs && atMs >= beganMs - SENDING_MS);
    return arrivedMs <= endedMs + (wasSending === true ? IN_TIME_MS : 0);
  };
  // A replica whose clock was set back can end a series with an older timestamp than that of its last sample.
  const end = from?.stale === true ? from.sources[0] : undefined;
  const isEnded = ({ replica, arrivedMs }: Delivery): boolean => replica === end?.replica && arrivedMs < end.arrivedMs;
  const isOutOfOrder = ({ replica, timestampMs, arrivedMs }: Delivery): boolean =>
    truth.deliveries.some(
      (each) => each.replica === replica && each.timestampMs > timestampMs && each.arrivedMs < arrivedMs,
    );
  const fits = (each: Delivery): boolean =>
    !truth.isCounter || !(seemsToFall(counted?.sources[0], each) || seemsToFall(each, to?.sources[0]));
  return truth.deliveries.filter(
    (each) =>
      each.timestampMs >= fromMs &&
      each.timestampMs <= untilMs &&
      !each.stale &&
      each.isTorn !== true &&
      !isFarAhead(each) &&
      !(each.hasJumped === true && each.timestampMs > each.arrivedMs) &&
      !isEnded(each) &&
      !isOutOfOrder(each) &&
      fits(each) &&
      isInTime(each),
  );
}

/** Reports whether a counter's next sample was really read earlier, or is lower and could have been. */
function seemsToFall(one: Delivery | undefined, next: Delivery | undefined): boolean {
  if (one === undefined || next === undefined || next.stale) return false;
  if (next.resets <= one.resets) return next.resets < one.resets || next.value < one.value;
  const isNear = next.timestampMs - one.timestampMs <= CLOCKS_APART_MS;
  return isNear && next.replica !== one.replica && next.value < one.value;
}

function isFarAhead({ timestampMs, arrivedMs }: Delivery): boolean {
  return timestampMs > arrivedMs + FAR_AHEAD_MS;
}

/** Formats a sample as `replica@seconds=value`. */
export function text({ replica, timestampMs, value, stale }: Sample & { readonly replica: string }): string {
  return `${replica}@${timestampMs / 1000}=${stale ? 'stale' : value}`;
}

function delivered(delivery: Delivery): string {
  return `${text(delivery)}, which arrived at ${delivery.arrivedMs / 1000}`;
}
