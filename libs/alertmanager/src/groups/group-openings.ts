import { type GroupBeat } from './group-ticks.ts';

/** Records when a group was opened. Times are Unix ms. */
export interface GroupOpening extends Pick<GroupBeat, 'openedAtMs' | 'firstStartsAtMs'> {
  /** The opening time of the previous group with the same ID, or 0 if unknown. */
  readonly followsMs: number;
}

/**
 * Tracks the groups' opening times from the log. The record of the newest group with an ID wins, and within one group
 * the earliest record wins. The result does not depend on read order or on compaction.
 */
export class GroupOpenings {
  readonly #standing = new Map<string, GroupOpening>();
  /** The opening time of the last ended group, by ID. */
  readonly #ended = new Map<string, number>();

  /** Returns `undefined` if the log has no opening for the group, or the group has ended. */
  get(id: string): GroupOpening | undefined {
    return this.#standing.get(id);
  }

  /** Returns the IDs of the groups that are open according to the log. */
  ids(): IterableIterator<string> {
    return this.#standing.keys();
  }

  /** Builds the record for a new group, linking it to the previous group with the same ID. */
  following(id: string, { openedAtMs, firstStartsAtMs }: Omit<GroupOpening, 'followsMs'>): GroupOpening {
    return { openedAtMs, firstStartsAtMs, followsMs: this.#ended.get(id) ?? 0 };
  }

  /** Applies an opening record and returns the winning record. */
  opened(id: string, opening: GroupOpening): GroupOpening {
    const known = this.#standing.get(id);
    const standing = known === undefined || compare(opening, known) < 0 ? opening : known;
    this.#standing.set(id, standing);
    return standing;
  }

  /** Marks a group as ended and returns whether it was open. */
  ended(id: string): boolean {
    const standing = this.#standing.get(id);
    if (standing === undefined) return false;
    this.#ended.set(id, standing.openedAtMs);
    return this.#standing.delete(id);
  }

  /** Forgets ended groups that are too old for any record to refer to. */
  forgetEnded(openedBeforeMs: number): void {
    for (const [id, openedAtMs] of this.#ended) if (openedAtMs < openedBeforeMs) this.#ended.delete(id);
  }
}

/** Returns a negative number if `one` wins. */
function compare(one: GroupOpening, other: GroupOpening): number {
  return (
    other.followsMs - one.followsMs || one.openedAtMs - other.openedAtMs || one.firstStartsAtMs - other.firstStartsAtMs
  );
}

export function isSameOpening(one: GroupOpening, other: GroupOpening): boolean {
  return compare(one, other) === 0;
}
