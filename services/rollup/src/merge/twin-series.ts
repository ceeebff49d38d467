import type { Label } from '@tandem/prometheus/series';

import { seriesKey } from '../engine/grouping.ts';
import { type Lane, tenantOf } from '../engine/lanes.ts';
import { CLUSTER, clusterLabelOf } from '../engine/plan/per-cluster.ts';
import { isEvaluation, type PlannedGroup } from '../engine/plan/planned-group.ts';
import type { CompleteEvaluation } from '../engine/results/pending-evaluations.ts';
import type { Recorded } from '../records/rollups.ts';

/** Knows which results of a group the targets get from the stream already (see "Twins" in SPEC.md). */
export class TwinSeries {
  /** The keys of the twins at the last evaluation, by lane. */
  readonly #byLane = new Map<Lane, ReadonlySet<string>>();

  note(planned: PlannedGroup, { timeMs, lanes, includes }: CompleteEvaluation): void {
    if (!isEvaluation(planned, timeMs)) return;
    for (const lane of this.#byLane.keys()) if (includes(lane)) this.#byLane.delete(lane);
    for (const [lane, partials] of lanes) {
      const twins = (planned.twinLeaves ?? []).flatMap((_, at) => partials.get(planned.leaves.length + at) ?? []);
      const { perCluster } = planned.group;
      const cluster = perCluster && clusterLabelOf(perCluster, tenantOf(lane));
      if (twins.length > 0)
        this.#byLane.set(lane, new Set(twins.map(({ labels }) => seriesKey(asSent(labels, cluster)))));
    }
  }

  /** Divides output into what is forwarded, and what is withheld because it has a twin. */
  split(lane: Lane, recorded: Recorded): { readonly forwarded: Recorded; readonly withheld?: Recorded } {
    const keys = this.#byLane.get(lane);
    if (keys === undefined) return { forwarded: recorded };
    const partOf = (isTwin: boolean): Recorded => {
      const isInPart = (labels: readonly Label[]): boolean => keys.has(seriesKey(labels)) === isTwin;
      const elements = recorded.elements.filter(({ labels }) => isInPart(labels));
      return { ...recorded, elements, ended: recorded.ended.filter(isInPart) };
    };
    return { forwarded: partOf(false), withheld: partOf(true) };
  }
}

/** The partials of a group that runs for each cluster have renamed the tenant's cluster label. */
function asSent(labels: readonly Label[], cluster: string | undefined): readonly Label[] {
  if (cluster === undefined) return labels;
  return labels.map((label) => (label.name === CLUSTER ? { name: cluster, value: label.value } : label));
}
