// The rule that picks a series' next sample from the copies of all replicas (SPEC.md, "Merge").
import { HOLE_INTERVALS, SHORTEST_INTERVAL_MS } from '@tandem/prometheus/series';

import { ON_TIME_MS } from '../election/clock-ahead.ts';
import { wasScrapedLater, wasSentBefore } from './copy.ts';
import type { ReplicaProgress } from './replica-watch.ts';
import { type Copy, dueMs, GRACE_MS, isNoticed, type Series, type Situation, type Spare } from './series.ts';

/** The sample to emit next. `wait` means that time alone will settle the series, and `undefined` that it will not. */
export type Next = Candidate | 'wait' | undefined;

/** The sample with which one replica could continue a series. */
export interface Candidate {
  readonly sample: Spare;
  /** Whether it continues the series without a hole. */
  readonly fits: boolean;
  /** The number of samples before it that are left out, because a counter would have fallen. */
  readonly held: number;
}

/** A replica that was silent before a hole began gets only the time of two batch deadlines to fill it. */
const SILENT_WAIT_MS = 10_000;
/** A queue of vmagent waits up to a minute and a tenth before it tries again, while the others send newer samples. */
const OVERTAKEN_MS = 70_000;
/** Another replica's sample fits even if scrape jitter puts it this share of an interval too late. */
const JITTER = 0.03;
/** A counter may seem to fall because the replicas' clocks differ by up to this much. */
const CLOCKS_APART_MS = 60_000;

/** Decides on the next sample of a series. The function is pure. */
export function nextSample(series: Series, copies: readonly Copy[], situation: Situation): Next {
  if (!series.isLive) return firstSample(series, copies, situation);
  const intervalMs = intervalOf(series, copies);
  if (Number.isNaN(intervalMs)) return (series.hasEnded ? firstSample : secondSample)(series, copies, situation);
  return new Continuation(series, intervalMs, copies, situation).next();
}

/** A clock that jumps leaves one odd distance in the output, which the replicas' next samples refute. */
function intervalOf(series: Series, copies: readonly Copy[]): number {
  const { intervalMs, secondDistanceMs } = series;
  const shownMs = shownIntervalMs(series, copies);
  const isTooShort = shownMs > intervalMs && shownMs <= secondDistanceMs * (1 + JITTER);
  const isTooLong = Number.isNaN(secondDistanceMs) && shownMs < intervalMs * (1 - JITTER) && shownMs > intervalMs / 2;
  return isTooShort || isTooLong ? shownMs : intervalMs || shownMs || markerStepMs(series);
}

/** A source writes a marker in place of its next scrape, which shows the interval if nothing else does. */
function markerStepMs({ hasEnded, hasJustSwitched, lastMs, previousMs }: Series): number {
  return hasEnded && !hasJustSwitched && lastMs - previousMs >= SHORTEST_INTERVAL_MS ? lastMs - previousMs : NaN;
}

/** Starts a series with the elected replica, or with a standby that had it earlier or has it alone. */
function firstSample(series: Series, copies: readonly Copy[], situation: Situation): Next {
  const { elected, adoptsFrom } = situation;
  const own = firstTwo(copyOf(copies, elected))[0];
  let next: Next = own && fitting(own);
  for (const copy of copies) {
    const [first, second] = firstTwo(copy);
    if (copy.replica === elected || first === undefined) continue;
    // A sample comes at least an interval after its replica's marker.
    const stepMs = first.timestampMs - (copy.samples[copy.samples.indexOf(first) - 1]?.timestampMs ?? -Infinity);
    const leadMs = (own?.timestampMs ?? -Infinity) - first.timestampMs;
    if (series.isLive && series.hasEnded && leadMs >= (1 - JITTER) * stepMs) return fitting(first);
    // One sample alone may be the twin of the elected replica's, so it takes two to show that this replica is missing one.
    if (second === undefined) continue;
    if (own !== undefined) {
      if (second.timestampMs < own.timestampMs) return fitting(first);
    } else if (
      series.isLive ||
      adoptsFrom(copy.replica) ||
      copy.samples.some(({ record }) => isNoticed(record, situation))
    ) {
      if (situation.nowMs > second.record.arrivedMs + GRACE_MS) return fitting(first);
      next = 'wait';
    }
  }
  return next;
}

/** Continues a series whose interval nobody has shown yet. */
function secondSample(series: Series, copies: readonly Copy[], situation: Situation): Next {
  // The table shows no interval across an election, although one replica may have sent both samples.
  const seamMs = series.hasJustSwitched ? series.lastMs - series.previousMs : 0;
  const own = copyOf(copies, series.source);
  const sample = own?.samples[own.newerFrom];
  if (sample !== undefined) {
    if (!sample.isStale && !sample.isDown) {
      // A seam is at least half an interval wide, so a distance of more than three seams is a hole.
      const isHole = seamMs >= SHORTEST_INTERVAL_MS && sample.timestampMs - series.lastMs > 2 * HOLE_INTERVALS * seamMs;
      return isHole ? new Continuation(series, seamMs, copies, situation).next() : fitting(sample);
    }
    // The marker of a series with its own timestamps has the time of the scrape, and may come much sooner than a sample.
    const isDelayed = delayOf(series) > GRACE_MS && sample.timestampMs > series.seenMs;
    const scrapedMs = isDelayed ? series.seenMs : series.lastMs;
    const intervalMs = Math.max(sample.timestampMs - scrapedMs, seamMs);
    return new Continuation(series, intervalMs, copies, situation).next();
  }
  // While the source was still sending, the elected replica's sample is just the twin of the last one.
  const [first] = firstTwo(copyOf(copies, situation.elected));
  const reachedMs = situation.replicas.find(({ replica }) => replica === series.source)?.reachedMs ?? -Infinity;
  if (first === undefined || first.timestampMs + delayOf(series) <= reachedMs) return undefined;
  if (first.timestampMs - series.lastMs < seamMs / 2) return undefined;
  const falls = series.isCounter && first.value < series.value;
  return falls && seamMs > 0 ? new Continuation(series, seamMs, copies, situation).next() : fitting(first);
}

/** Returns the shortest distance between the first samples of any one replica, or NaN. */
function shownIntervalMs(series: Series, copies: readonly Copy[]): number {
  let shortestMs = Infinity;
  for (const { replica, samples, newerFrom } of copies) {
    let previous: Pick<Spare, 'timestampMs' | 'isStale'> | undefined;
    // The distance to the source's next sample may be the very hole in question.
    for (const sample of samples.slice(
      replica === series.source ? newerFrom : Math.max(0, newerFrom - 1),
      newerFrom + 3,
    )) {
      const distanceMs = previous?.isStale === false && !sample.isStale ? sample.timestampMs - previous.timestampMs : 0;
      if (distanceMs >= SHORTEST_INTERVAL_MS) shortestMs = Math.min(shortestMs, distanceMs);
      previous = sample;
    }
  }
  return shortestMs === Infinity ? NaN : shortestMs;
}

/** Continues a series whose interval is known. */
class Continuation {
  readonly #series: Series;
  readonly #intervalMs: number;
  readonly #copies: readonly Copy[];
  readonly #situation: Situation;

  constructor(series: Series, intervalMs: number, copies: readonly Copy[], situation: Situation) {
    this.#series = series;
    this.#intervalMs = intervalMs;
    this.#copies = copies;
    this.#situation = situation;
  }

  next(): Next {
    const series = this.#series;
    const { elected } = this.#situation;
    const offers = new Map(this.#copies.map((copy) => [copy.replica, this.#candidateOf(copy)]));
    const own = offers.get(elected);
    const isFilled = series.isCurrent && !series.hasEnded && series.source !== elected;
    const filling = isFilled ? offers.get(series.source) : undefined;
    const isLate = this.#situation.clockMs > dueMs(series.seenMs, this.#intervalMs);
    // A standby keeps a series for a second sample, or a flapping target would leave no distance that shows the interval.
    if (isFilled && series.hasJustSwitched && (fits(filling) || (filling === undefined && !isLate))) {
      return filling ?? (own && 'wait');
    }
    if (own === 'wait' || fits(own)) return own;
    if (fits(filling) && (own !== undefined || !this.#isBack())) return filling;
    if (own === undefined && !isLate && (filling === undefined || fits(filling))) return filling && 'wait';
    const others = [offers.get(series.source), ...offers.values()];
    if (others.includes('wait') && !others.some(fits)) return 'wait';
    return others.find(fits) ?? this.#acrossHole(offers);
  }

  /** Checks whether the elected replica has the series again, with a sample that is too close to the last one. */
  #isBack(): boolean {
    const newest = copyOf(this.#copies, this.#situation.elected)?.samples.at(-1);
    return newest !== undefined && !newest.isStale && !newest.isDown && newest.record.arrivedMs >= this.#series.seenMs;
  }

  /** Picks the sample after a hole that nobody fills, or the stale marker, once every replica has had its chance. */
  #acrossHole(offers: ReadonlyMap<string, Next>): Next {
    const intervalMs = this.#intervalMs;
    const { elected, replicas } = this.#situation;
    const all = [...offers.values()].filter((offer) => typeof offer === 'object');
    const [earliest] = all.sort((a, b) => a.sample.timestampMs - b.sample.timestampMs);
    if (earliest === undefined) return undefined;
    const { isStale, timestampMs } = earliest.sample;
    const isAsGood = ({ sample }: Candidate): boolean =>
      sample.isStale === isStale && sample.timestampMs < timestampMs + (isStale ? intervalMs : intervalMs / 2);
    const choice = all.find((offer) => offer.sample.record.replica === elected && isAsGood(offer)) ?? earliest;
    return replicas.every((other) => this.#hasPassed(other, choice.sample)) ? choice : 'wait';
  }

  /** Checks whether a replica can no longer fill the hole before a sample. */
  #hasPassed({ replica, reachedMs, heardAtMs, isUnordered }: ReplicaProgress, sample: Spare): boolean {
    const { lastMs, seenMs, source, hasEnded, hasJustSwitched } = this.#series;
    const intervalMs = this.#intervalMs;
    const { nowMs, windowMs, slowestMs } = this.#situation;
    const { arrivedMs } = sample.record;
    const mayHaveOvertaken = isUnordered && !hasEnded && sample.timestampMs > lastMs + HOLE_INTERVALS * intervalMs;
    if (mayHaveOvertaken && nowMs < arrivedMs + Math.min(windowMs, OVERTAKEN_MS)) return false;
    const untilMs = Math.max(
      sample.timestampMs - intervalMs / 2,
      sample.isStale || sample.isDown ? lastMs + HOLE_INTERVALS * intervalMs : -Infinity,
    );
    // This is the sender's time at which the last sample that could fill the hole is scraped.
    const scrapedMs = untilMs + Math.max(0, delayOf(this.#series));
    const newest = copyOf(this.#copies, replica)?.samples.at(-1);
    // The series has come in order by now, so only its next scrape is still to come.
    const nextMs = (newest?.timestampMs ?? -Infinity) + (1 - JITTER) * intervalMs;
    if (nextMs > (newest?.isStale === true ? scrapedMs : untilMs)) return true;
    // A replica's other queues say little about a backlog, so its progress only counts if it evidently lacks the series.
    const isInSight = replica !== source && !hasJustSwitched && slowestMs <= seenMs + intervalMs + windowMs;
    const hadTime = nowMs >= Math.max(arrivedMs, newest?.record.arrivedMs ?? 0) + GRACE_MS;
    const hasGoneOn = reachedMs >= scrapedMs + GRACE_MS && this.#situation.sendsItsShare(replica);
    if ((newest?.isStale ?? isInSight) && hadTime && hasGoneOn) return true;
    if (heardAtMs < seenMs - intervalMs - GRACE_MS) return nowMs >= arrivedMs + Math.min(windowMs, SILENT_WAIT_MS);
    return nowMs >= Math.max(arrivedMs, sample.isStale ? scrapedMs : arrivedMs) + windowMs;
  }

  /**
   * Returns a replica's first sample that is far enough from the last one, or its stale marker if that comes first. It
   * skips the samples of a counter that are older than their timestamps say.
   */
  #candidateOf(copy: Copy): Next {
    const { lastMs, source, value, hasEnded, hasJustSwitched } = this.#series;
    const intervalMs = this.#intervalMs;
    const isSwitch = copy.replica !== source;
    const untilMs = lastMs + (HOLE_INTERVALS + (isSwitch ? JITTER : 0)) * intervalMs;
    const candidate = (sample: Spare, held: number): Candidate => {
      return { sample, fits: sample.timestampMs <= untilMs && !sample.isDown && !sample.isStale, held };
    };
    const held: Spare[] = [];
    let marker: Spare | undefined;
    for (let at = copy.newerFrom, sample = copy.samples[at]; sample !== undefined; sample = copy.samples[++at]) {
      if (marker !== undefined && sample.timestampMs > untilMs) break;
      if (sample.isStale) marker ??= hasEnded ? undefined : sample;
      else if (!isSwitch || sample.timestampMs >= lastMs + intervalMs / 2) {
        // The last value may be another replica's, from before this one's marker. A restarted target falls further.
        const followsOther = hasEnded && hasJustSwitched && sample.value > value / 2;
        const isOtherClock = isSwitch || followsOther || sample.timestampMs > sample.record.arrivedMs + ON_TIME_MS;
        const isOdd = (isOtherClock && this.#seemsToFall(copy, at)) || (isSwitch && this.#mayPrecedeReset(copy, at));
        const isBehind = isOdd && !wasScrapedLater(sample, this.#series);
        // A counter's pace may explain a leap later on. Then no reset has come, and nothing is left out.
        if (!isBehind)
          return onlyRises(value, [...held, sample]) ? candidate(held[0] ?? sample, 0) : candidate(sample, held.length);
        // A counter that stays apart is really another one.
        if (sample.timestampMs - lastMs > CLOCKS_APART_MS) return candidate(held[0] ?? sample, 0);
        held.push(sample);
      }
    }
    const arrivedMs = held.at(-1)?.record.arrivedMs ?? -Infinity;
    if (marker === undefined && this.#situation.nowMs <= arrivedMs + intervalMs + GRACE_MS) return 'wait';
    // The replica has stopped without showing the reset.
    if (held[0] !== undefined && held.every((sample) => sample.value >= value)) return candidate(held[0], 0);
    return marker && candidate(marker, held.length);
  }

  /** Checks whether a replica was far above a counter's last value before its time, and has not seen a reset since. */
  #mayPrecedeReset({ samples, newerFrom }: Copy, at: number): boolean {
    const { isCounter, value, seenMs } = this.#series;
    const from = Math.max(0, newerFrom - 1);
    const first = samples[from];
    const second = samples[Math.max(at, from + 1)];
    // The copy of a clock that is far ahead has nothing older within the reach.
    const isEarlier = first !== undefined && (newerFrom > 0 || first.timestampMs > first.record.arrivedMs + ON_TIME_MS);
    if (!isCounter || !isEarlier || !(first.value > 2 * value)) return false;
    if (samples.slice(from, at + 1).some((later) => later.value < first.value)) return false;
    // A clock that is behind, or a slow scrape, explains what the counter gains until the sample arrives.
    const pace = second === undefined ? 0 : (second.value - first.value) / (second.timestampMs - first.timestampMs);
    return first.value - value > (pace || 0) * Math.max(0, first.record.arrivedMs - seenMs + ON_TIME_MS);
  }

  /** Checks whether a counter is below its last value although this replica has not seen it reset since. */
  #seemsToFall({ samples, newerFrom }: Copy, at: number): boolean {
    const { isCounter, value } = this.#series;
    const sample = samples[at];
    if (!isCounter || sample === undefined || !(sample.value < value)) return false;
    // A copy that starts above the last value is about to show a reset that the source has already shown.
    if ((samples[newerFrom - 1]?.value ?? 0) > value) return true;
    // After a clock was set back, a sample with an earlier timestamp may have been scraped later.
    const showsReset = (earlier: Spare): boolean => earlier.value > sample.value && wasSentBefore(earlier, sample);
    return !samples.slice(Math.max(0, newerFrom - 1), at).some(showsReset);
  }
}

function onlyRises(from: number, samples: readonly Spare[]): boolean {
  return samples.every(({ value }, at) => value >= (samples[at - 1]?.value ?? from));
}

function fits(next: Next): next is Candidate & { readonly fits: true } {
  return typeof next === 'object' && next.fits;
}

function fitting(sample: Spare): Candidate {
  return { sample, fits: true, held: 0 };
}

function copyOf(copies: readonly Copy[], replica: string): Copy | undefined {
  return copies.find((copy) => copy.replica === replica);
}

/** Returns a copy's first two samples that are newer than the last one and are not stale markers. */
function firstTwo(copy: Copy | undefined): readonly Spare[] {
  const found: Spare[] = [];
  for (let at = copy?.newerFrom ?? 0; found.length < 2; at++) {
    const sample = copy?.samples[at];
    if (sample === undefined) break;
    if (!sample.isStale) found.push(sample);
  }
  return found;
}

function delayOf({ seenMs, lastMs }: Series): number {
  return seenMs - lastMs;
}
