import { fingerprintOf } from '@tandem/prometheus/series';

import type { RuleGraph, RuleNode } from './rule-graph.ts';
import type { RuleGroup } from './rule.ts';

/**
 * Gives a home to each group that has a rule that needs one. Groups that share a history get the same home. It is the
 * lowest hash of their names, so a group that joins or leaves them seldom moves the others.
 */
export function homesOf(nodes: readonly RuleNode[], graph: RuleGraph): ReadonlyMap<RuleGroup, number> {
  const atHome = nodes.filter((node) => graph.isAtHome(node));
  const neighbours = new Map(atHome.map(({ group }) => [group, new Set<RuleGroup>()]));
  for (const reader of atHome) {
    for (const { group } of graph.readFromHistoryBy(reader)) {
      neighbours.get(reader.group)?.add(group);
      neighbours.get(group)?.add(reader.group);
    }
  }
  const homes = new Map<RuleGroup, number>();
  for (const first of neighbours.keys()) {
    if (homes.has(first)) continue;
    const connected = new Set([first]);
    for (const group of connected) for (const next of neighbours.get(group) ?? []) connected.add(next);
    const home = [...connected].reduce((lowest, group) => Math.min(lowest, hashOf(group)), Infinity);
    for (const group of connected) homes.set(group, home);
  }
  return homes;
}

function hashOf({ file, name }: RuleGroup): number {
  return fingerprintOf([{ name: 'home', value: `${file};${name}` }]).low >>> 0;
}
