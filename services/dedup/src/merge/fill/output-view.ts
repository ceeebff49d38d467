import { BATCH_DEADLINE_MS, QUEUES_APART_MS, type SeriesTable } from '@tandem/prometheus/series';
import { upKeyOf } from '@tandem/remote-write';

import type { EmittedTargets } from '../../output/emitted-targets.ts';
import type { SeriesIndex } from '../../output/series-index.ts';
import type { Sources } from '../../output/sources.ts';
import type { LastSample } from './rules.ts';

/** The state of a target's `up`. Several scrapes can share a target, and each may have an `up` of its own. */
export type Health = { readonly kind: 'other' | 'removed' } | { readonly kind: 'failing'; readonly failedMs: number };

const OTHER: Health = { kind: 'other' };

/** Reads what has been emitted for a stream. It is valid until its table is rebuilt or pruned, at some later record. */
export class OutputView {
  readonly table: SeriesTable;
  readonly targets: EmittedTargets;
  readonly #sources: Sources;

  constructor(index: SeriesIndex, tableKey: string) {
    this.targets = index.targets(tableKey);
    this.table = this.targets.table;
    this.#sources = index.sources(tableKey);
  }

  /** Returns the replica that has sent the newest sample of a series. */
  replicaOf(row: number): string | undefined {
    return this.#sources.get(this.table.source(row))?.replica;
  }

  /** Returns the newest sample of a series, as a standby that would continue it sees it. */
  lastOf(row: number, standby: string): LastSample | undefined {
    const { table } = this;
    const timestampMs = row < 0 ? -Infinity : table.lastMs(row);
    if (timestampMs === -Infinity) return undefined;
    const isOfStandby = this.replicaOf(row) === standby;
    return {
      timestampMs,
      isStale: table.hasEnded(row),
      value: table.value(row),
      valueMs: this.valueMs(row),
      isOfStandby,
    };
  }

  /** Returns the timestamp of the newest value of a series. */
  valueMs(row: number): number {
    const { table } = this;
    return table.hasEnded(row) ? (table.timestampsOf(row)[1] ?? -Infinity) : table.lastMs(row);
  }

  /** Checks whether a target has no `up`. That is nearly always the result of a rule. */
  isOfRule(key: number): boolean {
    return !this.targets.ups.has(upKeyOf(key));
  }

  /** Returns the interval of a target's `up`, or `NaN`. */
  upIntervalMs(key: number): number {
    const row = this.targets.ups.get(upKeyOf(key))?.firstRow ?? -1;
    return row < 0 ? NaN : this.table.intervalMs(row);
  }

  /** Returns an `up` that is running and has kept its interval twice. Scrapes that share one keep none. */
  steadyUp(upKey: number): { readonly lastMs: number; readonly intervalMs: number } | undefined {
    const { table } = this;
    const row = this.targets.ups.get(upKey)?.firstRow ?? -1;
    if (row < 0 || table.hasEnded(row) || table.steadySteps(row) < 2) return undefined;
    return { lastMs: table.lastMs(row), intervalMs: table.intervalMs(row) };
  }

  /**
   * Returns the interval of a series, or that of its target's `up`. Fills and markers hide the former for a while, and
   * timestamps of a series' own can be closer than its scrapes. Only a target of several scrapes has faster series.
   */
  intervalMs(row: number, key: number): number {
    const ownMs = row < 0 ? NaN : this.table.intervalMs(row);
    const upRow = this.targets.ups.get(upKeyOf(key))?.firstRow ?? -1;
    const hasSeveralScrapes = upRow >= 0 && this.targets.rowAfter(upRow) >= 0;
    if (hasSeveralScrapes && row >= 0 && this.table.steadySteps(row) > 1) return ownMs;
    return Math.max(ownMs || 0, this.upIntervalMs(key) || 0) || NaN;
  }

  /**
   * Returns the longest interval among a target's series, or `NaN`. If none has lasted, as with `topk`, the distance from
   * a last value to its marker shows it.
   */
  targetIntervalMs(key: number): number {
    const { table } = this;
    const rows = this.targets.rowsOf(key);
    const longest = (of: (row: number) => number): number =>
      rows.reduce((mostMs, row) => (Number.isFinite(of(row)) ? Math.max(mostMs, of(row)) : mostMs), 0);
    return longest((row) => table.intervalMs(row)) || longest((row) => table.lastMs(row) - this.valueMs(row)) || NaN;
  }

  healthOf(key: number, elected: string): Health {
    const { table, targets } = this;
    const first = targets.ups.get(upKeyOf(key))?.firstRow ?? -1;
    let failedMs = Infinity;
    for (let row = first; row >= 0; row = targets.rowAfter(row)) {
      if (table.hasEnded(row)) continue;
      if (table.value(row) !== 0 || this.replicaOf(row) !== elected) return OTHER;
      failedMs = Math.min(failedMs, table.lastMs(row));
    }
    if (first < 0) return OTHER;
    return failedMs === Infinity ? { kind: 'removed' } : { kind: 'failing', failedMs };
  }

  /**
   * Checks whether the elected replica had gone on without a series when it was last heard, as after a rename in a
   * restart. To continue it would count it twice.
   */
  isAbandoned(row: number, key: number, leftAtMs: number): boolean {
    const overdueMs = this.table.seenMs(row) + 2 * BATCH_DEADLINE_MS;
    return overdueMs < leftAtMs && !this.table.hasEnded(row) && overdueMs + 2 * this.intervalMs(row, key) < leftAtMs;
  }

  /** Returns the series of a target's last scrapes. The others have vanished, with or without a stale marker. */
  currentRows(key: number): readonly number[] {
    const { table } = this;
    const rows = this.targets.rowsOf(key).filter((row) => table.lastMs(row) !== -Infinity);
    const sinceMs = rows.reduce((newestMs, row) => Math.max(newestMs, table.seenMs(row)), -Infinity) - QUEUES_APART_MS;
    return rows.filter((row) => table.seenMs(row) >= sinceMs || table.seenMs(row) + table.intervalMs(row) >= sinceMs);
  }
}
