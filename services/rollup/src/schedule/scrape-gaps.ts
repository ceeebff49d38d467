import { type SampleDelivery, USUAL_DELAY_MS } from './delivery.ts';

/**
 * A time in which a sender scraped nothing, Unix ms. If it scrapes every 15 s, stops after 12:00:00 and goes on at
 * 12:05:00, the gap is from 12:00:00, due at 12:00:15, and lasts until its windows have refilled at 12:06:00.
 */
interface Gap {
  readonly fromMs: number;
  readonly dueMs: number;
  readonly untilMs: number;
}

/** A cluster that returns without its samples gets up to this long to fill the windows of its rules. */
export const REFILL_MS = 60_000;
const MAX_GAPS = 100;

/** The gaps of one sender that evaluations may still see. */
export class ScrapeGaps {
  #gaps: Gap[] = [];
  /** The sender's newest timestamp, even if its clock is ahead. */
  #stampedMs: number | undefined;
  /** The first sample after the last gap. */
  #lastEndMs: number | undefined;

  /** The last sample before each gap. */
  get startsMs(): readonly number[] {
    return this.#gaps.map(({ fromMs }) => fromMs);
  }

  /**
   * Returns whether samples follow a gap that is the first for at least its own length. A sender with a gap of a minute
   * after every request is just slow.
   *
   * @param stepMs the sender's usual step, or 0
   */
  note({ oldestMs, newestMs }: SampleDelivery, stepMs: number): boolean {
    const fromMs = this.#stampedMs;
    this.#stampedMs = Math.max(fromMs ?? newestMs, newestMs);
    if (fromMs === undefined || stepMs === 0) return false;
    const lengthMs = oldestMs - fromMs;
    if (lengthMs <= 2 * stepMs + USUAL_DELAY_MS) return false;
    this.#gaps.push({ fromMs, dueMs: fromMs + stepMs, untilMs: oldestMs + Math.min(REFILL_MS, lengthMs) });
    if (this.#gaps.length > MAX_GAPS) this.#gaps.shift();
    const isFirst = this.#lastEndMs === undefined || this.#lastEndMs + lengthMs < fromMs;
    this.#lastEndMs = oldestMs;
    return isFirst;
  }

  at(timeMs: number): Gap | undefined {
    return this.#gaps.find(({ dueMs, untilMs }) => dueMs <= timeMs && timeMs < untilMs);
  }

  /** Forgets the gaps that are over at a time, or have lasted for longer than `stopMs` by then. */
  forgetBefore(timeMs: number, stopMs: number): void {
    this.#gaps = this.#gaps.filter(({ fromMs, untilMs }) => untilMs > timeMs && fromMs + stopMs >= timeMs);
  }
}
