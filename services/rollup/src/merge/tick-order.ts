import { hasLanePerCluster, nextTick, type PlannedGroup } from '@tandem/rules/groups';
import { type Lane, timeOf } from '@tandem/rules/lanes';

import type { CompleteEvaluation } from '../pending/pending-evaluations.ts';
import type { GroupState } from './group-state.ts';
import type { GroupVersions } from './versions/group-versions.ts';

/**
 * Keeps the ticks of groups that share a history in the order in which they were due. Sources send them in that order,
 * but after a restart they send an edited group again, while the earlier partials of the others still count.
 */
export class TickOrder {
  readonly #versions: GroupVersions;
  /** The groups with tenants' lanes whose history this partition keeps, by their `primary`. */
  readonly #linked: ReadonlyMap<PlannedGroup['primary'], readonly GroupState[]>;

  constructor(versions: GroupVersions) {
    const groups = versions.all.filter(
      ({ isPrimary, planned }) => isPrimary && planned.primary !== undefined && !hasLanePerCluster(planned),
    );
    this.#versions = versions;
    this.#linked = Map.groupBy(groups, ({ planned }) => planned.primary);
    const { replayedUntil } = versions;
    for (const group of groups) group.pending.turn = { replayedUntil, untilMs: (lane) => this.#limitOf(group, lane) };
  }

  /** Yields the evaluations that have waited for a group. Each must be recorded before the next is taken. */
  *after(recorded: GroupState): Generator<readonly [GroupState, CompleteEvaluation], void, void> {
    const linked = this.#linkedTo(recorded);
    let hasMoved = true;
    while (hasMoved) {
      hasMoved = false;
      for (const group of linked) {
        for (const evaluation of group.pending.resume()) {
          hasMoved = true;
          yield [group, evaluation];
        }
      }
    }
  }

  #linkedTo({ planned: { primary } }: GroupState): readonly GroupState[] {
    return (this.#linked.get(primary) ?? []).filter((group) => this.#versions.get(group.planned.id) === group);
  }

  /** Returns the latest time of a group that comes before the next tick of all others, Unix ms. */
  #limitOf(group: GroupState, lane: Lane): number {
    // Until a reload has taken effect, another partition may have the old versions' progress.
    if (this.#versions.isChanging) return Infinity;
    const linked = this.#linkedTo(group);
    const own = linked.indexOf(group);
    const limits = linked.map(({ planned, position }, at) => {
      if (at === own || position === undefined) return Infinity;
      const dueMs = nextTick(planned, timeOf(position, lane)) + planned.group.queryOffsetMs;
      return dueMs - group.planned.group.queryOffsetMs - (at < own ? 1 : 0);
    });
    return Math.min(...limits);
  }
}
