import { fingerprintOf, type Label, partialNamesOf } from '@tandem/prometheus/series';
import type { Element, Value } from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';
import type { ProvisionalTick } from '@tandem/promql/window';

import { clusterOf, type Lane, laneOf, type MissingClusters, tenantOf } from '../lanes/lanes.ts';
import type { PlannedGroup, PlannedRule } from '../plan/planned-group.ts';
import type { ClusterLabels, Leaf, Origins } from '../plan/program.ts';
import { isFor } from '../plan/rule.ts';
import { AlertTurns, type Turn } from './alert-turns.ts';
import type { ClusterTimes } from './leaf-state.ts';
import { type RuleFailure, RuleFailures } from './rule-failures.ts';
import { evaluateWithSent } from './sent-series.ts';
import { type SourceStage, UNSELECTED } from './source-stage.ts';
import { TenantWindows } from './tenant-windows.ts';

/** One tenant's share of the history. */
export interface TenantHistory {
  /** Says which of the group's rules reads next, by its index. A subquery has none, and finds all samples. */
  turnTo(rule: number | undefined): void;
  /** @param sent what the sources have of the series that are sent under the same names */
  evaluate(leaf: Leaf, timeMs: number, sent?: readonly GroupPartial[]): readonly GroupPartial[];
  /** Returns where a rule fails because the history has had no memory for what it reads. */
  failuresOf(rule: PlannedRule, timeMs: number): readonly RuleFailure[];
  /** Notes that a rule or subquery has no result at a tick, although Prometheus would have had one. */
  lackResult(metric: string, timeMs: number): void;
  /** Appends results and stale markers. A series ignores anything that is not newer than its last sample. */
  add(timeMs: number, elements: readonly Element[], ended?: readonly (readonly Label[])[]): void;
}

/**
 * Keeps the recorded series that rules read, as far back as they read them. As in Prometheus, a rule sees everything
 * that was recorded before it ran.
 */
export class RecordedHistory {
  readonly windows: TenantWindows;
  readonly failures: RuleFailures;
  readonly #turns: AlertTurns;

  /** @param labels the labels that tell which cluster a result is of */
  constructor(groups: readonly PlannedGroup[], labels?: ClusterLabels) {
    this.failures = new RuleFailures(groups, 'history');
    this.#turns = new AlertTurns(groups);
    this.windows = new TenantWindows(
      groups.flatMap(({ historyLeaves }) => historyLeaves),
      { labels, turns: this.#turns },
    );
  }

  /** Returns the lanes of a group that have series in the history. */
  lanesOf({ laneScheme, group }: PlannedGroup): readonly Lane[] {
    return [...this.windows.stages]
      .filter(([tenant]) => isFor(group, tenant))
      .flatMap(([tenant, { shares }]) => laneScheme.lanesOf(tenant, () => shares.keys()));
  }

  /**
   * Returns the share of a tenant, or of one of its clusters.
   *
   * @param isForAlerts whether it goes on with the provisional results
   * @param late the group that reads, if alerts may have overtaken it
   */
  of(lane: Lane, isForAlerts = false, late?: PlannedGroup): TenantHistory {
    const tenant = tenantOf(lane);
    let reader: Turn | undefined;
    const isRead = (cluster: string): boolean => lane === tenant || cluster === clusterOf(lane);
    return {
      turnTo: (rule) => {
        reader = late === undefined || rule === undefined ? undefined : this.#turns.of(late, rule);
      },
      evaluate: (leaf, timeMs, sent = []) => {
        const stage = this.windows.stages.get(tenant);
        const timeOf = (cluster: string): number | undefined => (isRead(cluster) ? timeMs : undefined);
        const store = isForAlerts ? stage?.provisional : reader && stage?.before(reader, timeMs);
        return evaluateWithSent(leaf, sent, { tenant, timeMs, stage, timeOf, store });
      },
      failuresOf: (rule, timeMs) => {
        const stage = this.windows.stages.get(tenant);
        const all = stage === undefined ? [] : this.failures.of(rule, stage.shortages, timeMs);
        return all.filter(({ cluster }) => cluster === undefined || isRead(cluster));
      },
      lackResult: (metric, timeMs) => this.windows.stages.get(tenant)?.holes.lackResult(metric, timeMs),
      add: (timeMs, elements, ended = []) => this.#add(tenant, timeMs, elements, ended),
    };
  }

  /** Adds a result that only alerts read, or its stale marker if it has no value. */
  addProvisional(tenant: string, tick: ProvisionalTick, labels: readonly Label[], value?: Value): void {
    const stage = this.windows.stageOf(tenant);
    const series = idIn(stage, labels);
    if (series !== UNSELECTED) stage.provisional.add(series, tick, value);
  }

  /**
   * Tells by their cluster label whose results a leaf reads. One without that label counts as live. While
   * `eu//monitoring/k8s` is missing, a result of `eu` counts as both, because `eu` may have other pairs.
   */
  originsOf(tenant: string, leaf: Leaf, timeMs: number, missing: MissingClusters): Origins {
    const stage = this.windows.stages.get(tenant);
    const isLive = (cluster: string): boolean => !missing.has(laneOf(tenant, cluster));
    const partlyMissing = new Map<string, number>();
    for (const [lane, seenMs] of missing)
      if (tenantOf(lane) === tenant)
        for (const part of partialNamesOf(clusterOf(lane) ?? '')) partlyMissing.set(part, seenMs);
    const lastSeenMs = (cluster: string): number | undefined =>
      missing.get(laneOf(tenant, cluster)) ?? partlyMissing.get(cluster);
    const evaluate = (timeOf: ClusterTimes): readonly GroupPartial[] =>
      stage?.evaluate(timeMs, leaf, timeOf, stage.provisional) ?? [];
    const live = evaluate((cluster) => (isLive(cluster) ? timeMs : undefined));
    const selectsLive =
      live.length === 0 && stage?.selects(leaf, (cluster) => lastSeenMs(cluster) === undefined) === true;
    return { missing: evaluate(lastSeenMs), live, selectsLive };
  }

  #add(tenant: string, timeMs: number, elements: readonly Element[], ended: readonly (readonly Label[])[]): void {
    if (elements.length + ended.length === 0) return;
    const stage = this.windows.stageOf(tenant);
    const idOf = (labels: readonly Label[]): number => idIn(stage, labels);
    for (const { labels, value } of elements) {
      const series = idOf(labels);
      if (series === UNSELECTED) continue;
      if (typeof value === 'number') stage.add(series, timeMs, value);
      else stage.addHistogram(series, timeMs, value);
    }
    for (const labels of ended) {
      const series = idOf(labels);
      if (series !== UNSELECTED) stage.addStaleMarker(series, timeMs);
    }
  }
}

function idIn(stage: SourceStage, labels: readonly Label[]): number {
  const { high, low } = fingerprintOf(labels);
  return stage.find(high, low) ?? stage.open(high, low, labels);
}
