import { fingerprintOf, type Label } from '@tandem/prometheus/series';

import type { GroupPartial } from '../aggregate/aggregator.ts';
import { clusterOf, type Lane, laneOf, type MissingClusters, tenantOf } from '../lanes.ts';
import { UNSELECTED } from '../leaves/source-stage.ts';
import { TenantWindows } from '../leaves/tenant-windows.ts';
import type { PlannedGroup } from '../plan/planned-group.ts';
import type { ClusterLabels, Leaf, Origins } from '../plan/program.ts';
import { isFor } from '../plan/rule.ts';
import type { Element } from '../value.ts';

/** One tenant's share of the history. */
export interface TenantHistory {
  evaluate(leaf: Leaf, timeMs: number): readonly GroupPartial[];
  /** Appends results and stale markers. A series ignores anything that is not newer than its last sample. */
  add(timeMs: number, elements: readonly Element[], ended?: readonly (readonly Label[])[]): void;
}

/**
 * Keeps the recorded series that rules read, as far back as they read them. As in Prometheus, a rule sees everything
 * that was recorded before it ran.
 */
export class RecordedHistory {
  readonly windows: TenantWindows;

  /** @param labels the labels that tell which cluster a result is of */
  constructor(groups: readonly PlannedGroup[], labels?: ClusterLabels) {
    this.windows = new TenantWindows(
      groups.flatMap(({ historyLeaves }) => historyLeaves),
      labels,
    );
  }

  /** Returns the lanes of a group that have series in the history. */
  lanesOf({ hasClusterLanes, group }: PlannedGroup): readonly Lane[] {
    return [...this.windows.stages]
      .filter(([tenant]) => isFor(group, tenant))
      .flatMap(([tenant, { shares }]) =>
        hasClusterLanes === true ? Array.from(shares.keys(), (cluster) => laneOf(tenant, cluster)) : tenant,
      );
  }

  /** Returns the share of a tenant, or of one of its clusters. */
  of(lane: Lane): TenantHistory {
    const tenant = tenantOf(lane);
    const isRead = (cluster: string): boolean => lane === tenant || cluster === clusterOf(lane);
    return {
      evaluate: (leaf, timeMs) =>
        this.windows.stages.get(tenant)?.evaluate(timeMs, leaf, (cluster) => (isRead(cluster) ? timeMs : undefined)) ??
        [],
      add: (timeMs, elements, ended = []) => this.#add(tenant, timeMs, elements, ended),
    };
  }

  /** Tells by their cluster label whose results a leaf reads. One without that label counts as live. */
  originsOf(tenant: string, leaf: Leaf, timeMs: number, missing: MissingClusters): Origins {
    const stage = this.windows.stages.get(tenant);
    const lastSeenMs = (cluster: string): number | undefined => missing.get(laneOf(tenant, cluster));
    const isLive = (cluster: string): boolean => lastSeenMs(cluster) === undefined;
    const live = stage?.evaluate(timeMs, leaf, (cluster) => (isLive(cluster) ? timeMs : undefined)) ?? [];
    const selectsLive = live.length === 0 && stage?.selects(leaf, isLive) === true;
    return { missing: stage?.evaluate(timeMs, leaf, lastSeenMs) ?? [], live, selectsLive };
  }

  #add(tenant: string, timeMs: number, elements: readonly Element[], ended: readonly (readonly Label[])[]): void {
    if (elements.length + ended.length === 0) return;
    const stage = this.windows.stageOf(tenant);
    const idOf = (labels: readonly Label[]): number => {
      const { high, low } = fingerprintOf(labels);
      return stage.find(high, low) ?? stage.open(high, low, labels);
    };
    for (const { labels, value } of elements) {
      const series = idOf(labels);
      if (series === UNSELECTED) continue;
      if (typeof value === 'number') stage.add(series, timeMs, value);
      else stage.addHistogram(series, timeMs, value);
    }
    for (const series of ended.map(idOf)) if (series !== UNSELECTED) stage.addStaleMarker(series, timeMs);
  }
}
