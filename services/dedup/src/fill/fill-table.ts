import { SEND_SKEW_MS } from '../failover/seam-table.ts';
import type { FillUp } from '../settings/output-settings.ts';
import { FillEnds, FillMarkers } from './fill-markers.ts';
import {
  ABSENT,
  BY_STANDBY,
  FALLS_SHIFT,
  type FillJudge,
  type FillSample,
  FillSeries,
  type FillSource,
  type FillVisitor,
  HELD_MS,
  INTERVAL_MS,
  LAST_MS,
  LAST_VALUE,
  LEADER_MS,
  LEADER_VALUE,
  reportsMissing,
  STALE,
  STANDBY_MS,
  STANDBY_VALUE,
} from './fill-series.ts';
import { FillTargets } from './fill-targets.ts';
import { FillWaits } from './fill-waits.ts';

/**
 * Decides for each series of the filled targets which replica's samples are emitted (SPEC.md, "Fills"). A table lasts
 * for one term of a fill.
 */
export class FillTable {
  readonly #series = new FillSeries();
  readonly #targets = new FillTargets();
  readonly #waits = new FillWaits(this.#series);
  readonly #markers = new FillMarkers(this.#series, this.#targets);
  readonly #up: FillUp;
  /** Targets from this index on were added last. */
  #firstAdded = 0;
  #sinceMs = -Infinity;
  /** Judges the elected replica's samples for all targets. */
  readonly elected: FillJudge = { admits: (...sample) => this.#admitsElected(...sample) };
  /** Judges the elected replica's waiting samples again, in their original order. */
  readonly returned: FillJudge = { admits: (...sample) => this.#admitsReturned(...sample) };
  /** Judges the standby's samples, and admits only filled targets. */
  readonly standby: FillJudge = { admits: (...sample) => this.#admitsStandby(...sample) };
  /** The series that earlier fills ended and that are not filled now. */
  readonly ends = new FillEnds();
  #highMs = -Infinity;
  #changed = false;
  #undecided = 0;
  /** The value that precedes the current sample in the same replica. */
  #beforeValue = NaN;

  constructor(up: FillUp) {
    this.#up = up;
  }

  /** The number of series seen in the filled targets. */
  get size(): number {
    return this.#series.size;
  }

  /**
   * Adds targets by their hashes.
   *
   * @param sinceMs the start of the loaded history, Unix ms. Older samples may already have been emitted or ended.
   */
  add(targets: readonly string[], sinceMs: number): void {
    this.#firstAdded = this.#targets.size;
    this.#sinceMs = sinceMs;
    for (const target of targets) this.#targets.add(target);
    // The history of the new targets may settle pending samples of the standby.
    this.#changed = true;
  }

  /** Checks whether a sample belongs to a filled target. */
  wants(sample: FillSample): boolean {
    return this.#targetIndex(sample) >= 0;
  }

  /** Checks whether a sample belongs to one of the most recently added targets. */
  wantsAdded(sample: FillSample): boolean {
    return this.#targetIndex(sample) >= this.#firstAdded;
  }

  /**
   * Returns a visitor that loads the emitted samples of the most recently added targets, each series in order.
   *
   * @param by the replica that sent them
   */
  historyLoader(by: FillSource): FillVisitor {
    return (high, low, timestampMs, sample) => {
      const target = this.#targetIndex(sample);
      if (target >= this.#firstAdded) this.#recordSample(by, this.#slotFor(high, low, target), timestampMs, sample);
    };
  }

  #recordSample(by: FillSource, slot: number, timestampMs: number, sample: FillSample): void {
    const series = this.#series;
    if (timestampMs <= series.number(slot, LAST_MS)) return;
    const field = by === 'standby' ? STANDBY_MS : LEADER_MS;
    // Dedup may have written this marker itself, so its timestamp need not be a scrape time.
    if (by !== 'other' && sample.stale) series.recordSample(slot, field, timestampMs, sample);
    else if (by !== 'other') series.recordScrape(slot, field, timestampMs, sample);
    this.#emit(slot, timestampMs, sample, by === 'standby');
    const isAbsent = by !== 'elected' || reportsMissing(sample);
    const flags = series.flags(slot);
    series.setFlags(slot, isAbsent ? flags | ABSENT : flags & ~ABSENT);
  }

  /** Returns the slot of a series, adding the series if necessary. */
  #slotFor(high: number, low: number, target: number): number {
    const slot = this.#series.slotOf(high, low);
    return this.#series.flags(slot) === 0 ? this.#series.insert(high, low, target) : slot;
  }

  /** Notes the targets that a record of the elected replica reports down. */
  down(hashes: readonly string[], downMs: number, nowMs: number): void {
    this.#targets.down(hashes, downMs, nowMs);
  }

  /** Moves the clock to the log time of a record. */
  advance(nowMs: number): void {
    if (this.#targets.settle(nowMs)) this.#changed = true;
    this.#waits.advance(nowMs);
  }

  /** The elected replica's samples that wait for earlier samples from the standby. */
  get waits(): Pick<FillWaits, 'has' | 'takeAdded' | 'takeOver' | 'endAll'> {
    return this.#waits;
  }

  get markers(): Omit<FillMarkers, 'hold' | 'drop' | 'suppress' | 'release'> {
    return this.#markers;
  }

  /** Reports whether anything happened since the last call that may settle the standby's pending samples. */
  takeChanged(): boolean {
    const turned = this.#changed;
    this.#changed = false;
    return turned;
  }

  /**
   * Counts the standby's samples left undecided since the last call because the elected replica may still send them.
   */
  takeUndecided(): number {
    const undecided = this.#undecided;
    this.#undecided = 0;
    return undecided;
  }

  /** Closes the fill and returns its ended series, which are guarded until the given log time, Unix ms. */
  close(untilMs: number): FillEnds {
    return this.ends.close(this.#series, untilMs);
  }

  #admitsElected(high: number, low: number, timestampMs: number, sample: FillSample): boolean {
    const target = this.#targetIndex(sample);
    if (target < 0) return this.ends.admits(high, low, timestampMs, sample);
    const slot = this.#slotFor(high, low, target);
    const isOld = timestampMs <= this.#series.number(slot, LEADER_MS);
    if (!isOld && this.#waits.mustWait(slot, timestampMs, sample)) return false;
    return this.#judgeElected(slot, timestampMs, sample);
  }

  #admitsReturned(high: number, low: number, timestampMs: number, sample: FillSample): boolean {
    if (this.#waits.has(high, low, timestampMs)) return this.#waits.add();
    return this.#judgeElected(this.#series.slotOf(high, low), timestampMs, sample);
  }

  #judgeElected(slot: number, timestampMs: number, sample: FillSample): boolean {
    const series = this.#series;
    // A retried or late request adds no information.
    if (timestampMs <= series.number(slot, LEADER_MS)) {
      const isFilled = (series.flags(slot) & BY_STANDBY) !== 0;
      // A marker newer than the last emitted sample was already held back when it first arrived.
      if (isFilled || (reportsMissing(sample) && timestampMs > series.number(slot, LAST_MS))) return false;
      this.#emit(slot, timestampMs, sample, false);
      return true;
    }
    this.#beforeValue = series.number(slot, LEADER_VALUE);
    series.recordScrape(slot, LEADER_MS, timestampMs, sample);
    return reportsMissing(sample) ? this.#leaves(slot, timestampMs, sample) : this.#returns(slot, timestampMs, sample);
  }

  /** Handles a sample by which the elected replica reports a series missing. */
  #leaves(slot: number, timestampMs: number, sample: FillSample): boolean {
    const series = this.#series;
    const flags = series.flags(slot);
    series.setFlags(slot, flags | ABSENT);
    this.#changed = true;
    // A marker is emitted only once. So is an `up` of 0, or the standby would never be half an interval after it.
    if ((flags & BY_STANDBY) !== 0 || (flags & (sample.stale ? STALE : ABSENT)) !== 0) {
      this.#markers.suppress();
      return false;
    }
    // There is nothing to hold for a series that was never emitted, and an `up` of 0 will be sent again.
    if (sample.stale && timestampMs > series.number(slot, LAST_MS)) {
      this.#markers.hold(slot, timestampMs);
      return false;
    }
    this.#emit(slot, timestampMs, sample, false);
    return true;
  }

  /** Handles a regular sample of the elected replica. */
  #returns(slot: number, timestampMs: number, sample: FillSample): boolean {
    const series = this.#series;
    const flags = series.flags(slot);
    series.setFlags(slot, flags & ~ABSENT);
    this.#markers.drop(slot);
    if ((flags & BY_STANDBY) !== 0 && !continuesSeries(series, slot, timestampMs, this.#beforeValue, sample))
      return false;
    this.#emit(slot, timestampMs, sample, false);
    return true;
  }

  #admitsStandby(high: number, low: number, timestampMs: number, sample: FillSample): boolean {
    const target = this.#targetIndex(sample);
    if (target < 0) return false;
    const series = this.#series;
    const slot = this.#slotFor(high, low, target);
    if (timestampMs <= series.number(slot, STANDBY_MS)) return false;
    this.#waits.reaches(slot, timestampMs);
    const isLate = this.#isLate(slot, timestampMs);
    if (!isLate && (this.#waits.isOver(slot) || !this.#isAbsent(slot))) {
      this.#undecided++;
      return false;
    }
    this.#beforeValue = series.number(slot, STANDBY_VALUE);
    // Dropped samples also reveal the interval.
    series.recordScrape(slot, STANDBY_MS, timestampMs, sample);
    const emit = !isLate && this.#fills(slot, timestampMs, sample);
    if (emit) {
      this.#markers.drop(slot);
      series.setFlags(slot, series.flags(slot) | ABSENT);
      this.#emit(slot, timestampMs, sample, true);
    }
    this.#waits.reached(slot, timestampMs);
    return emit;
  }

  /** Checks whether a standby's sample is too old. A series with no recent output starts where the fill starts. */
  #isLate(slot: number, timestampMs: number): boolean {
    const lastMs = this.#series.number(slot, LAST_MS);
    if (!Number.isNaN(lastMs)) return timestampMs <= lastMs;
    return timestampMs <= this.#highMs - SEND_SKEW_MS - this.#series.longestMs || timestampMs < this.#sinceMs;
  }

  #fills(slot: number, timestampMs: number, sample: FillSample): boolean {
    const flags = this.#series.flags(slot);
    // The series has already ended, or would start with a stale marker.
    if (sample.stale && ((flags & STALE) !== 0 || Number.isNaN(this.#series.number(slot, LAST_MS)))) return false;
    const heldMs = this.#series.number(slot, HELD_MS);
    // The later of two markers is emitted. Otherwise a retry after the fill would emit it as a second marker.
    if (sample.stale && timestampMs <= heldMs) {
      this.#markers.release(slot);
      return false;
    }
    return (flags & BY_STANDBY) !== 0 || continuesSeries(this.#series, slot, timestampMs, this.#beforeValue, sample);
  }

  /** Checks whether the elected replica lacks a series, allowing for records still in flight. */
  #isAbsent(slot: number): boolean {
    const series = this.#series;
    if ((series.flags(slot) & ABSENT) !== 0) return true;
    const leaderMs = series.number(slot, LEADER_MS);
    return this.#targets.isDownAfter(series.target(slot), Number.isNaN(leaderMs) ? -Infinity : leaderMs);
  }

  #emit(slot: number, timestampMs: number, { value, stale }: FillSample, byStandby: boolean): void {
    const series = this.#series;
    if (timestampMs <= series.number(slot, LAST_MS)) return;
    const turned = byStandby !== ((series.flags(slot) & BY_STANDBY) !== 0);
    const retainedFlags = series.flags(slot) & ~(STALE | BY_STANDBY) & (turned ? (1 << FALLS_SHIFT) - 1 : -1);
    series.setFlags(slot, retainedFlags | (stale ? STALE : 0) | (byStandby ? BY_STANDBY : 0));
    series.setNumber(slot, LAST_MS, timestampMs);
    series.setNumber(slot, LAST_VALUE, value);
    this.#highMs = Math.max(this.#highMs, timestampMs);
  }

  #targetIndex({ targetHigh, targetLow, report }: FillSample): number {
    if (report !== undefined && (report === 'scrape' || this.#up === 'leader')) return -1;
    return this.#targets.indexOf(targetHigh, targetLow);
  }
}

/** A counter that seems to fall is held back for this many samples and this long. After that the fall is real. */
const MAX_FALLS = 2;
const HOLD_MS = 30_000;

/**
 * Applies the seam rule when a series switches replicas. The sample must be half an interval after the last emitted
 * one, and a counter must not fall merely because the clocks differ.
 *
 * @param beforeValue the value of the same replica's previous sample, or NaN
 */
function continuesSeries(
  series: FillSeries,
  slot: number,
  timestampMs: number,
  beforeValue: number,
  sample: FillSample,
): boolean {
  const lastMs = series.number(slot, LAST_MS);
  if (Number.isNaN(lastMs)) return true;
  const ended = (series.flags(slot) & STALE) !== 0;
  const intervalMs = ended ? NaN : series.number(slot, INTERVAL_MS);
  if (timestampMs < (Number.isNaN(intervalMs) ? lastMs + 1 : lastMs + intervalMs / 2)) return false;
  if (!sample.monotonic || sample.stale || ended) return true;
  if (!(sample.value < series.number(slot, LAST_VALUE)) || beforeValue > sample.value) return true;
  return !mayBeHeld(series, slot, timestampMs);
}

function mayBeHeld(series: FillSeries, slot: number, timestampMs: number): boolean {
  const flags = series.flags(slot);
  if (flags >> FALLS_SHIFT >= MAX_FALLS) return timestampMs < series.number(slot, LAST_MS) + HOLD_MS;
  series.setFlags(slot, flags + (1 << FALLS_SHIFT));
  return true;
}
