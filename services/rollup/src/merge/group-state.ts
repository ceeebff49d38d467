import type { Label } from '@tandem/prometheus/series';

import type { PartialsByLeaf } from '../engine/aggregate/aggregator.ts';
import { labelsKey } from '../engine/labels/grouping.ts';
import { evaluateRules, type RuleOutcome, updateHistory } from '../engine/merge/merge-stage.ts';
import { type CompleteEvaluation, PendingEvaluations } from '../engine/merge/pending-evaluations.ts';
import { RecordedHistory } from '../engine/merge/recorded-history.ts';
import type { PlannedGroup } from '../engine/plan/plan-groups.ts';
import type { Element, LastRecorded } from '../engine/value.ts';
import type { RollupSettings } from '../settings.ts';

interface GroupStateOptions {
  readonly planned: PlannedGroup;
  /** The number of source partitions. */
  readonly sources: number;
  readonly limits: RollupSettings['pending'];
  /** Whether this is the home partition, which handles results without labels. */
  readonly isHome: boolean;
  readonly last: LastEvaluation;
  /** Whether the group's series are only for `/federate`. */
  readonly isFederatedOnly: boolean;
  /** Whether `rollups` already has an evaluation of this group. */
  readonly hasBegun: boolean;
}

/**
 * The last evaluation in `rollups` (Unix ms), or −∞. All versions of a group share it, so no time is recorded twice.
 */
export interface LastEvaluation {
  timeMs: number;
}

/** An exclusive time range in Unix ms. */
export interface MissingHistory {
  readonly afterMs: number;
  readonly beforeMs: number;
}

/** A group's results for one tenant. */
export interface TenantOutcome {
  readonly tenant: string;
  readonly outcomes: readonly RuleOutcome[];
  readonly elements: readonly Element[];
  /** Series that the previous evaluation recorded but this one did not. */
  readonly ended: readonly (readonly Label[])[];
}

/** The pending evaluations and previous output of one rule group in one merge partition. */
export class GroupState {
  readonly planned: PlannedGroup;
  readonly pending: PendingEvaluations;
  readonly isFederatedOnly: boolean;
  readonly #isHome: boolean;
  readonly #series = new RecordedSeries();
  /** Each tenant's earlier output, if rules read it. */
  readonly #history = new Map<string, RecordedHistory>();
  readonly #last: LastEvaluation;
  #hasBegun: boolean;
  #hasEvaluated = false;

  constructor({ planned, sources, limits, isHome, last, isFederatedOnly, hasBegun }: GroupStateOptions) {
    this.planned = planned;
    this.isFederatedOnly = isFederatedOnly;
    this.pending = new PendingEvaluations(sources, limits, { recordedMs: last.timeMs, historyMs: planned.historyMs });
    this.#isHome = isHome;
    this.#last = last;
    this.#hasBegun = hasBegun;
  }

  /** Restores a cumulative group's last output, by tenant. */
  restoreTotals(recorded: ReadonlyMap<string, SeriesByKey>): void {
    this.#series.restore(recorded, this.planned.rules.length);
  }

  /** The last recorded evaluation (Unix ms), or `undefined` if this version of the group has none. */
  get recordedMs(): number | undefined {
    return this.#hasBegun ? this.#last.timeMs : undefined;
  }

  /** Returns the history that the first evaluation needs from `rollups`, unless replayed partials cover it. */
  missingHistory(firstMs: number): MissingHistory | undefined {
    const { historyMs, group } = this.planned;
    if (this.#hasEvaluated || historyMs === 0) return undefined;
    const afterMs = Math.max(firstMs, this.#last.timeMs) - historyMs;
    return firstMs - group.intervalMs > afterMs ? { afterMs, beforeMs: firstMs } : undefined;
  }

  historyOf(tenant: string): RecordedHistory {
    const history = this.#history.get(tenant) ?? new RecordedHistory(this.planned.windows);
    this.#history.set(tenant, history);
    return history;
  }

  /** Returns the output to record for each tenant. A replayed evaluation only rebuilds state. */
  evaluate({ timeMs, tenants }: CompleteEvaluation): readonly TenantOutcome[] {
    this.#hasEvaluated = true;
    const allTenants = new Set([...tenants.keys(), ...this.#series.tenants, ...this.#history.keys()]);
    const results = [...allTenants].flatMap((tenant) => this.#evaluateFor(tenant, timeMs, tenants.get(tenant)) ?? []);
    if (timeMs <= this.#last.timeMs) return [];
    this.#last.timeMs = timeMs;
    this.#hasBegun = true;
    return results;
  }

  /** Retires the group and returns each tenant's last series. */
  retire(): readonly Pick<TenantOutcome, 'tenant' | 'ended'>[] {
    return this.#series.tenants.map((tenant) => ({ tenant, ended: this.#series.replace(tenant, 0, []) }));
  }

  /** @param partials `undefined` for an inactive tenant, whose series all go stale, including constants */
  #evaluateFor(tenant: string, timeMs: number, partials: PartialsByLeaf | undefined): TenantOutcome | undefined {
    const { planned } = this;
    const history = planned.windows.length === 0 ? undefined : this.historyOf(tenant);
    const isNow = timeMs <= this.#last.timeMs;
    const lastOf = (rule: number): LastRecorded => ({ series: this.#series.of(tenant, rule), isNow });
    const context = { timeMs, isHome: this.#isHome && partials !== undefined, history, lastOf };
    const isPast = timeMs < this.#last.timeMs;
    if (isPast || partials === undefined) {
      updateHistory(planned, partials ?? new Map(), context);
      if (history?.isEmpty === true) this.#history.delete(tenant);
    }
    if (isPast) return undefined;
    const outcomes = partials === undefined ? [] : evaluateRules(planned, partials, context);
    const elements = outcomes.flatMap((outcome) => (outcome.ok ? outcome.elements : []));
    return { tenant, outcomes, elements, ended: this.#series.replace(tenant, planned.rules.length, outcomes) };
  }
}

/** Series with their last values, by label key. */
export type SeriesByKey = ReadonlyMap<string, Element>;

const NONE: SeriesByKey = new Map();

/**
 * Tracks the series that each rule last recorded for each tenant, to detect when they go stale. A failed rule keeps
 * its previous series, as in Prometheus.
 */
export class RecordedSeries {
  readonly #byTenant = new Map<string, readonly SeriesByKey[]>();

  /** Tenants with series. */
  get tenants(): readonly string[] {
    return [...this.#byTenant.keys()];
  }

  /** Returns a rule's previous output for a tenant. */
  of(tenant: string, rule: number): SeriesByKey {
    return this.#byTenant.get(tenant)?.[rule] ?? NONE;
  }

  /**
   * Restores the last evaluation from the log. It does not say which rule recorded a series, so every rule gets all.
   */
  restore(recorded: ReadonlyMap<string, SeriesByKey>, rules: number): void {
    for (const [tenant, series] of recorded)
      this.#byTenant.set(
        tenant,
        Array.from({ length: rules }, () => series),
      );
  }

  /**
   * Stores the new outcomes. An empty list means that the tenant is inactive.
   *
   * @returns the series that no rule records any more
   */
  replace(tenant: string, rules: number, outcomes: readonly RuleOutcome[]): readonly (readonly Label[])[] {
    const previous = this.#byTenant.get(tenant) ?? [];
    const current = Array.from({ length: rules }, (_, index): SeriesByKey => {
      const outcome = outcomes[index];
      if (outcome === undefined) return NONE;
      if (!outcome.ok) return previous[index] ?? NONE;
      return new Map(outcome.elements.map((element) => [labelsKey(element.labels), element]));
    });
    if (current.every(({ size }) => size === 0)) this.#byTenant.delete(tenant);
    else this.#byTenant.set(tenant, current);
    const ended = previous.flatMap((series) => [...series].filter(([key]) => !current.some((rule) => rule.has(key))));
    return [...new Map(ended).values()].map(({ labels }) => labels);
  }
}
