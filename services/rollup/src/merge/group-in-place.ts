import { type CompleteEvaluation, PendingEvaluations } from '../engine/merge/pending-evaluations.ts';
import { type Element, type LastRecorded } from '../engine/value.ts';
import { evaluateRules, noteRecorded, type PartsByLeaf, type RuleOutcome } from '../engine/merge/merge-stage.ts';
import { type PlannedGroup } from '../engine/plan/plan-groups.ts';
import { RecordedPast } from '../engine/merge/recorded-past.ts';
import { type Label } from '@tandem/prometheus/series';

import { type RollupSettings } from '../settings.ts';
import { RecordedSeries, type SeriesByKey } from './recorded-series.ts';

export interface GroupInPlaceOptions {
  readonly planned: PlannedGroup;
  /** The number of source partitions. */
  readonly sources: number;
  readonly patience: RollupSettings['pending'];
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
export interface MissingPast {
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
export class GroupInPlace {
  readonly planned: PlannedGroup;
  readonly pending: PendingEvaluations;
  readonly isFederatedOnly: boolean;
  readonly #isHome: boolean;
  readonly #series = new RecordedSeries();
  /** Each tenant's earlier output, if rules read it. */
  readonly #past = new Map<string, RecordedPast>();
  readonly #last: LastEvaluation;
  #hasBegun: boolean;
  #hasEvaluated = false;

  constructor({ planned, sources, patience, isHome, last, isFederatedOnly, hasBegun }: GroupInPlaceOptions) {
    this.planned = planned;
    this.isFederatedOnly = isFederatedOnly;
    this.pending = new PendingEvaluations(sources, patience, { recordedMs: last.timeMs, pastMs: planned.pastMs });
    this.#isHome = isHome;
    this.#last = last;
    this.#hasBegun = hasBegun;
  }

  /** Restores a cumulative group's last output, by tenant. */
  goOnFrom(recorded: ReadonlyMap<string, SeriesByKey>): void {
    this.#series.begin(recorded, this.planned.rules.length);
  }

  /** The last recorded evaluation (Unix ms), or `undefined` if this version of the group has none. */
  get recordedMs(): number | undefined {
    return this.#hasBegun ? this.#last.timeMs : undefined;
  }

  /** Returns the history that the first evaluation needs from `rollups`, unless replayed partials cover it. */
  missingPast(firstMs: number): MissingPast | undefined {
    const { pastMs, group } = this.planned;
    if (this.#hasEvaluated || pastMs === 0) return undefined;
    const afterMs = Math.max(firstMs, this.#last.timeMs) - pastMs;
    return firstMs - group.intervalMs > afterMs ? { afterMs, beforeMs: firstMs } : undefined;
  }

  pastOf(tenant: string): RecordedPast {
    const past = this.#past.get(tenant) ?? new RecordedPast(this.planned.windows);
    this.#past.set(tenant, past);
    return past;
  }

  /** Returns the output to record for each tenant. A replayed evaluation only rebuilds state. */
  evaluate({ timeMs, tenants }: CompleteEvaluation): readonly TenantOutcome[] {
    this.#hasEvaluated = true;
    const named = new Set([...tenants.keys(), ...this.#series.tenants, ...this.#past.keys()]);
    const all = [...named].flatMap((tenant) => this.#evaluateFor(tenant, timeMs, tenants.get(tenant)) ?? []);
    if (timeMs <= this.#last.timeMs) return [];
    this.#last.timeMs = timeMs;
    this.#hasBegun = true;
    return all;
  }

  /** Retires the group and returns each tenant's last series. */
  end(): readonly Pick<TenantOutcome, 'tenant' | 'ended'>[] {
    return this.#series.tenants.map((tenant) => ({ tenant, ended: this.#series.replace(tenant, 0, []) }));
  }

  /** @param parts `undefined` for an inactive tenant, whose series all go stale, including constants */
  #evaluateFor(tenant: string, timeMs: number, parts: PartsByLeaf | undefined): TenantOutcome | undefined {
    const { planned } = this;
    const past = planned.windows.length === 0 ? undefined : this.pastOf(tenant);
    const isNow = timeMs <= this.#last.timeMs;
    const lastOf = (rule: number): LastRecorded => ({ series: this.#series.of(tenant, rule), isNow });
    const place = { timeMs, isHome: this.#isHome && parts !== undefined, past, lastOf };
    const isOver = timeMs < this.#last.timeMs;
    if (isOver || parts === undefined) {
      noteRecorded(planned, parts ?? new Map(), place);
      if (past?.isEmpty === true) this.#past.delete(tenant);
    }
    if (isOver) return undefined;
    const outcomes = parts === undefined ? [] : evaluateRules(planned, parts, place);
    const elements = outcomes.flatMap((outcome) => (outcome.ok ? outcome.elements : []));
    return { tenant, outcomes, elements, ended: this.#series.replace(tenant, planned.rules.length, outcomes) };
  }
}
