import { isFarAhead, HOLE_INTERVALS, type SeriesTable } from '@tandem/prometheus/series';
import { isUpKey } from '@tandem/remote-write';

import type { EmittedTarget, EmittedTargets } from '../output/emitted-targets.ts';
import type { Sources } from '../output/sources.ts';
import type { Sent } from './piece.ts';
import { dueMs, GRACE_MS, NEW_TARGET, type Situation, type Target } from './situation.ts';

/** A sample of a target's source, or of the replica that is becoming its source. */
export interface Candidate {
  readonly sent: Sent;
  readonly row: number;
  readonly timestampMs: number;
  readonly isStale: boolean;
  /** Whether it or a later scrape has waited long enough for the requests that it may have overtaken. */
  readonly isSettled: boolean;
}

type Admission = 'emit' | 'wait' | 'drop';

/** Presents the output of a stream to the rules of the merge, at one moment. */
export class OutputView {
  readonly targets: EmittedTargets;
  readonly table: SeriesTable;
  readonly sources: Sources;
  readonly situation: Situation;

  constructor(targets: EmittedTargets, sources: Sources, situation: Situation) {
    this.targets = targets;
    this.table = targets.table;
    this.sources = sources;
    this.situation = situation;
  }

  /** Returns a target unless it starts anew. A takeover does not restore such a one, so it must not matter. */
  live(key: number, target = this.targets.all.get(key)): EmittedTarget | undefined {
    return target !== undefined && target.seenMs > this.situation.liveSinceMs ? target : undefined;
  }

  isRunning(key: number, target: EmittedTarget): boolean {
    if (!target.hasData || !this.isZeroPoor(key)) return target.hasData;
    return this.targets.rowsOf(target).some((row) => !this.table.hasEnded(row) && this.table.value(row) !== 0);
  }

  /** Checks whether a target is an `up` whose 0 a standby's 1 may replace. */
  isZeroPoor(key: number): boolean {
    return this.situation.fillsUp && isUpKey(key);
  }

  isOverdue(target: EmittedTarget, clockMs = this.situation.clockMs): boolean {
    const { seenMs } = target;
    return clockMs > dueMs(seenMs, 0) && clockMs > dueMs(seenMs, this.targets.shapeOf(target).intervalMs);
  }

  describe(key: number): Target {
    const target = this.live(key);
    if (target === undefined) return NEW_TARGET;
    const { lastMs, source, seenMs } = target;
    const { intervalMs, running: series } = this.targets.shapeOf(target);
    return { lastMs, source, seenMs, intervalMs, series, isRunning: this.isRunning(key, target) };
  }

  /** Checks whether a series of a target has begun, and has not ended. */
  isSeriesRunning(target: EmittedTarget | undefined, row: number): boolean {
    return target !== undefined && this.targets.isMember(target, row) && !this.table.hasEnded(row);
  }

  sourceOf(row: number): string | undefined {
    return this.sources.get(this.table.source(row))?.replica;
  }

  /**
   * Decides on a sample that is newer than the last of its series. It may have to `wait`, and then so do the later ones.
   *
   * @param isHeld whether its target waits for a decision, which may fill a hole before the sample
   * @param shownMs the target's interval, for a series that does not show its own
   */
  admit(target: EmittedTarget | undefined, sample: Candidate, isHeld: boolean, shownMs: number): Admission {
    const { table, situation } = this;
    const { sent, row, timestampMs, isStale } = sample;
    const isAhead = isFarAhead(timestampMs, sent.receivedAtMs);
    if (isAhead && sent.replica !== situation.elected) return 'drop';
    if (target === undefined) return 'emit';
    // Before the move, a series that only the new source has would stand beside those of the old one.
    const starts = timestampMs < target.movedMs ? 'drop' : 'emit';
    if (!this.targets.isMember(target, row)) return starts;
    if (table.hasEnded(row)) return isStale ? 'drop' : starts;
    const distanceMs = timestampMs - table.lastMs(row);
    const intervalMs = table.intervalMs(row);
    const waitedMs = situation.nowMs - sent.arrivedMs;
    const aheadMs = timestampMs - sent.receivedAtMs;
    // A store that took a timestamp from far ahead would refuse the correct ones, so a leap there has to last.
    if (isAhead && table.lastMs(row) - table.seenMs(row) <= Math.min(GRACE_MS, aheadMs - GRACE_MS / 2)) {
      if (table.seenMs(row) > sent.arrivedMs) return 'drop';
      if (situation.fills && waitedMs < situation.windowMs) return 'wait';
    }
    if (this.sourceOf(row) !== sent.replica) {
      const isCrowded = distanceMs < (intervalMs || shownMs || this.targets.shapeOf(target).intervalMs) / 2;
      return !isStale && isCrowded ? 'drop' : 'emit';
    }
    const mayBeFilled = isHeld || (sent.isUnordered && !sample.isSettled);
    return mayBeFilled && distanceMs > HOLE_INTERVALS * intervalMs ? 'wait' : 'emit';
  }
}
