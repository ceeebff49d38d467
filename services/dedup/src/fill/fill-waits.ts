import { SEND_SKEW_MS } from '../failover/seam-table.ts';
import {
  ABSENT,
  BY_STANDBY,
  type FillSample,
  type FillSeries,
  INTERVAL_MS,
  LAST_MS,
  reportsMissing,
  STALE,
  STANDBY_MS,
  UNTIL_MS,
  WAITING_MS,
} from './fill-series.ts';

/** This value of `WAITING_MS` means that the wait has ended and the samples must be judged. */
const OVER = -Infinity;

/**
 * Delays the elected replica's samples when a target recovers after a gap, because the standby's sample for that gap
 * may not have reached the log yet (SPEC.md, "Fills"). A series waits for the send skew at most.
 */
export class FillWaits {
  readonly #series: FillSeries;
  #nowMs = -Infinity;
  #nextMs = Infinity;
  #added = 0;
  #isOver = false;

  constructor(series: FillSeries) {
    this.#series = series;
  }

  /** Checks whether a sample is waiting. Samples older than the first waiting one are not. */
  has(high: number, low: number, timestampMs: number): boolean {
    const slot = this.#series.slotOf(high, low);
    return this.#series.flags(slot) !== 0 && this.#isBehind(slot, timestampMs);
  }

  /** Counts a waiting sample. Returns false because the sample is not emitted yet. */
  add(): false {
    this.#added++;
    return false;
  }

  /** Returns the number of samples delayed since the last call. */
  takeAdded(): number {
    const added = this.#added;
    this.#added = 0;
    return added;
  }

  /** Reports whether any wait has ended since the last call. */
  takeOver(): boolean {
    if (!this.#isOver) return false;
    this.#isOver = false;
    const series = this.#series;
    for (let slot = 0; slot < series.slots; slot++) {
      if (series.flags(slot) !== 0 && this.isOver(slot)) series.setNumber(slot, WAITING_MS, NaN);
    }
    return true;
  }

  /** Checks whether a series' wait has ended. Its delayed samples are judged before any more of the standby's. */
  isOver(slot: number): boolean {
    return this.#series.number(slot, WAITING_MS) === OVER;
  }

  /** Checks whether a sample of the elected replica starts a wait or has to join one. */
  mustWait(slot: number, timestampMs: number, sample: FillSample): boolean {
    const series = this.#series;
    // A sample older than the first waiting one cannot follow it, so it is judged at once.
    if (this.#isWaiting(slot)) return this.#isBehind(slot, timestampMs) && !this.add();
    const flags = series.flags(slot);
    if (reportsMissing(sample) || (flags & (ABSENT | BY_STANDBY)) === 0 || (flags & STALE) !== 0) return false;
    const minMs = timestampMs - 1.5 * series.number(slot, INTERVAL_MS);
    // There is no wait if the interval is unknown, nothing is missing, or the standby is already past the gap.
    if (!(series.number(slot, LAST_MS) < minMs) || series.number(slot, STANDBY_MS) > minMs) return false;
    series.setNumber(slot, WAITING_MS, timestampMs);
    series.setNumber(slot, UNTIL_MS, this.#nowMs + SEND_SKEW_MS);
    this.#nextMs = Math.min(this.#nextMs, this.#nowMs + SEND_SKEW_MS);
    return !this.add();
  }

  /** Ends the wait if the standby's next sample is not older than the first waiting one. */
  reaches(slot: number, timestampMs: number): void {
    if (this.#isBehind(slot, timestampMs)) this.#endWait(slot);
  }

  /** Ends the wait if no further sample of the standby fits before the first waiting one. */
  reached(slot: number, timestampMs: number): void {
    const series = this.#series;
    if (this.#isWaiting(slot) && timestampMs > series.number(slot, WAITING_MS) - 1.5 * series.number(slot, INTERVAL_MS))
      this.#endWait(slot);
  }

  /** Moves the clock to the log time of a record. */
  advance(nowMs: number): void {
    this.#nowMs = nowMs;
    if (nowMs < this.#nextMs) return;
    this.#nextMs = Infinity;
    this.#endWhere((untilMs) => {
      if (untilMs > nowMs) this.#nextMs = Math.min(this.#nextMs, untilMs);
      return untilMs <= nowMs;
    });
  }

  /** Ends all waits at the end of a term. */
  endAll(): void {
    this.#nextMs = Infinity;
    this.#endWhere(() => true);
  }

  #endWhere(isDue: (untilMs: number) => boolean): void {
    const series = this.#series;
    for (let slot = 0; slot < series.slots; slot++) {
      if (series.flags(slot) !== 0 && this.#isWaiting(slot) && isDue(series.number(slot, UNTIL_MS)))
        this.#endWait(slot);
    }
  }

  #endWait(slot: number): void {
    this.#series.setNumber(slot, WAITING_MS, OVER);
    this.#isOver = true;
  }

  /** Checks whether a sample is at or after the first waiting sample of its series. */
  #isBehind(slot: number, timestampMs: number): boolean {
    return this.#isWaiting(slot) && timestampMs >= this.#series.number(slot, WAITING_MS);
  }

  #isWaiting(slot: number): boolean {
    return this.#series.number(slot, WAITING_MS) > OVER;
  }
}
