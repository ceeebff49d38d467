import { SEND_SKEW_MS } from '../seam-table.ts';
import { continues } from './continues.ts';
import { FillEnds } from './fill-ends.ts';
import { FillMarkers } from './fill-markers.ts';
import { isAway, type FillJudge, type FillSample, type FillSource, type FillVisitor } from './fill-sample.ts';
import {
  ABSENT,
  BY_STANDBY,
  FALLS_SHIFT,
  FillSeries,
  HELD_MS,
  LAST_MS,
  LAST_VALUE,
  LEADER_MS,
  LEADER_VALUE,
  STALE,
  STANDBY_MS,
  STANDBY_VALUE,
} from './fill-series.ts';
import { type FillUp } from './fill-settings.ts';
import { FillTargets } from './fill-targets.ts';
import { FillWaits } from './fill-waits.ts';

/**
 * A fill: of each series of the targets the elected replica cannot scrape, what went on, what either replica says, and
 * by that whose samples go on (SPEC.md, "Fills"). It lives as long as the fill's term.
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
  /** Judges the elected replica's samples, of all targets. */
  readonly elected: FillJudge = { admits: (...sample) => this.#admitsElected(...sample) };
  /** Judges what waited of the elected replica's samples once more, in its order. */
  readonly returned: FillJudge = { admits: (...sample) => this.#admitsReturned(...sample) };
  /** Judges the standby's samples, of the filled targets alone. */
  readonly standby: FillJudge = { admits: (...sample) => this.#admitsStandby(...sample) };
  /** What fills before have ended, of targets that are not filled now. */
  readonly ends = new FillEnds();
  #highMs = -Infinity;
  #turned = false;
  #undecided = 0;
  /** Of the sample at hand: the value of its replica's sample before it. */
  #beforeValue = NaN;

  constructor(up: FillUp) {
    this.#up = up;
  }

  /** Series of the filled targets met so far. */
  get size(): number {
    return this.#series.size;
  }

  /**
   * Fills more targets, by their hashes.
   *
   * @param sinceMs from when on note is taken of what went on, Unix ms: an older sample may have gone on, or been ended
   */
  add(targets: readonly string[], sinceMs: number): void {
    this.#firstAdded = this.#targets.size;
    this.#sinceMs = sinceMs;
    for (const target of targets) this.#targets.add(target);
    // What is known of their series by what went on may decide what the standby had sent before.
    this.#turned = true;
  }

  /** Whether a sample is of a target that is filled. */
  wants(sample: FillSample): boolean {
    return this.#indexOf(sample) >= 0;
  }

  /** Whether a sample is of a target that was added last. */
  wantsAdded(sample: FillSample): boolean {
    return this.#indexOf(sample) >= this.#firstAdded;
  }

  /**
   * Takes note of what went on before: of each series in order, of the targets added last alone.
   *
   * @param by who had sent it
   */
  noting(by: FillSource): FillVisitor {
    return (high, low, timestampMs, sample) => {
      const target = this.#indexOf(sample);
      if (target >= this.#firstAdded) this.#note(by, this.#slotFor(high, low, target), timestampMs, sample);
    };
  }

  #note(by: FillSource, slot: number, timestampMs: number, sample: FillSample): void {
    const series = this.#series;
    if (timestampMs <= series.number(slot, LAST_MS)) return;
    const field = by === 'standby' ? STANDBY_MS : LEADER_MS;
    // A marker that went on may have been written for the replica, and not at the time of a scrape.
    if (by !== 'other' && sample.stale) series.took(slot, field, timestampMs, sample);
    else if (by !== 'other') series.sent(slot, field, timestampMs, sample);
    this.#goesOn(slot, timestampMs, sample, by === 'standby');
    const isAbsent = by !== 'elected' || isAway(sample);
    const flags = series.flags(slot);
    series.setFlags(slot, isAbsent ? flags | ABSENT : flags & ~ABSENT);
  }

  /** The slot of a series, which is taken in where it is not known. */
  #slotFor(high: number, low: number, target: number): number {
    const slot = this.#series.slotOf(high, low);
    return this.#series.flags(slot) === 0 ? this.#series.insert(high, low, target) : slot;
  }

  /** A record of the elected replica: what it reports down, and the clock. */
  down(hashes: readonly string[], downMs: number, nowMs: number): void {
    this.#targets.down(hashes, downMs, nowMs);
  }

  /** Moves the clock to the log time of a record. */
  advance(nowMs: number): void {
    if (this.#targets.settle(nowMs)) this.#turned = true;
    this.#waits.advance(nowMs);
  }

  /** Samples of the elected replica that wait for what a standby may still send before them. */
  get waits(): Pick<FillWaits, 'has' | 'takeAdded' | 'takeOver' | 'endAll'> {
    return this.#waits;
  }

  /** How its series end. */
  get markers(): Omit<FillMarkers, 'hold' | 'drop' | 'suppress' | 'release'> {
    return this.#markers;
  }

  /** Whether samples of the standby that were undecided may be decided by now; asks once. */
  takeTurned(): boolean {
    const turned = this.#turned;
    this.#turned = false;
    return turned;
  }

  /** Samples of the standby that could not be decided since it was asked last: the elected replica may still have them. */
  takeUndecided(): number {
    const undecided = this.#undecided;
    this.#undecided = 0;
    return undecided;
  }

  /** All that has ended, when nothing is filled any more; it matters until a log time, Unix ms. */
  close(untilMs: number): FillEnds {
    return this.ends.close(this.#series, untilMs);
  }

  #admitsElected(high: number, low: number, timestampMs: number, sample: FillSample): boolean {
    const target = this.#indexOf(sample);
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
    // A request that is sent again, or comes late, says nothing new.
    if (timestampMs <= series.number(slot, LEADER_MS)) {
      const isFilled = (series.flags(slot) & BY_STANDBY) !== 0;
      // An end that is newer than what went on was held back when it came first.
      if (isFilled || (isAway(sample) && timestampMs > series.number(slot, LAST_MS))) return false;
      this.#goesOn(slot, timestampMs, sample, false);
      return true;
    }
    this.#beforeValue = series.number(slot, LEADER_VALUE);
    series.sent(slot, LEADER_MS, timestampMs, sample);
    return isAway(sample) ? this.#leaves(slot, timestampMs, sample) : this.#returns(slot, timestampMs, sample);
  }

  /** The elected replica says that it does not have a series any more. */
  #leaves(slot: number, timestampMs: number, sample: FillSample): boolean {
    const series = this.#series;
    const flags = series.flags(slot);
    series.setFlags(slot, flags | ABSENT);
    this.#turned = true;
    // An end is written once; an `up` of 0, too: with more of them the standby would never be half an interval behind.
    if ((flags & BY_STANDBY) !== 0 || (flags & (sample.stale ? STALE : ABSENT)) !== 0) {
      this.#markers.suppress();
      return false;
    }
    // What was never there has nothing to be held; and an `up` of 0 comes again.
    if (sample.stale && timestampMs > series.number(slot, LAST_MS)) {
      this.#markers.hold(slot, timestampMs);
      return false;
    }
    this.#goesOn(slot, timestampMs, sample, false);
    return true;
  }

  /** The elected replica has a series, still or again. */
  #returns(slot: number, timestampMs: number, sample: FillSample): boolean {
    const series = this.#series;
    const flags = series.flags(slot);
    series.setFlags(slot, flags & ~ABSENT);
    this.#markers.drop(slot);
    if ((flags & BY_STANDBY) !== 0 && !continues(series, { slot, timestampMs, beforeValue: this.#beforeValue }, sample))
      return false;
    this.#goesOn(slot, timestampMs, sample, false);
    return true;
  }

  #admitsStandby(high: number, low: number, timestampMs: number, sample: FillSample): boolean {
    const target = this.#indexOf(sample);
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
    // What does not go on, too, says how far apart its samples are.
    series.sent(slot, STANDBY_MS, timestampMs, sample);
    const goesOn = !isLate && this.#fills(slot, timestampMs, sample);
    if (goesOn) {
      this.#markers.drop(slot);
      series.setFlags(slot, series.flags(slot) | ABSENT);
      this.#goesOn(slot, timestampMs, sample, true);
    }
    this.#waits.reached(slot, timestampMs);
    return goesOn;
  }

  /** Whether a sample of the standby is behind its series: one that nobody has let through lately begins where the fill does. */
  #isLate(slot: number, timestampMs: number): boolean {
    const lastMs = this.#series.number(slot, LAST_MS);
    if (!Number.isNaN(lastMs)) return timestampMs <= lastMs;
    return timestampMs <= this.#highMs - SEND_SKEW_MS - this.#series.longestMs || timestampMs < this.#sinceMs;
  }

  #fills(slot: number, timestampMs: number, sample: FillSample): boolean {
    const flags = this.#series.flags(slot);
    // It has ended already, or would begin with its end.
    if (sample.stale && ((flags & STALE) !== 0 || Number.isNaN(this.#series.number(slot, LAST_MS)))) return false;
    const heldMs = this.#series.number(slot, HELD_MS);
    // Of two ends the later one: the other would be newer than the end when it is sent again, behind the fill.
    if (sample.stale && timestampMs <= heldMs) {
      this.#markers.release(slot);
      return false;
    }
    return (
      (flags & BY_STANDBY) !== 0 ||
      continues(this.#series, { slot, timestampMs, beforeValue: this.#beforeValue }, sample)
    );
  }

  /** Whether the elected replica does not have a series, for all that can still come. */
  #isAbsent(slot: number): boolean {
    const series = this.#series;
    if ((series.flags(slot) & ABSENT) !== 0) return true;
    const leaderMs = series.number(slot, LEADER_MS);
    return this.#targets.isDownAfter(series.target(slot), Number.isNaN(leaderMs) ? -Infinity : leaderMs);
  }

  #goesOn(slot: number, timestampMs: number, { value, stale }: FillSample, byStandby: boolean): void {
    const series = this.#series;
    if (timestampMs <= series.number(slot, LAST_MS)) return;
    const turned = byStandby !== ((series.flags(slot) & BY_STANDBY) !== 0);
    const kept = series.flags(slot) & ~(STALE | BY_STANDBY) & (turned ? (1 << FALLS_SHIFT) - 1 : -1);
    series.setFlags(slot, kept | (stale ? STALE : 0) | (byStandby ? BY_STANDBY : 0));
    series.setNumber(slot, LAST_MS, timestampMs);
    series.setNumber(slot, LAST_VALUE, value);
    this.#highMs = Math.max(this.#highMs, timestampMs);
  }

  #indexOf({ targetHigh, targetLow, report }: FillSample): number {
    if (report !== undefined && (report === 'scrape' || this.#up === 'leader')) return -1;
    return this.#targets.indexOf(targetHigh, targetLow);
  }
}
