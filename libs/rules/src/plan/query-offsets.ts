import { isAlerting, type RuleGroup } from './rule.ts';
import type { RuleGraph, RuleNode } from './rule-graph.ts';

/**
 * Returns how long each group waits, in ms. That is its own `query_offset`, with one exception. Prometheus computes
 * the steps of a subquery again once a slower group has recorded what they read. Here each step runs once, so its
 * group waits as long as that one. So do the groups that would otherwise find its recorded series lacking.
 */
export function queryOffsetsOf(graph: RuleGraph): (group: RuleGroup) => number {
  const extended = new Map<RuleGroup, number>();
  const offsetOf = (group: RuleGroup): number => extended.get(group) ?? group.queryOffsetMs;
  const mustWait = (reader: RuleNode, source: RuleNode): boolean =>
    offsetOf(source.group) > offsetOf(reader.group) &&
    ('stepMs' in reader.rule || (extended.has(source.group) && !isAlerting(source.rule)));
  const reads = graph.nodes.flatMap((reader) => graph.readFromHistoryBy(reader).map((source) => ({ reader, source })));
  const nextRead = (): (typeof reads)[number] | undefined =>
    reads.find(({ reader, source }) => mustWait(reader, source));
  for (let read = nextRead(); read !== undefined; read = nextRead())
    extended.set(read.reader.group, offsetOf(read.source.group));
  return offsetOf;
}
