/** Stale markers are written at most this often, in log time. */
const END_INTERVAL_MS = 15_000;

/**
 * Schedules stale markers for the first record after each 15 s of log time. Their labels have to be looked up in the
 * log, and batching lets one scan serve many series.
 */
export class MarkerSchedule {
  #mark: number;

  /** @param fromMs the log time at which the schedule starts, Unix ms */
  constructor(fromMs: number) {
    this.#mark = intervalMark(fromMs);
  }

  /** Checks whether markers are due at a record's log time, Unix ms. Call it in record order. */
  passes(timestampMs: number): boolean {
    const mark = intervalMark(timestampMs);
    if (mark <= this.#mark) return false;
    this.#mark = mark;
    return true;
  }
}

function intervalMark(timestampMs: number): number {
  return Math.floor(timestampMs / END_INTERVAL_MS);
}

/** A series that no replica continues, and that therefore needs a stale marker. */
export interface Orphan {
  readonly high: number;
  readonly low: number;
  /** Time of the stale marker, Unix ms. */
  readonly timestampMs: number;
}
