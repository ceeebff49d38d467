import type { Label } from '@tandem/prometheus/series';

import type { AlertsEvaluation, AlertsOutcome } from '../alerting/evaluation/alerts-evaluation.ts';
import { GroupAlerts } from '../alerting/evaluation/group-alerts.ts';
import type { PartialsByLeaf } from '../engine/aggregate/aggregator.ts';
import { seriesKey } from '../engine/grouping.ts';
import { isEvaluation, type PlannedGroup, type PlannedRule } from '../engine/plan/planned-group.ts';
import { isRecordedAs } from '../engine/plan/rule.ts';
import { evaluateRules, type RuleOutcome, type TickOutcome } from '../engine/results/merge-stage.ts';
import { type CompleteEvaluation, PendingEvaluations } from '../engine/results/pending-evaluations.ts';
import type { RecordedHistory } from '../engine/results/recorded-history.ts';
import { SeriesSet } from '../engine/series-set.ts';
import type { Element, LastRecorded } from '../engine/value.ts';
import type { Recorded } from '../records/rollups.ts';
import type { RollupSettings } from '../settings.ts';
import type { RecordedOutput } from './last-recorded.ts';
import { TwinSeries } from './twin-series.ts';

interface GroupStateOptions {
  readonly planned: PlannedGroup;
  /** The number of source partitions. */
  readonly sources: number;
  readonly limits: RollupSettings['pending'];
  /** Whether this partition is the group's home. */
  readonly isHome: boolean;
  readonly last: LastEvaluation;
  /** Whether the group's series are only for `/federate`. */
  readonly isFederatedOnly: boolean;
  /** Whether `rollups` already has an evaluation of this group. */
  readonly hasBegun: boolean;
  /** The alerts that all versions of the group share. By default it begins without any. */
  readonly alerts?: GroupAlerts;
}

/**
 * The last evaluation in `rollups` (Unix ms), or −∞. All versions of a group share it, so no time is recorded twice.
 */
export interface LastEvaluation {
  timeMs: number;
}

/** A group's results for one tenant. */
export interface TenantOutcome extends TickOutcome {
  readonly tenant: string;
  readonly elements: readonly Element[];
  /** Series that the previous evaluation recorded but this one did not. */
  readonly ended: readonly (readonly Label[])[];
  /** It is set where the group's alerting rules were evaluated. */
  readonly alerts?: AlertsOutcome | undefined;
}

/** The pending evaluations and previous output of one rule group in one merge partition. */
export class GroupState {
  readonly planned: PlannedGroup;
  readonly pending: PendingEvaluations;
  readonly twins = new TwinSeries();
  readonly isFederatedOnly: boolean;
  readonly isHome: boolean;
  readonly #series: RecordedSeries;
  readonly #last: LastEvaluation;
  readonly #alerts: GroupAlerts;
  #hasBegun: boolean;
  /** What earlier versions have recorded, until this one has passed it. */
  #earlier: RecordedOutput | undefined;

  constructor({ planned, sources, limits, isHome, last, isFederatedOnly, hasBegun, alerts }: GroupStateOptions) {
    this.#alerts = alerts ?? new GroupAlerts();
    this.planned = planned;
    this.#series = new RecordedSeries(planned.isCumulative);
    this.isFederatedOnly = isFederatedOnly;
    this.pending = new PendingEvaluations(sources, limits, last.timeMs);
    this.isHome = isHome;
    this.#last = last;
    this.#hasBegun = hasBegun;
  }

  /** Restores the last output, by tenant. */
  restore(recorded: ReadonlyMap<string, readonly Element[]>): void {
    this.#series.restore(recorded, this.planned.rules);
  }

  /** Continues the series of the rules at home from the output of earlier versions, just before the first tick. */
  inherit(earlier: RecordedOutput, timeMs: number): void {
    this.#earlier = earlier;
    const own = Array.from(
      earlier.before(timeMs),
      ([tenant, series]) => [tenant, series.filter(({ labels }) => this.inherits(labels))] as const,
    );
    this.restore(new Map(own));
  }

  /** Whether the group's home takes over a series from earlier versions, and ends it if need be. */
  inherits(labels: readonly Label[]): boolean {
    return this.planned.rules.some(({ rule, isAtHome }) => isAtHome === true && isRecordedAs(rule, labels));
  }

  /** Leaves out the samples that an earlier version has recorded already. */
  withoutRepeats(recorded: Recorded): Recorded {
    const { tenant, timeMs, elements, ended } = recorded;
    if (this.#earlier !== undefined && timeMs > this.#earlier.newestMs) this.#earlier = undefined;
    const keys = this.#earlier?.keysAt(timeMs, tenant);
    if (keys === undefined) return recorded;
    const isNew = (labels: readonly Label[]): boolean => !keys.has(seriesKey(labels));
    return { tenant, timeMs, elements: elements.filter(({ labels }) => isNew(labels)), ended: ended.filter(isNew) };
  }

  /** The last recorded evaluation (Unix ms), or `undefined` if this version of the group has none. */
  get recordedMs(): number | undefined {
    return this.#hasBegun ? this.#last.timeMs : undefined;
  }

  /** Whether a tick has yet to be recorded by any version of the group. */
  isNew(timeMs: number): boolean {
    return timeMs > this.#last.timeMs;
  }

  /** Returns the output to record for each tenant. A replayed evaluation only shows which series existed. */
  evaluate({ timeMs, tenants }: CompleteEvaluation, history?: RecordedHistory): readonly TenantOutcome[] {
    const isNew = this.isNew(timeMs);
    // The history has moved on since, so the last output of its readers is read back instead.
    if (!isNew && (timeMs < this.#last.timeMs || this.planned.historyLeaves.length > 0)) return [];
    const inHistory = this.planned.historyLeaves.length > 0 ? (history?.windows.stages.keys() ?? []) : [];
    const allTenants = new Set([...tenants.keys(), ...this.#series.tenants, ...inHistory]);
    // A new home may repeat a tick that the alerts have had.
    const alerts =
      isNew && timeMs > this.#alerts.timeMs
        ? this.#alerts.begin(this.planned, timeMs, this.isHome, allTenants)
        : undefined;
    const results = [...new Set([...allTenants, ...(alerts?.keys() ?? [])])].map((tenant) =>
      this.#evaluateFor(tenant, timeMs, tenants.get(tenant), isNew ? history : undefined, alerts?.get(tenant)),
    );
    if (!isNew) return [];
    this.#last.timeMs = timeMs;
    this.#hasBegun = true;
    return results.filter(
      ({ tenant, outcomes, steps, elements, ended }) =>
        tenants.has(tenant) ||
        alerts?.get(tenant)?.isNeeded === true ||
        steps.length + elements.length + ended.length > 0 ||
        outcomes.some(({ ok }) => !ok),
    );
  }

  /** Retires the group and returns each tenant's last series. */
  retire(): readonly Pick<TenantOutcome, 'tenant' | 'ended'>[] {
    return this.#series.tenants.map((tenant) => ({ tenant, ended: this.#series.replace(tenant, 0, []) }));
  }

  /** @param partials `undefined` for an inactive tenant, whose constants go stale too */
  #evaluateFor(
    tenant: string,
    timeMs: number,
    partials: PartialsByLeaf | undefined,
    history: RecordedHistory | undefined,
    evaluation: AlertsEvaluation | undefined,
  ): TenantOutcome {
    const { planned } = this;
    const isNow = !this.isNew(timeMs);
    const lastOf = (rule: number): LastRecorded => ({ series: this.#series.of(tenant, rule), isNow });
    const context = { tenant, timeMs, isHome: this.isHome, history: history?.of(tenant), lastOf, alerts: evaluation };
    const isInactive = partials === undefined;
    const { outcomes, steps } = evaluateRules(planned, partials ?? new Map(), { ...context, isInactive });
    const elements = NONE.concat(...outcomes.map((outcome) => (outcome.ok ? outcome.elements : NONE)));
    const ended = isEvaluation(planned, timeMs) ? this.#series.replace(tenant, planned.rules.length, outcomes) : [];
    const alerts = evaluation?.finish();
    return { tenant, outcomes, steps, elements, ended: [...ended, ...(alerts?.ended ?? [])], alerts };
  }
}

const NONE: readonly Element[] = [];

/**
 * Tracks the series that each rule last recorded for each tenant, to detect when they go stale. A failed rule keeps
 * its previous series, as in Prometheus.
 */
export class RecordedSeries {
  readonly #byTenant = new Map<string, readonly (readonly Element[])[]>();

  readonly #needsValues: boolean;

  /** @param needsValues whether rules read their previous values. Otherwise those may be older. */
  constructor(needsValues = false) {
    this.#needsValues = needsValues;
  }

  /** Tenants with series. */
  get tenants(): readonly string[] {
    return [...this.#byTenant.keys()];
  }

  /** Returns a rule's previous output for a tenant. */
  of(tenant: string, rule: number): readonly Element[] {
    return this.#byTenant.get(tenant)?.[rule] ?? NONE;
  }

  /** Restores the last evaluation from the log. Each rule gets all series that it may have recorded. */
  restore(recorded: ReadonlyMap<string, readonly Element[]>, rules: readonly PlannedRule[]): void {
    for (const [tenant, series] of recorded) {
      const byRule = rules.map(({ rule }) => series.filter(({ labels }) => isRecordedAs(rule, labels)));
      this.#byTenant.set(tenant, byRule);
    }
  }

  /**
   * Stores the new outcomes. An empty list ends all series.
   *
   * @returns the series that no rule records any more
   */
  replace(tenant: string, rules: number, outcomes: readonly RuleOutcome[]): readonly (readonly Label[])[] {
    const previous = this.#byTenant.get(tenant) ?? [];
    const current = Array.from({ length: rules }, (_, index): readonly Element[] => {
      const outcome = outcomes[index];
      const before = previous[index] ?? NONE;
      if (outcome === undefined || (outcome.ok && outcome.ended !== undefined)) return NONE;
      if (!outcome.ok) return before;
      if (outcome.kept !== undefined) return [...outcome.elements, ...outcome.kept];
      // New elements that are dropped at once cost the garbage collector far less than those that are kept.
      return !this.#needsValues && areSameSeries(before, outcome.elements) ? before : outcome.elements;
    });
    if (current.every(({ length }) => length === 0)) this.#byTenant.delete(tenant);
    else this.#byTenant.set(tenant, current);
    const replaced = previous.filter((series, index) => series !== current[index] && series.length > 0);
    if (replaced.length === 0) return [];
    const known = new SeriesSet(NONE.concat(...current));
    const ended: (readonly Label[])[] = [];
    for (const { labels } of NONE.concat(...replaced)) {
      if (known.has(labels)) continue;
      known.add(labels);
      ended.push(labels);
    }
    return ended;
  }
}

/** Whether two lists have the same series in the same order. */
function areSameSeries(a: readonly Element[], b: readonly Element[]): boolean {
  return a.length === b.length && a.every(({ labels }, index) => areSameLabels(labels, b[index]?.labels ?? []));
}

function areSameLabels(a: readonly Label[], b: readonly Label[]): boolean {
  if (a.length !== b.length) return false;
  for (let at = 0; at < a.length; at++) {
    if (a[at] !== b[at] && (a[at]?.value !== b[at]?.value || a[at]?.name !== b[at]?.name)) return false;
  }
  return true;
}
