import { type FillSample } from '../../src/fill/fill-series.ts';
import { FillTable } from '../../src/fill/fill-table.ts';

/** Hash of the target that is filled. */
export const TARGET = '0000000a0000000b';

/** What a replica sends of a series. */
export type Value = number | 'stale';

/** A sample of the filled target. */
export function sampleOf(value: Value, more: Partial<FillSample> = {}): FillSample {
  const stale = value === 'stale';
  const own = { targetHigh: 10, targetLow: 11, report: undefined, monotonic: false };
  return { value: stale ? NaN : value, stale, ...own, ...more };
}

/** A fill of one target; what it decides is about series 1/1 unless another is named. Times in seconds. */
export class Fill {
  readonly table: FillTable;

  /** @param since from when on is known what went on, seconds */
  constructor(up: 'leader' | 'any' = 'leader', since = 0) {
    this.table = new FillTable(up);
    this.table.add([TARGET], since * 1000);
  }

  /** What went on before, of the elected replica. */
  before(...times: readonly number[]): this {
    const note = this.table.historyLoader('elected');
    for (const at of times) note(1, 1, at * 1000, sampleOf(at));
    return this;
  }

  elected(at: number, value: Value = at, more: Partial<FillSample> = {}): boolean {
    return this.table.elected.admits(1, 1, at * 1000, sampleOf(value, more));
  }

  /** What waited. */
  returned(at: number, value: Value = at): boolean {
    return this.table.returned.admits(1, 1, at * 1000, sampleOf(value));
  }

  standby(at: number, value: Value = at, more: Partial<FillSample> = {}): boolean | 'waits' {
    const goesOn = this.table.standby.admits(1, 1, at * 1000, sampleOf(value, more));
    return this.table.takeUndecided() > 0 ? 'waits' : goesOn;
  }

  /** A report that the target is down, which has settled. */
  down(at: number): this {
    this.table.down([TARGET], at * 1000, at * 1000);
    this.table.advance(at * 1000 + 10_000);
    return this;
  }
}
