import { METRIC_NAME } from '@tandem/prometheus/promql';
import type { Label } from '@tandem/prometheus/series';

import { seriesKey } from '../engine/grouping.ts';
import { type Lane, tenantOf, timeOf } from '../engine/lanes.ts';
import { type PlannedGroup, startOfInterval } from '../engine/plan/planned-group.ts';
import type { Recorded } from '../records/rollups.ts';
import type { GroupState, LaneOutcome } from './group-state.ts';

/** The version that replaces a group. Its primary ends the series that it inherits. */
interface Successor {
  readonly group: GroupState;
  /** Its output at the switch, which gets no markers. */
  readonly output: readonly LaneOutcome[];
}

/**
 * Retires the old version of a group, and yields the stale markers of each lane. If another rule might continue a
 * series, in any partition, its marker is dated 1 ms earlier so that the new sample supersedes it.
 */
export function* retireSeries(
  group: GroupState,
  timeMs: number,
  configured: readonly PlannedGroup[],
  successor: Successor,
): Generator<readonly [Lane, Recorded], void, void> {
  if (group.isFederatedOnly) return;
  const recorded = new Set(configured.flatMap((other) => other.rules.map(({ rule }) => rule.record)));
  const isNamed = group.planned.rules.every(({ rule }) => rule.record !== '');
  const mayContinue = (labels: readonly Label[]): boolean =>
    !isNamed || labels.some(({ name, value }) => name === METRIC_NAME && recorded.has(value));
  for (const { lane, ended: last } of group.retire()) {
    const tenant = tenantOf(lane);
    const own = successor.output.filter((each) => each.lane === lane || [lane, each.lane].includes(tenant));
    const continued = own.flatMap((outcome) => (outcome.tenant === tenant ? outcome.elements : []));
    const continuedKeys = new Set(continued.map(({ labels }) => seriesKey(labels)));
    const stale = successor.group
      .continueLane(lane, last)
      .filter((labels) => !continuedKeys.has(seriesKey(labels)) && !successor.group.inherits(labels));
    yield [
      lane,
      { tenant, timeMs: earlierMsOf(lane, timeMs, successor.group), elements: [], ended: stale.filter(mayContinue) },
    ];
    yield [lane, { tenant, timeMs, elements: [], ended: stale.filter((labels) => !mayContinue(labels)) }];
  }
}

/** The raw series follow a lane's last aggregates at once. */
function earlierMsOf(lane: Lane, timeMs: number, successor: GroupState): number {
  if (successor.planned.aggregates === undefined || successor.recorded === undefined) return timeMs - 1;
  return Math.min(startOfInterval(successor.planned, timeMs), timeOf(successor.recorded, lane) + 1);
}
