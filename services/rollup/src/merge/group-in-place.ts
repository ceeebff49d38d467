import { type CompleteEvaluation, PendingEvaluations } from '../engine/merge/pending-evaluations.ts';
import { type Element, type LastRecorded } from '../engine/value.ts';
import { evaluateRules, noteRecorded, type PartsByLeaf, type RuleOutcome } from '../engine/merge/merge-stage.ts';
import { type PlannedGroup } from '../engine/plan/plan-groups.ts';
import { RecordedPast } from '../engine/merge/recorded-past.ts';
import { type Label } from '@tandem/prometheus/series';

import { type RollupSettings } from '../settings.ts';
import { RecordedSeries, type SeriesByKey } from './recorded-series.ts';

/** Where a group is evaluated. */
export interface GroupInPlaceOptions {
  readonly planned: PlannedGroup;
  /** How many sources give parts. */
  readonly sources: number;
  readonly patience: RollupSettings['pending'];
  /** Whether it is the place of what has no labels. */
  readonly isHome: boolean;
  readonly last: LastEvaluation;
  /** Whether its series are for `/federate` alone. */
  readonly isFederatedOnly: boolean;
  /** Whether it is in `rollups` already. */
  readonly hasBegun: boolean;
}

/** The last evaluation that is in `rollups`, Unix ms; −∞: none is. One for all groups of a name: each time is recorded once. */
export interface LastEvaluation {
  timeMs: number;
}

/** What was recorded after one time and before another, Unix ms. */
export interface MissingPast {
  readonly afterMs: number;
  readonly beforeMs: number;
}

/** What a group came to for a tenant. */
export interface TenantOutcome {
  readonly tenant: string;
  readonly outcomes: readonly RuleOutcome[];
  readonly elements: readonly Element[];
  /** Series that were recorded the last time, and are not now. */
  readonly ended: readonly (readonly Label[])[];
}

/** A group of rules in one place: what it waits for, and what it recorded. */
export class GroupInPlace {
  readonly planned: PlannedGroup;
  readonly pending: PendingEvaluations;
  readonly isFederatedOnly: boolean;
  readonly #isHome: boolean;
  readonly #series = new RecordedSeries();
  /** By tenant: what was recorded before, where rules look back at it. */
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

  /** Takes what its last evaluation recorded, by tenant, where it adds to that. */
  goOnFrom(recorded: ReadonlyMap<string, SeriesByKey>): void {
    this.#series.begin(recorded, this.planned.rules.length);
  }

  /** The last evaluation that is recorded, Unix ms; `undefined`: none of these rules is. */
  get recordedMs(): number | undefined {
    return this.#hasBegun ? this.#last.timeMs : undefined;
  }

  /** What the first evaluation needs of `rollups`. `undefined`: nothing, the parts of evaluations before it tell. */
  missingPast(firstMs: number): MissingPast | undefined {
    const { pastMs, group } = this.planned;
    if (this.#hasEvaluated || pastMs === 0) return undefined;
    const afterMs = Math.max(firstMs, this.#last.timeMs) - pastMs;
    return firstMs - group.intervalMs > afterMs ? { afterMs, beforeMs: firstMs } : undefined;
  }

  /** What was recorded for a tenant before. */
  pastOf(tenant: string): RecordedPast {
    const past = this.#past.get(tenant) ?? new RecordedPast(this.planned.windows);
    this.#past.set(tenant, past);
    return past;
  }

  /** What an evaluation records, by tenant. One that was recorded before is only remembered. */
  evaluate({ timeMs, tenants }: CompleteEvaluation): readonly TenantOutcome[] {
    this.#hasEvaluated = true;
    const named = new Set([...tenants.keys(), ...this.#series.tenants, ...this.#past.keys()]);
    const all = [...named].flatMap((tenant) => this.#evaluateFor(tenant, timeMs, tenants.get(tenant)) ?? []);
    if (timeMs <= this.#last.timeMs) return [];
    this.#last.timeMs = timeMs;
    this.#hasBegun = true;
    return all;
  }

  /** The series it recorded last, by tenant. It is evaluated no more. */
  end(): readonly Pick<TenantOutcome, 'tenant' | 'ended'>[] {
    return this.#series.tenants.map((tenant) => ({ tenant, ended: this.#series.replace(tenant, 0, []) }));
  }

  /** @param parts of a tenant that is gone there are none, and nothing is known, constants neither: its series end */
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
