import {
  grownLabel,
  type MemoryAccount,
  type MemoryBudget,
  type OverBudget,
  type OverBudgetReport,
} from '@tandem/runtime/memory';

import type { RuleFailures } from '../evaluate/rule-failures.ts';
import type { Shortages } from '../evaluate/shortages.ts';
import type { LeafHolding, SourceStage } from '../evaluate/source-stage.ts';
import type { TenantWindows } from '../evaluate/tenant-windows.ts';
import type { Leaf } from '../plan/program.ts';
import { ruleNameOf } from '../plan/rule.ts';
import type { BudgetedWindows } from '../source/source-windows.ts';
import { AlertsMemory } from './alerts-memory.ts';
import { FillRoom, NoRoomError } from './fill-room.ts';
import { Growth } from './growth.ts';
import type { MergeMemory, TenantHolding } from './merge-memory.ts';

/** The budget is checked whenever the windows have grown by this share of it. */
const CHECK_SHARE = 1 / 256;
/** Alerts, last results and lanes cannot give way. They count for this share at most, so that small rules always run. */
const PINNED_SHARE = 0.75;

export { type FillRoom, NoRoomError };

/** Keeps the windows, partials and alerts of all partitions in a thread within the process' memory budget. */
export class RulesMemory {
  readonly alerts: AlertsMemory;
  readonly merges = new Set<MergeMemory>();
  readonly #budget: MemoryBudget;
  readonly #account: MemoryAccount;
  readonly #report: Pick<OverBudgetReport, 'show'>;
  readonly #releases = new Map<BudgetedWindows, () => void>();
  readonly #growth = new Growth();
  #shown = new Map<string, () => void>();
  #grownBytes = 0;
  /** What the merge partitions held at the last count, beyond what the sources here count for their results. */
  #merged = { waitingBytes: 0, lastResultBytes: 0 };
  /** The largest consumer at this check, once an alert has asked for it. */
  #largestBytes: number | undefined;

  constructor(budget: MemoryBudget, report: Pick<OverBudgetReport, 'show'>) {
    this.#budget = budget;
    this.#account = budget.open();
    this.#report = report;
    this.alerts = new AlertsMemory({
      limitBytes: () => budget.limitBytes * PINNED_SHARE,
      allows: (bytes, growthBytes) => budget.hasRoomFor(growthBytes) || !this.#isLargest(bytes),
    });
  }

  /** The budget before any halving. Stored alerts are read back up to this, so that a halving ends none. */
  get fullBytes(): number {
    return this.#budget.fullBytes;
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
    owner.windows.onGrowth = (bytes) => this.grow(bytes);
  }

  /** Learns of new series or partials. Any leaf may give way during this call. */
  grow(bytes: number): void {
    this.#grownBytes += bytes;
    if (this.#grownBytes > this.#budget.limitBytes * CHECK_SHARE) this.#makeRoom();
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

  /** Returns the room for the series of a hole, which these leaves will read. */
  roomForFill(leaves: readonly Leaf[]): FillRoom {
    return new FillRoom(leaves, this.#budget, () => Array.from(this.#releases.keys(), ({ windows }) => windows));
  }

  /** Call this regularly. Samples and other threads take memory too, and the report follows from here. */
  check(): void {
    const alerts = [...this.merges].flatMap((merge) => [...merge.alerts.values()]);
    this.alerts.recount(alerts);
    this.#largestBytes = undefined;
    this.#makeRoom();
    const before = this.#shown;
    const failing = this.#failingRules();
    for (const { name, tenant, cluster, label } of alerts.flatMap(({ refused }) => refused))
      failing.push({ kind: 'rule', name, tenant, cluster, label });
    const byKey = new Map(failing.map((rule) => [JSON.stringify(rule), rule]));
    this.#shown = new Map(Array.from(byKey, ([key, rule]) => [key, before.get(key) ?? this.#report.show(rule)]));
    for (const [key, hide] of before) if (!byKey.has(key)) hide();
  }

  close(): void {
    for (const hide of this.#shown.values()) hide();
    this.#account.close();
  }

  #failingRules(): OverBudget[] {
    const ofWindows = [...this.#releases.keys()].flatMap(({ windows, failures }) =>
      [...windows.stages].flatMap(([tenant, { shortages }]) => failingRules(tenant, shortages, failures)),
    );
    const ofPartials = [...this.merges].flatMap((merge) =>
      [...merge.shortages].flatMap(([tenant, shortages]) => failingRules(tenant, shortages, merge.failures)),
    );
    return [...ofWindows, ...ofPartials];
  }

  get #stages(): readonly (readonly [tenant: string, stage: SourceStage])[] {
    return [...this.#releases.keys()].flatMap(({ windows }) => [...windows.stages]);
  }

  /** A consumer's leaves give way one by one, so a plain sum goes on where only the rule that keeps the label is too large. */
  #makeRoom(): void {
    this.#grownBytes = 0;
    for (;;) {
      this.#countMerged();
      const bytes = this.#bytes();
      // The search for the largest visits every leaf of every cluster, so the whole stands for it while there is room.
      this.#account.hold(bytes, bytes);
      if (this.#budget.usedBytes <= this.#budget.limitBytes) this.#growth.look(this.#nowMs, () => this.#windows());
      if (!this.#account.mustGiveWay()) return;
      const { ofMetric, blamedBytes } = this.#nextToGiveWay();
      this.#account.hold(bytes, blamedBytes);
      if (!this.#account.mustGiveWay()) return;
      const ofLeaf = largest(ofMetric, ({ leaf }) => leaf.id);
      const label = grownLabel(ofLeaf.flatMap(({ examples }) => examples));
      for (const holding of ofLeaf) holding.giveWay(label);
    }
  }

  #bytes(): number {
    const { offHeapWeight, limitBytes } = this.#budget;
    const { waitingBytes, lastResultBytes } = this.#merged;
    const laneBytes = [...this.merges].reduce((sum, merge) => sum + merge.laneBytes, 0);
    const pinnedBytes = Math.min(this.alerts.bytes + lastResultBytes + laneBytes, limitBytes * PINNED_SHARE);
    return this.#stages.reduce((sum, [, stage]) => sum + stage.bytes(offHeapWeight), waitingBytes + pinnedBytes);
  }

  /** Sources count one tick of their results in advance. More comes from other instances, or piles up behind a slow source. */
  #countMerged(): void {
    const waitingBytes = [...this.merges].reduce((sum, merge) => sum + merge.waitingBytes, 0);
    const lastResultBytes = [...this.merges].reduce((sum, merge) => sum + merge.lastResultBytes, 0);
    // Asking the sources visits every leaf, which a small amount is not worth.
    const isSmall = waitingBytes + lastResultBytes <= this.#budget.limitBytes * CHECK_SHARE;
    const countedBytes = isSmall ? Infinity : this.#stages.reduce((sum, [, stage]) => sum + stage.resultBytes, 0);
    this.#merged = {
      lastResultBytes: Math.max(0, lastResultBytes - countedBytes),
      waitingBytes: Math.max(0, waitingBytes - Math.max(0, countedBytes - lastResultBytes)),
    };
  }

  /** The log's time, Unix ms. */
  get #nowMs(): number {
    return this.#stages.reduce((nowMs, [, { shortages }]) => Math.max(nowMs, shortages.nowMs), -Infinity);
  }

  #windows(): readonly TenantHolding[] {
    const { offHeapWeight } = this.#budget;
    return this.#stages.flatMap(([tenant, stage]) => stage.holdings(offHeapWeight).map((own) => ({ ...own, tenant })));
  }

  /**
   * Returns the consumer that has grown most, or the largest if none has grown. Other holders of the process compare
   * their own largest with `blamedBytes`, so steady rules go last.
   */
  #nextToGiveWay(): { readonly ofMetric: readonly TenantHolding[]; readonly blamedBytes: number } {
    const windows = this.#windows();
    const ofLargest = this.#largestConsumer(windows);
    const [first] = ofLargest;
    // Waiting partials are the largest only once they have piled up.
    if (first === undefined || !windows.includes(first))
      return { ofMetric: ofLargest, blamedBytes: bytesOf(ofLargest) };
    const ofGrown = largest(this.#growth.of(windows), consumerOf);
    const grownBytes = bytesOf(ofGrown);
    if (grownBytes > this.#budget.limitBytes * CHECK_SHARE) return { ofMetric: ofGrown, blamedBytes: grownBytes };
    return { ofMetric: ofLargest, blamedBytes: 1 };
  }

  #largestConsumer(windows: readonly TenantHolding[]): readonly TenantHolding[] {
    const ofWindows = largest(windows, consumerOf);
    if (this.#merged.waitingBytes <= bytesOf(ofWindows)) return ofWindows;
    const partials = [...this.merges].flatMap((merge) => merge.holdings());
    const ofPartials = largest(partials, consumerOf);
    return bytesOf(ofPartials) > bytesOf(ofWindows) ? ofPartials : ofWindows;
  }

  #isLargest(bytes: number): boolean {
    this.#largestBytes ??= bytesOf(this.#largestConsumer(this.#windows()));
    const heldBytes = this.#bytes();
    this.#account.hold(heldBytes, this.#largestBytes);
    return heldBytes + bytes > this.#budget.keptBytes && this.#budget.isLargest(bytes);
  }
}

/** A consumer is the windows or the waiting partials of a metric in a cluster, however many leaves and partitions divide them. */
function consumerOf({ tenant, cluster, leaf }: TenantHolding): string {
  return JSON.stringify([tenant, cluster, leaf.program.metric]);
}

/** Returns the holdings with the same key that together have the most memory. */
function largest(all: readonly TenantHolding[], keyOf: (holding: TenantHolding) => string): readonly TenantHolding[] {
  const groups = Array.from(Map.groupBy(all, keyOf).values(), (holdings) => ({ holdings, bytes: bytesOf(holdings) }));
  return groups.reduce((most, each) => (each.bytes > most.bytes ? each : most), { holdings: [], bytes: 0 }).holdings;
}

function bytesOf(holdings: readonly LeafHolding[]): number {
  return holdings.reduce((sum, { bytes }) => sum + bytes, 0);
}

function failingRules(tenant: string, shortages: Shortages, failures: RuleFailures): readonly OverBudget[] {
  const failing: OverBudget[] = [];
  for (const { group, rules } of shortages.isEmpty ? [] : failures.groups) {
    for (const planned of rules) {
      // The output of a stream aggregation has no fixed name.
      const name = planned.rule.record === '' ? group.name : ruleNameOf(planned.rule);
      for (const { cluster, label } of failures.causesOf(planned, shortages, shortages.provenMs))
        failing.push({ kind: 'rule', name, tenant, cluster, label });
    }
  }
  return failing;
}
