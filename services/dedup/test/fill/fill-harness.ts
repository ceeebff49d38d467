import type { FillSample } from '../../src/fill/fill-series.ts';
import { FillTable } from '../../src/fill/fill-table.ts';

/** The hash of the filled target. */
export const TARGET = '0000000a0000000b';

export type Value = number | 'stale';

export function sampleOf(value: Value, more: Partial<FillSample> = {}): FillSample {
  const stale = value === 'stale';
  const own = { targetHigh: 10, targetLow: 11, report: undefined, monotonic: false };
  return { value: stale ? NaN : value, stale, ...own, ...more };
}

/** Drives a fill table for series 1/1 of one target. Times are in seconds. */
export class FillHarness {
  readonly table: FillTable;

  /** @param since the start of the known output history */
  constructor(up: 'leader' | 'any' = 'leader', since = 0) {
    this.table = new FillTable(up);
    this.table.add([TARGET], since * 1000);
  }

  /** Loads samples that were emitted for the elected replica before the fill. */
  before(...times: readonly number[]): this {
    const note = this.table.historyLoader('elected');
    for (const at of times) note(1, 1, at * 1000, sampleOf(at));
    return this;
  }

  elected(at: number, value: Value = at, more: Partial<FillSample> = {}): boolean {
    return this.table.elected.admits(1, 1, at * 1000, sampleOf(value, more));
  }

  /** Resubmits a sample that had to wait. */
  returned(at: number, value: Value = at): boolean {
    return this.table.returned.admits(1, 1, at * 1000, sampleOf(value));
  }

  standby(at: number, value: Value = at, more: Partial<FillSample> = {}): boolean | 'waits' {
    const isEmitted = this.table.standby.admits(1, 1, at * 1000, sampleOf(value, more));
    return this.table.takeUndecided() > 0 ? 'waits' : isEmitted;
  }

  /** Reports the target down and lets the report settle. */
  down(at: number): this {
    this.table.down([TARGET], at * 1000, at * 1000);
    this.table.advance(at * 1000 + 10_000);
    return this;
  }
}
