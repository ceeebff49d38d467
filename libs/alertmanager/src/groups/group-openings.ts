import type { GroupSchedule } from './group-ticks.ts';

/** Records when a group was opened. Times are Unix ms. */
export interface GroupOpening extends Pick<GroupSchedule, 'openedAtMs' | 'firstStartsAtMs'> {
  /** The opening time of the previous group with the same ID, or 0 if unknown. */
  readonly followsMs: number;
}

/**
 * Tracks the groups' opening times from the log. The record of the newest group with an ID wins, and within one group
 * the earliest record wins. The result does not depend on read order or on compaction.
 */
export class GroupOpenings {
  readonly #open = new Map<string, GroupOpening>();
  /** The opening time of the last ended group, by ID. */
  readonly #ended = new Map<string, number>();

  /** Returns `undefined` if the log has no opening for the group, or the group has ended. */
  get(id: string): GroupOpening | undefined {
    return this.#open.get(id);
  }

  /** Returns the IDs of the groups that are open according to the log. */
  ids(): IterableIterator<string> {
    return this.#open.keys();
  }

  /** Builds the record for a new group, linking it to the previous group with the same ID. */
  nextOpening(id: string, { openedAtMs, firstStartsAtMs }: Omit<GroupOpening, 'followsMs'>): GroupOpening {
    return { openedAtMs, firstStartsAtMs, followsMs: this.#ended.get(id) ?? 0 };
  }

  /** Applies an opening record and returns the winning record. */
  opened(id: string, opening: GroupOpening): GroupOpening {
    const existing = this.#open.get(id);
    const current = existing === undefined || compare(opening, existing) < 0 ? opening : existing;
    this.#open.set(id, current);
    return current;
  }

  /** Marks a group as ended and returns whether it was open. */
  ended(id: string): boolean {
    const current = this.#open.get(id);
    if (current === undefined) return false;
    this.#ended.set(id, current.openedAtMs);
    return this.#open.delete(id);
  }

  /** Forgets ended groups that are too old for any record to refer to. */
  forgetEnded(openedBeforeMs: number): void {
    for (const [id, openedAtMs] of this.#ended) if (openedAtMs < openedBeforeMs) this.#ended.delete(id);
  }
}

/** Returns a negative number if `a` wins. */
function compare(a: GroupOpening, b: GroupOpening): number {
  return b.followsMs - a.followsMs || a.openedAtMs - b.openedAtMs || a.firstStartsAtMs - b.firstStartsAtMs;
}

export function isSameOpening(a: GroupOpening, b: GroupOpening): boolean {
  return compare(a, b) === 0;
}
