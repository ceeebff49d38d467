// Positions are stored with a table of their lanes (SPEC.md, "Lanes"). Groups mostly wait for the same lanes, so each
// name and each set of names is written once, and cited by its index.
import type { RollupProgress } from '@tandem/records';
import type { Lane, Position } from '@tandem/rules/lanes';
import { entryOf } from '@tandem/runtime/maps';

type StoredPosition = RollupProgress['groups'][string];
type StoredLanes = Pick<RollupProgress, 'lanes' | 'laneSets'>;

/** Collects the lanes of the positions in one record. */
export class LaneTable {
  readonly #lanes = new Map<Lane, number>();
  readonly #sets: (readonly number[])[] = [];
  /** The index of each set, by its members. */
  readonly #setIndexes = new Map<string, number>();

  /** The lanes of all positions that {@link encode} has had so far. */
  get stored(): StoredLanes {
    return { lanes: [...this.#lanes.keys()], laneSets: this.#sets };
  }

  encode({ atMs, behind }: Position): StoredPosition {
    const byTime = new Map<number, number[]>();
    for (const [lane, timeMs] of behind) {
      const index = entryOf(this.#lanes, lane, () => this.#lanes.size);
      entryOf(byTime, timeMs, () => []).push(index);
    }
    return { atMs, behind: Array.from(byTime, ([timeMs, lanes]) => ({ timeMs, laneSet: this.#indexOf(lanes) })) };
  }

  #indexOf(lanes: readonly number[]): number {
    const sorted = lanes.toSorted((a, b) => a - b);
    return entryOf(this.#setIndexes, sorted.join(), () => this.#sets.push(sorted) - 1);
  }
}

export function decodePosition(stored: StoredPosition, { lanes, laneSets }: StoredLanes): Position {
  const behind = new Map<Lane, number>();
  for (const { timeMs, laneSet } of stored.behind) {
    for (const index of laneSets[laneSet] ?? []) behind.set(lanes[index] ?? '', timeMs);
  }
  return { atMs: stored.atMs, behind };
}
