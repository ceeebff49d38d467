import { groupNameOf, type PlannedGroup } from '@tandem/rules/groups';
import { levelAt, type Position } from '@tandem/rules/lanes';

import { GroupState, type GroupStateOptions, type LastEvaluation } from '../group-state.ts';

interface GroupStatesOptions {
  /** All versions of the groups, newer ones first. */
  readonly all: readonly PlannedGroup[];
  readonly onPrimary: ReadonlySet<PlannedGroup>;
  /** The partition's progress, by group id. */
  readonly recorded: ReadonlyMap<string, Position>;
  /** An earlier owner may have consumed the partials before this offset. */
  readonly replayedUntil: number;
  readonly common: Omit<GroupStateOptions, 'planned' | 'isPrimary' | 'last' | 'hasBegun'>;
}

/** Returns by id the versions that a merge partition still runs, each where its progress has left it. */
export function groupStatesOf(options: GroupStatesOptions): Map<string, GroupState> {
  const { all, onPrimary, recorded, replayedUntil, common } = options;
  const lastByName = new Map<string, LastEvaluation>();
  for (const [id, position] of recorded) {
    const last = lastByName.get(groupNameOf(id));
    if (last === undefined || last.position.atMs < position.atMs) lastByName.set(groupNameOf(id), { position });
  }
  const groups = new Map<string, GroupState>();
  const started = new Set<string>();
  for (const planned of all) {
    const name = groupNameOf(planned.id);
    if (started.has(name)) continue;
    const isPrimary = onPrimary.has(planned);
    const hasBegun = recorded.has(planned.id);
    const earlier = lastByName.get(name)?.position ?? levelAt(-Infinity);
    // Without a reload, the earlier primary may have stopped before this partition, so the sources say where to begin.
    const isAlone = all.every((other) => other === planned || groupNameOf(other.id) !== name);
    if (isPrimary && planned.primary !== undefined && !hasBegun && isAlone) lastByName.delete(name);
    const last = lastByName.get(name) ?? { position: levelAt(-Infinity) };
    lastByName.set(name, last);
    if (hasBegun) started.add(name);
    // Beside an old version, which fills any gap, all partitions must switch at the first tick that they can.
    const isBesideOld = all.some(({ id }) => groupNameOf(id) === name && recorded.has(id));
    const outset = { earlier, replayedUntil: isAlone ? replayedUntil : 0, isBesideOld };
    groups.set(planned.id, new GroupState({ ...common, planned, isPrimary, last, hasBegun, outset }));
  }
  return groups;
}
