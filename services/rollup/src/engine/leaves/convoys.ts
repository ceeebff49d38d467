import { groupNameOf, type PlannedGroup } from '../plan/planned-group.ts';
import { longReachOf } from '../plan/program.ts';
import { isAlerting } from '../plan/rule.ts';

/** Groups that must be sent in the same order by every source. */
export interface Convoy {
  /** Each group with its position among all groups. */
  readonly members: readonly Member[];
  /** Whether alerts wait for them. */
  readonly isUrgent: boolean;
}

export type Member = readonly [number, PlannedGroup];

/** Joins the versions of a group, the groups that share a history, and those whose samples are sealed together. */
export function convoysOf(groups: readonly PlannedGroup[]): readonly Convoy[] {
  const byTie = new Map<string, Set<number>>();
  for (const [index, group] of groups.entries()) {
    const joined = new Set([index, ...tiesOf(group).flatMap((tie) => [...(byTie.get(tie) ?? [])])]);
    for (const tie of groups.filter((_, at) => joined.has(at)).flatMap(tiesOf)) byTie.set(tie, joined);
  }
  return Array.from(new Set(byTie.values()), (indexes) => {
    const members = [...groups.entries()].filter(([index]) => indexes.has(index));
    return { members, isUrgent: members.some(([, { rules }]) => rules.some(({ rule }) => isAlerting(rule))) };
  });
}

function tiesOf({ id, renamedTo, home, leaves }: PlannedGroup): readonly string[] {
  const ties = [`name ${renamedTo ?? groupNameOf(id)}`];
  if (home !== undefined) ties.push(`home ${home}`);
  return longReachOf(leaves) > 0 ? [...ties, 'long'] : ties;
}
