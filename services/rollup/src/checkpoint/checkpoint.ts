import type { Position } from '@tandem/rules/lanes';

import type { Wait } from '../schedule/waits.ts';

/**
 * All that a merge partition tells its next owner, the sources and the other partitions. It is the last record of every
 * transaction in `rollups`, where it has the kind `progress`. Times are Unix ms.
 */
export interface Checkpoint {
  /** How far each group has come, by its id. */
  readonly positions: ReadonlyMap<string, Position>;
  /** Why the lanes of each group are behind, by its id. */
  readonly waits: ReadonlyMap<string, readonly Wait[]>;
  /** The time of the oldest snapshot of alerts that each group still needs, by its `file;name`. */
  readonly snapshotsMs: ReadonlyMap<string, number>;
  /** When each group without a result was added, by its `file;name`. */
  readonly addedMs: ReadonlyMap<string, number>;
  /**
   * The first tick of each rule and long window, by its `shortKeyOf`. It is −∞ for always. Without this map, all that
   * the groups of `positions` have has always run.
   */
  readonly begunMs: ReadonlyMap<string, number> | undefined;
  /** The tenants whose rules will run longest come first, because a list that is too long loses its end. */
  readonly silentTenants: readonly SilentTenant[];
  readonly wentBack: WentBack | undefined;
}

/** A checkpoint as it was read. A partition without one reads as an empty checkpoint that was never written. */
export interface StoredCheckpoint extends Checkpoint {
  readonly writtenAtMs: number | undefined;
}

/** A tenant whose rules go on although no source reports it. The times are those of its first and last report. */
export interface SilentTenant {
  readonly tenant: string;
  readonly firstMs: number;
  readonly lastMs: number;
}

/** The records of a partition of `rollups` before this offset do not count if they are for a later time than this. */
export interface WentBack {
  readonly offset: number;
  readonly timeMs: number;
}
