import type { Label } from '@tandem/prometheus/series';
import { type Element, joined, type LastRecorded, SeriesSet } from '@tandem/promql';
import type { PartialsByLeaf } from '@tandem/promql/aggregate';
import type { ProvisionalTick } from '@tandem/promql/window';

import type { AlertsEvaluation, AlertsOutcome } from '../alerts/alerts-evaluation.ts';
import type { MergeMemory } from '../budget/merge-memory.ts';
import { InlinedResults } from '../evaluate/inlined-results.ts';
import { evaluateRules, partitionerOf, type RuleOutcome, type TickOutcome } from '../evaluate/merge-stage.ts';
import type { RecordedHistory } from '../evaluate/recorded-history.ts';
import { RecordedSeries } from '../evaluate/recorded-series.ts';
import type { Fill } from '../evaluate/withheld.ts';
import { type Lane, type MissingClusters, type Pass, tenantOf } from '../lanes/lanes.ts';
import type { Lack } from '../plan/losses.ts';
import { hasExactResults, isEvaluation, type PlannedGroup, type PlannedRule } from '../plan/planned-group.ts';
import type { Leaf, Origins } from '../plan/program.ts';
import { isRecordedAs } from '../plan/rule.ts';
import { ProvisionalResults, type TickResults } from './provisional-results.ts';

/** A group's results for one lane. */
export interface LaneOutcome extends TickOutcome {
  readonly lane: Lane;
  readonly tenant: string;
  readonly pass: Pass;
  readonly elements: readonly Element[];
  /** Series that the previous evaluation recorded but this one did not. */
  readonly ended: readonly (readonly Label[])[];
  /** Series of an earlier version that have ended here. Another partition may go on with them at the same time. */
  readonly left?: readonly (readonly Label[])[];
  /** What a provisional pass has added to the history. No store gets it. */
  readonly provisional?: TickResults | undefined;
  /** What the history has got of the rules that wait for a fill. No store gets that either. */
  readonly unstored?: Pick<TickResults, 'elements' | 'ended'> | undefined;
  /** It is set where the group's alerting rules were evaluated. */
  readonly alerts?: AlertsOutcome | undefined;
}

/** One pass over a lane at a tick. */
export interface LaneTick extends ProvisionalTick {
  readonly lane: Lane;
  /** An inactive lane has none, and its constants go stale too. */
  readonly partials: PartialsByLeaf | undefined;
  readonly pass: Pass;
  /** Whether the tick has been recorded, and is replayed. */
  readonly isReplayed: boolean;
  readonly missing: MissingClusters;
  /** Whether the log has lost samples of the lane. */
  readonly hasLoss: boolean;
  readonly lackOf: ((rule: PlannedRule) => Lack | undefined) | undefined;
  /** The rules that wait for a fill. */
  readonly fills: ReadonlyMap<PlannedRule, Fill>;
  readonly history?: RecordedHistory | undefined;
  readonly evaluation?: AlertsEvaluation | undefined;
}

/** Turns the partials of one version of a group into results, and keeps those until they need stale markers. */
export class GroupMerger {
  readonly #planned: PlannedGroup;
  readonly #isPrimary: boolean;
  readonly #memory: MergeMemory;
  readonly #series: RecordedSeries;
  /** The series of each lane's last pass, if that was provisional. */
  readonly #provisional = new RecordedSeries();
  /** The series that the history has of rules which wait for a fill. */
  readonly #unstored = new RecordedSeries();
  readonly #inlined = new InlinedResults();
  /** The lanes that it has taken over from an earlier version, and not recorded yet. */
  readonly #continued = new Set<Lane>();

  constructor(planned: PlannedGroup, isPrimary: boolean, memory: MergeMemory) {
    this.#planned = planned;
    this.#isPrimary = isPrimary;
    this.#memory = memory;
    this.#series = new RecordedSeries(planned.isCumulative);
  }

  /** The lanes with series. */
  get lanes(): readonly Lane[] {
    return this.#series.lanes;
  }

  get lastResults(): number {
    return this.#series.size + this.#provisional.size + this.#unstored.size + this.#inlined.size;
  }

  /** Takes the last results from the log. */
  restore(recorded: ReadonlyMap<Lane, readonly Element[]>): void {
    this.#series.restore(recorded, this.#planned.rules);
  }

  /** Whether the group's primary takes over a series from earlier versions, and ends it if need be. */
  inherits(labels: readonly Label[]): boolean {
    return (
      this.#planned.primary !== undefined &&
      this.#planned.rules.some((planned) => isRecordedAs(planned.rule, labels) && isFromPrimary(planned, labels))
    );
  }

  /** Takes over the series of an earlier version that belong to some rules. Returns the others. */
  takeOver(
    lane: Lane,
    series: readonly (readonly Label[])[],
    waiting: readonly PlannedRule[],
  ): readonly (readonly Label[])[] {
    const { rules } = this.#planned;
    if (waiting.length === 0) return series;
    const isTaken = (labels: readonly Label[]): boolean =>
      (this.#isPrimary || !this.inherits(labels)) && waiting.some(({ rule }) => isRecordedAs(rule, labels));
    const taken = series.filter(isTaken).map((labels) => ({ labels, value: NaN }));
    const inherited = rules.flatMap((_, rule) => this.#series.of(lane, rule));
    this.#series.restore(new Map([[lane, [...inherited, ...taken]]]), rules);
    this.#continued.add(lane);
    return series.filter((labels) => !isTaken(labels));
  }

  /** Retires the group and returns each lane's last series. */
  retire(): readonly Pick<LaneOutcome, 'lane' | 'ended'>[] {
    return this.#series.lanes.map((lane) => ({ lane, ended: this.#series.replace(lane, 0, []) }));
  }

  evaluate(run: LaneTick): LaneOutcome {
    const planned = this.#planned;
    const isPrimary = this.#isPrimary;
    const { lane, timeMs, isRepeated, partials, pass, isReplayed, fills, evaluation, history: recorded } = run;
    this.#memory.passTime(timeMs);
    const tenant = tenantOf(lane);
    const isProvisional = pass === 'provisional';
    const late = pass === 'recording' ? planned : undefined;
    const history = recorded?.of(lane, isProvisional || !hasExactResults(planned), late);
    const provisional = isProvisional ? new ProvisionalResults(tenant, { timeMs, isRepeated }, recorded) : undefined;
    const originsInHistory =
      recorded && ((leaf: Leaf): Origins => recorded.originsOf(tenant, leaf, timeMs, run.missing));
    // The store may have higher totals than the log, so they begin anew.
    if (run.hasLoss && planned.isCumulative) this.#series.replace(lane, 0, []);
    const lastOf = (rule: number): LastRecorded => {
      const series = this.#series.of(lane, rule);
      return {
        series: isProvisional ? [...series, ...this.#provisional.of(lane, rule)] : series,
        isReplayed,
      };
    };
    const isInactive = partials === undefined;
    const context = { tenant, timeMs, isPrimary, isInactive, history, provisional, originsInHistory, lastOf };
    const tick = evaluateRules(planned, partials ?? new Map(), {
      ...context,
      inlined: this.#inlined,
      lackOf: run.lackOf,
      failuresOf: (rule) => this.#memory.failuresOf(rule, lane, timeMs),
      fills: isProvisional ? undefined : fills,
      unstoredOf: (rule) => this.#unstored.of(lane, rule),
      alerts: evaluation,
    });
    const alerts = evaluation?.finish(isInactive && lane !== tenant);
    const outcome = { lane, tenant, pass, alerts, provisional: provisional?.recorded };
    const endedAlerts = alerts?.ended ?? [];
    if (isProvisional) {
      if (isEvaluation(planned, timeMs)) this.#provisional.replace(lane, planned.rules.length, tick.outcomes);
      const outcomes = onlyAlerts(planned, tick.outcomes);
      return { ...outcome, outcomes, steps: [], elements: elementsOf(outcomes), ended: endedAlerts };
    }
    if (pass === 'whole') this.#provisional.replace(lane, 0, []);
    const elements = elementsOf(tick.outcomes);
    if (!isEvaluation(planned, timeMs)) return { ...outcome, ...tick, elements, ended: endedAlerts };
    const ended = this.#series.replace(lane, planned.rules.length, tick.outcomes);
    const results = { ...outcome, ...tick, elements, unstored: this.#replaceUnstored(lane, tick.outcomes, elements) };
    if (isReplayed || !this.#continued.has(lane)) return { ...results, ended: [...ended, ...endedAlerts] };
    if (fills.size === 0) this.#continued.delete(lane);
    return { ...results, ended: endedAlerts, left: ended };
  }

  #replaceUnstored(lane: Lane, outcomes: readonly RuleOutcome[], stored: readonly Element[]): LaneOutcome['unstored'] {
    const own = outcomes.map((outcome): RuleOutcome => ({
      ok: true,
      elements: outcome.ok ? (outcome.unstored ?? []) : [],
    }));
    const elements = elementsOf(own);
    const gone = this.#unstored.replace(lane, own.length, own);
    if (elements.length + gone.length === 0) return undefined;
    const continued = new SeriesSet(stored);
    return { elements, ended: gone.filter((labels) => !continued.has(labels)) };
  }
}

/** Besides the rules that need it, the primary has the results without any label that selects a partition. */
function isFromPrimary({ isOnPrimary, leaves = [] }: PlannedRule, labels: readonly Label[]): boolean {
  const nowhere = -1;
  const isUnplaced = (leaf: Leaf): boolean =>
    leaf.perCluster === undefined && partitionerOf(leaf, 1, nowhere)(labels) === nowhere;
  return isOnPrimary === true || leaves.every(isUnplaced);
}

function elementsOf(outcomes: readonly RuleOutcome[]): readonly Element[] {
  return joined(outcomes.map((outcome) => (outcome.ok ? outcome.elements : [])));
}

function onlyAlerts({ rules }: PlannedGroup, outcomes: readonly RuleOutcome[]): readonly RuleOutcome[] {
  return outcomes.map((outcome, index) => (rules[index]?.rule.alerting ? outcome : { ok: true, elements: [] }));
}
