import { clusterId, type SamplesHeaders } from '@tandem/records';

import type { ClusterName } from '../core/records.ts';
import { type FillChoices, type FillSettingsOf, fillSettingsResolver } from '../settings/output-settings.ts';
import { FillPlan, type FillPlanState, type FillStep } from './fill-plan.ts';
import type { TargetRecord } from './target-watch.ts';

export interface StoredFills {
  /** The steps of the open fill, oldest first. */
  readonly fills: readonly FillStep[];
  /** This is `null` if the cluster's targets were not tracked. */
  readonly watch: FillPlanState | null;
}

/** A record of the elected replica, at which the fill may change. */
interface FillRecord {
  readonly name: ClusterName;
  /** The stream id. */
  readonly cluster: string;
  readonly offset: number;
  /** Log time, Unix ms. */
  readonly timestampMs: number;
  readonly epoch: number;
  readonly elected: string;
  readonly reportsDown: boolean;
  /** Whether the seam of its election is over. */
  readonly seamIsOver: boolean;
}

/** Holds the fill plan of each stream in a partition that has fills enabled. */
export class ClusterFills {
  readonly #plans = new Map<string, FillPlan>();
  readonly #choices: () => FillChoices;
  #resolved: { readonly choices: FillChoices; readonly settingsOf: FillSettingsOf } | undefined;

  /** @param choices returns the settings that are active at the live position */
  constructor(choices: () => FillChoices) {
    this.#choices = choices;
  }

  /** The number of open fills. */
  get openCount(): number {
    let count = 0;
    for (const plan of this.#plans.values()) if (plan.open !== undefined) count++;
    return count;
  }

  open(cluster: string): FillPlan['open'] {
    return this.#plans.get(cluster)?.open;
  }

  restore(cluster: string, { fills, watch }: StoredFills): void {
    if (watch !== null || fills.length > 0) this.#plans.set(cluster, new FillPlan(watch ?? undefined, fills));
  }

  /** Observes a record of any replica. Returns the number of down reports that exceeded the limit. */
  observe(name: ClusterName, cluster: string, record: TargetRecord): number {
    let plan = this.#plans.get(cluster);
    if (plan === undefined) {
      if (!this.#isWanted(name)) return 0;
      plan = new FillPlan();
      this.#plans.set(cluster, plan);
    }
    return plan.observe(record);
  }

  /** Returns the change that a record of the elected replica causes. */
  decide({ name, cluster, seamIsOver, ...input }: FillRecord): FillStep | undefined {
    const plan = this.#plans.get(cluster);
    if (plan === undefined) return undefined;
    return plan.decide({ mayFill: seamIsOver && this.#isWanted(name), ...input });
  }

  /** Ends the fill because another replica was elected. */
  ended(cluster: string): void {
    this.#plans.get(cluster)?.ended();
  }

  /** Drops the plan of a vacant cluster. */
  forget(cluster: string): void {
    this.#plans.delete(cluster);
  }

  /** Returns the state to store along with the steps of the open fill. */
  snapshot(cluster: string): FillPlanState | null {
    return this.#plans.get(cluster)?.snapshot() ?? null;
  }

  #isWanted({ tenant, cluster }: ClusterName): boolean {
    const choices = this.#choices();
    if (this.#resolved?.choices !== choices) this.#resolved = { choices, settingsOf: fillSettingsResolver(choices) };
    return this.#resolved.settingsOf(tenant, clusterId(tenant, cluster)).enabled;
  }
}

/**
 * Converts a record's headers into the input of a fill plan.
 *
 * @param clockMs the partition's clock at the record, Unix ms
 */
export function targetRecordOf(
  { pair, span, downTargets }: Pick<SamplesHeaders, 'pair' | 'span' | 'downTargets'>,
  clockMs: number,
): TargetRecord {
  return { replica: pair?.replica ?? '', timestampMs: clockMs, downTargets, ...span };
}
