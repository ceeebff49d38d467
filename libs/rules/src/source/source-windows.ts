import type { GroupPartial } from '@tandem/promql/aggregate';

import { RuleFailures } from '../evaluate/rule-failures.ts';
import { dueLeaves, type GroupStep, partialsOf, type TenantInput } from '../evaluate/step-partials.ts';
import { TenantWindows } from '../evaluate/tenant-windows.ts';
import { passIn } from '../lanes/lanes.ts';
import { sourceLeavesOf } from '../plan/duplicates.ts';
import { hasLanePerCluster, type PlannedGroup } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { isFor } from '../plan/rule.ts';
import type { RuleWindows } from './rule-windows.ts';

/** The windows of a source or of a history, with the rules that read them. */
export interface BudgetedWindows {
  readonly windows: TenantWindows;
  readonly failures: RuleFailures;
}

/** Windows count in the memory until the signal aborts, or they are released. */
export interface WindowsBudget {
  readonly memory: {
    watch(owner: BudgetedWindows, signal: AbortSignal): void;
    release(owner: BudgetedWindows): void;
  };
  readonly signal: AbortSignal;
}

/** The rules of one source partition. It keeps the samples that they read within the memory budget, and computes partials. */
export class SourceWindows {
  readonly #state: { readonly windows: TenantWindows; failures: RuleFailures };
  readonly #memory: WindowsBudget['memory'] | undefined;

  /** Without a budget, memory has no limit. */
  constructor(groups: readonly PlannedGroup[], budget?: WindowsBudget) {
    this.#state = {
      windows: new TenantWindows(groups.flatMap(sourceLeavesOf)),
      failures: new RuleFailures(groups, 'source'),
    };
    this.#memory = budget?.memory;
    budget?.memory.watch(this.#state, budget.signal);
  }

  get windows(): RuleWindows {
    return this.#state.windows;
  }

  /** Switches to other groups and frees what they do not need. Returns false instead if it lacks any of their windows. */
  change(groups: readonly PlannedGroup[]): boolean {
    const { windows } = this.#state;
    const leaves = groups.flatMap(sourceLeavesOf);
    if (!leaves.every((leaf) => windows.has(leaf))) return false;
    this.#state.failures = new RuleFailures(groups, 'source');
    windows.retain(leaves);
    return true;
  }

  /** Returns the leaves that a step evaluates. The covers of their long windows must be loaded first. */
  leavesOf({ group, timeMs }: GroupStep): readonly Leaf[] {
    return dueLeaves(group, timeMs);
  }

  /**
   * Returns a step's partials by tenant. An active tenant is listed without any too, for rules like `absent`.
   *
   * @param lastSeen by tenant, the clusters that have not come as far as the step
   */
  evaluate(
    step: GroupStep,
    lastSeen: ReadonlyMap<string, TenantInput['lastSeen']>,
  ): Map<string, Map<number, readonly GroupPartial[]>> {
    const { group, timeMs, includes } = step;
    const { windows, failures } = this.#state;
    const leaves = this.leavesOf(step);
    const isPerTenant = !hasLanePerCluster(group);
    const tenants = new Map<string, Map<number, readonly GroupPartial[]>>();
    for (const [tenant, stage] of windows.stages) {
      if (!isFor(group.group, tenant) || (isPerTenant && passIn(tenant, includes) === undefined)) continue;
      const partials = partialsOf(step, leaves, {
        tenant,
        stage,
        failures,
        lastSeen: lastSeen.get(tenant) ?? new Map(),
      });
      const isActive = isPerTenant && stage.hasBegun(timeMs) && stage.isActive(timeMs);
      if (partials.size > 0 || isActive) tenants.set(tenant, partials);
    }
    return tenants;
  }

  close(): void {
    this.#memory?.release(this.#state);
  }
}
