import { type Decoding, type Problem } from '@tandem/alertmanager/go-yaml';
import { type PlannedGroup } from '../../engine/plan/plan-groups.ts';
import { windowTooLong } from '../../engine/plan/leaf.ts';

import { type StreamAggregationOptions } from './read-stream-aggregation.ts';
import { type AggregationNode } from './schema.ts';

/** Lists the reasons, other than relabeling, why an entry that vmagent accepts is unsupported. */
export function refusalsOf(
  node: AggregationNode,
  { leaves }: PlannedGroup,
  { decoding, maxWindowMs, isInputForwarded }: StreamAggregationOptions & { readonly decoding: Decoding },
): readonly Problem[] {
  const neededMs = Math.max(...leaves.map(({ program }) => program.rangeMs));
  const reasons: readonly (readonly [keyof AggregationNode, boolean, string])[] = [
    ['interval', neededMs > maxWindowMs, `with what was before the window, it ${windowTooLong(neededMs, maxWindowMs)}`],
    [
      'no_align_flush_to_interval',
      node.no_align_flush_to_interval,
      'evaluations are at multiples of the interval, for all instances alike; leave it out',
    ],
    [
      'keep_metric_names',
      node.keep_metric_names && isInputForwarded,
      'the targets get the input by the same names; it is for /federate alone',
    ],
  ];
  return reasons.flatMap(([key, isSo, reason]) =>
    isSo ? [{ ...decoding.positionOf(node, key), message: `${key}: ${reason}` }] : [],
  );
}
