import { groupBy } from '@tandem/runtime/maps';
import {
  grownLabel,
  type MemoryAccount,
  type MemoryBudget,
  type OverBudget,
  type OverBudgetReport,
} from '@tandem/runtime/memory';

import type { RuleFailures } from '../evaluate/rule-failures.ts';
import type { LeafHolding } from '../evaluate/source-stage.ts';
import type { TenantWindows } from '../evaluate/tenant-windows.ts';
import { ruleNameOf } from '../plan/rule.ts';

/** The budget is checked whenever the windows have grown by this share of it. */
const CHECK_SHARE = 1 / 256;

/** The windows of a source or of a history, with the rules that read them. */
interface BudgetedWindows {
  readonly windows: TenantWindows;
  readonly failures: RuleFailures;
}

type TenantHolding = LeafHolding & { readonly tenant: string };

export class NoRoomError extends Error {
  constructor() {
    super('cannot read the past of new rules: its series do not fit into the memory budget');
  }
}

/** Keeps the windows of all partitions in a thread within the process' memory budget. */
export class RulesMemory {
  readonly #budget: MemoryBudget;
  readonly #account: MemoryAccount;
  readonly #report: Pick<OverBudgetReport, 'show'>;
  readonly #releases = new Map<BudgetedWindows, () => void>();
  #shown = new Map<string, () => void>();
  #grownBytes = 0;

  constructor(budget: MemoryBudget, report: Pick<OverBudgetReport, 'show'>) {
    this.#budget = budget;
    this.#account = budget.open();
    this.#report = report;
  }

  /** Puts windows under the budget, until the signal aborts or they are released. */
  watch(owner: BudgetedWindows, signal: AbortSignal): void {
    if (signal.aborted) return;
    const release = (): void => {
      signal.removeEventListener('abort', release);
      this.#releases.delete(owner);
    };
    signal.addEventListener('abort', release);
    this.#releases.set(owner, release);
    owner.windows.onGrowth = (bytes) => {
      this.#grownBytes += bytes;
      if (this.#grownBytes > this.#budget.limitBytes * CHECK_SHARE) this.#makeRoom();
    };
  }

  release(owner: BudgetedWindows): void {
    this.#releases.get(owner)?.();
  }

  /**
   * Confines the windows of a passing job to what the budget has left, so that no running rule gives way to them. Adding
   * series beyond that throws a {@link NoRoomError}.
   */
  confine(windows: TenantWindows): void {
    const budget = this.#budget;
    let grownBytes = 0;
    windows.onGrowth = (bytes) => {
      grownBytes += bytes;
      if (grownBytes <= budget.limitBytes * CHECK_SHARE) return;
      const ownBytes = [...windows.stages.values()].reduce((sum, stage) => sum + stage.bytes(budget.offHeapWeight), 0);
      if (budget.usedBytes + ownBytes > budget.limitBytes) throw new NoRoomError();
      grownBytes = 0;
    };
  }

  /** Call this regularly. Samples and other threads take memory too, and the report follows from here. */
  check(): void {
    this.#makeRoom();
    const before = this.#shown;
    const failing = [...this.#releases.keys()].flatMap(failingRules);
    const byKey = new Map(failing.map((rule) => [JSON.stringify(rule), rule]));
    this.#shown = new Map(Array.from(byKey, ([key, rule]) => [key, before.get(key) ?? this.#report.show(rule)]));
    for (const [key, hide] of before) if (!byKey.has(key)) hide();
  }

  close(): void {
    for (const hide of this.#shown.values()) hide();
    this.#account.close();
  }

  /**
   * The largest consumer is a metric of a cluster, however many leaves and partitions divide it. Its leaves give way one
   * by one, so a plain sum goes on where only the rule that keeps the label is too large.
   */
  #makeRoom(): void {
    this.#grownBytes = 0;
    const { offHeapWeight } = this.#budget;
    const stages = [...this.#releases.keys()].flatMap(({ windows }) => [...windows.stages]);
    for (;;) {
      const bytes = stages.reduce((sum, [, stage]) => sum + stage.bytes(offHeapWeight), 0);
      // The search for the largest visits every leaf of every cluster, so the whole stands for it while there is room.
      this.#account.hold(bytes, bytes);
      if (!this.#account.mustGiveWay()) return;
      const all = stages.flatMap(([tenant, stage]) => stage.holdings(offHeapWeight).map((own) => ({ ...own, tenant })));
      const ofMetric = largest(all, ({ tenant, cluster, leaf }) =>
        JSON.stringify([tenant, cluster, leaf.program.metric]),
      );
      this.#account.hold(bytes, bytesOf(ofMetric));
      if (!this.#account.mustGiveWay()) return;
      const ofLeaf = largest(ofMetric, ({ leaf }) => leaf.id);
      const label = grownLabel(ofLeaf.flatMap(({ examples }) => examples));
      for (const holding of ofLeaf) holding.giveWay(label);
    }
  }
}

/** Returns the holdings with the same key that together have the most memory. */
function largest(all: readonly TenantHolding[], keyOf: (holding: TenantHolding) => string): readonly TenantHolding[] {
  const groups = Array.from(groupBy(all, keyOf).values(), (holdings) => ({ holdings, bytes: bytesOf(holdings) }));
  return groups.reduce((most, each) => (each.bytes > most.bytes ? each : most), { holdings: [], bytes: 0 }).holdings;
}

function bytesOf(holdings: readonly LeafHolding[]): number {
  return holdings.reduce((sum, { bytes }) => sum + bytes, 0);
}

function failingRules({ windows, failures }: BudgetedWindows): readonly OverBudget[] {
  const failing: OverBudget[] = [];
  for (const [tenant, { shortages }] of windows.stages) {
    for (const { group, rules } of shortages.isEmpty ? [] : failures.groups) {
      for (const planned of rules) {
        // The output of a stream aggregation has no fixed name.
        const name = planned.rule.record === '' ? group.name : ruleNameOf(planned.rule);
        for (const { cluster, label } of failures.causesOf(planned, shortages, shortages.provenMs))
          failing.push({ kind: 'rule', name, tenant, cluster, label });
      }
    }
  }
  return failing;
}
