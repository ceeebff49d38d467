import type { Label } from '@tandem/prometheus/series';
import { seriesKey } from '@tandem/promql';
import { clusterLabelOf, indexOf, isEvaluation, type PlannedGroup, withClusterLabels } from '@tandem/rules/groups';
import { type Lane, tenantOf } from '@tandem/rules/lanes';

import type { CompleteEvaluation } from '../pending/pending-evaluations.ts';
import type { Recorded } from '../records/rollups.ts';

/** Knows which results of a group the targets get from the stream already (see "Duplicates" in SPEC.md). */
export class DuplicateSeries {
  /** The keys of the duplicates at the last evaluation, by lane. */
  readonly #byLane = new Map<Lane, ReadonlySet<string>>();

  note(planned: PlannedGroup, { timeMs, lanes, includes }: CompleteEvaluation): void {
    if (!isEvaluation(planned, timeMs)) return;
    for (const lane of this.#byLane.keys()) if (includes(lane)) this.#byLane.delete(lane);
    for (const [lane, partials] of lanes) {
      const duplicates = (planned.duplicateLeaves ?? []).flatMap(
        (leaf) => partials.get(indexOf(planned, 'on-time', leaf)) ?? [],
      );
      const { perCluster } = planned.group;
      const asSent = (labels: readonly Label[]): readonly Label[] =>
        perCluster === undefined ? labels : withClusterLabels(labels, clusterLabelOf(perCluster, tenantOf(lane)));
      if (duplicates.length > 0)
        this.#byLane.set(lane, new Set(duplicates.map(({ labels }) => seriesKey(asSent(labels)))));
    }
  }

  /** Divides output into what is forwarded, and what is withheld because it has a duplicate. */
  split(lane: Lane, recorded: Recorded): { readonly forwarded: Recorded; readonly withheld?: Recorded } {
    const keys = this.#byLane.get(lane);
    if (keys === undefined) return { forwarded: recorded };
    const partOf = (isDuplicate: boolean): Recorded => {
      const isInPart = (labels: readonly Label[]): boolean => keys.has(seriesKey(labels)) === isDuplicate;
      const elements = recorded.elements.filter(({ labels }) => isInPart(labels));
      return { ...recorded, elements, ended: recorded.ended.filter(isInPart) };
    };
    return { forwarded: partOf(false), withheld: partOf(true) };
  }
}
