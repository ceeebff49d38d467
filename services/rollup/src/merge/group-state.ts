import type { Label } from '@tandem/prometheus/series';
import { type Element, joined, type LastRecorded, seriesKey, SeriesSet } from '@tandem/promql';
import type { PartialsByLeaf } from '@tandem/promql/aggregate';
import type { ProvisionalTick } from '@tandem/promql/window';
import { type AlertsEvaluation, type AlertsOutcome, GroupAlerts, type Snapshot } from '@tandem/rules/alerts';
import {
  evaluateRules,
  type Fill,
  partitionerOf,
  type RecordedHistory,
  RecordedSeries,
  type RuleOutcome,
  type TickOutcome,
} from '@tandem/rules/evaluate';
import {
  hasLanePerCluster,
  hasRecordingRules,
  isEvaluation,
  isRecordedAs,
  type Leaf,
  type Origins,
  type PlannedGroup,
  type PlannedRule,
} from '@tandem/rules/groups';
import {
  joinPositions,
  type Lane,
  leadingLaneOf,
  type MissingClusters,
  notAfter,
  type Pass,
  type Position,
  recordedTimeOf,
  slowestOf,
  tenantOf,
  timeOf,
} from '@tandem/rules/lanes';
import { entryOf } from '@tandem/runtime/maps';

import type { Outset } from '../pending/first-steps.ts';
import { type CompleteEvaluation, PendingEvaluations } from '../pending/pending-evaluations.ts';
import type { Recorded } from '../records/rollups.ts';
import type { Wait } from '../schedule/waits.ts';
import type { RollupSettings } from '../settings.ts';
import { DuplicateSeries } from './duplicate-series.ts';
import { laneOfResult, type LastOutput, type RecordedOutput } from './last-recorded.ts';
import { LostTicks } from './lost-ticks.ts';
import { ProvisionalResults } from './provisional-results.ts';

export interface GroupStateOptions {
  readonly planned: PlannedGroup;
  /** The number of source partitions. */
  readonly sources: number;
  readonly limits: RollupSettings['pending'];
  /** Whether this partition is the group's primary. */
  readonly isPrimary: boolean;
  readonly last: LastEvaluation;
  /** Whether the group's series are only for `/federate`. */
  readonly isFederatedOnly: boolean;
  /** Whether `rollups` already has an evaluation of this group. */
  readonly hasBegun: boolean;
  /** Where a version that has not begun goes on from. */
  readonly outset?: Outset;
  /** The alerts that all versions of the group share. By default it begins without any. */
  readonly alerts?: GroupAlerts;
}

/** What `rollups` has of a group. All its versions share it, so no time is recorded twice. */
export interface LastEvaluation {
  position: Position;
}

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
  readonly provisional?: Recorded | undefined;
  /** What the history has got of the rules that wait for a fill. No store gets that either. */
  readonly unstored?: Pick<Recorded, 'elements' | 'ended'> | undefined;
  /** It is set where the group's alerting rules were evaluated. */
  readonly alerts?: AlertsOutcome | undefined;
}

/** The pending evaluations and previous output of one rule group in one merge partition. */
export class GroupState {
  readonly planned: PlannedGroup;
  readonly pending: PendingEvaluations;
  readonly duplicates = new DuplicateSeries();
  readonly lost = new LostTicks();
  /** The rules that wait for a fill at the tick that is being evaluated. */
  fills: ReadonlyMap<PlannedRule, Fill> = new Map();
  /** What each source has last said about the lanes that it owes. */
  readonly waits = new Map<number, readonly Wait[]>();
  readonly isFederatedOnly: boolean;
  readonly isPrimary: boolean;
  readonly #series: RecordedSeries;
  /** The series of each lane's last pass, if that was provisional. */
  readonly #provisional = new RecordedSeries();
  /** The series that the history has of rules which wait for a fill. */
  readonly #unstored = new RecordedSeries();
  /** The lanes that it has taken over from an earlier version, and not recorded yet. */
  readonly #continued = new Set<Lane>();
  readonly #last: LastEvaluation;
  readonly #alerts: GroupAlerts;
  #hasBegun: boolean;
  /** What earlier versions have recorded, until this one has passed it. */
  #earlier: RecordedOutput | undefined;
  /** The progress that this partition had when the state was made. */
  readonly #earlierLanes: Position;
  /** How far the alerts had come when this state first recorded. A new primary may repeat those ticks. */
  #alerted: Position | undefined;

  constructor(options: GroupStateOptions) {
    const { planned, sources, limits, isPrimary, last, isFederatedOnly, hasBegun, outset, alerts } = options;
    this.#alerts = alerts ?? new GroupAlerts();
    this.planned = planned;
    this.#series = new RecordedSeries(planned.isCumulative);
    this.isFederatedOnly = isFederatedOnly;
    this.isPrimary = isPrimary;
    this.#last = last;
    this.#hasBegun = hasBegun;
    this.#earlierLanes = planned.laneScheme.adopt(outset?.earlier ?? last.position);
    const first = outset && { ...outset, earlier: this.#earlierLanes };
    this.pending = new PendingEvaluations(planned, sources, limits, hasBegun || !first ? this.#position : first);
  }

  get #position(): Position {
    return this.planned.laneScheme.adopt(this.#last.position);
  }

  restore({ own, ofEarlierVersions }: LastOutput): void {
    this.#series.restore(this.#byLane(own), this.planned.rules);
    for (const [lane, elements] of this.#byLane(ofEarlierVersions)) {
      const series = elements.map(({ labels }) => labels);
      this.continueLane(lane, series);
    }
  }

  #byLane(byTenant: ReadonlyMap<string, readonly Element[]>): ReadonlyMap<Lane, readonly Element[]> {
    const byLane = new Map<Lane, Element[]>();
    for (const [tenant, series] of byTenant) {
      for (const element of series)
        entryOf(byLane, laneOfResult(this.planned, tenant, element.labels), () => []).push(element);
    }
    return byLane;
  }

  /**
   * Continues the series of the rules on the primary from what earlier versions wrote, just before the first tick. If
   * that tick is 12:03 for a cluster which is catching up while the others are at 12:10, rollup takes the others'
   * series from 12:10.
   */
  inherit(earlier: RecordedOutput, { timeMs, includes, position }: CompleteEvaluation): void {
    this.#earlier = earlier;
    const running = earlier.running(({ tenant, labels }, atMs) => {
      const lane = laneOfResult(this.planned, tenant, labels);
      const isBefore = atMs < timeMs || (!includes(lane) && atMs <= recordedTimeOf(position, lane));
      return isBefore && this.inherits(labels);
    });
    this.#series.restore(this.#byLane(running), this.planned.rules);
  }

  /** Whether the group's primary takes over a series from earlier versions, and ends it if need be. */
  inherits(labels: readonly Label[]): boolean {
    return (
      this.planned.primary !== undefined &&
      this.planned.rules.some((planned) => isRecordedAs(planned.rule, labels) && isFromPrimary(planned, labels))
    );
  }

  /**
   * Takes over the series of an earlier version that have had no result here yet, because their lane is behind or their
   * rule waits for a fill. Returns the others.
   */
  continueLane(lane: Lane, series: readonly (readonly Label[])[]): readonly (readonly Label[])[] {
    const { rules } = this.planned;
    const isBehind = recordedTimeOf(this.#position, lane) !== this.#position.atMs;
    const waiting = isBehind ? rules : [...this.fills.keys()];
    if (waiting.length === 0) return series;
    const isTaken = (labels: readonly Label[]): boolean =>
      (this.isPrimary || !this.inherits(labels)) && waiting.some(({ rule }) => isRecordedAs(rule, labels));
    const taken = series.filter(isTaken).map((labels) => ({ labels, value: NaN }));
    const inherited = rules.flatMap((_, rule) => this.#series.of(lane, rule));
    this.#series.restore(new Map([[lane, [...inherited, ...taken]]]), rules);
    this.#continued.add(lane);
    return series.filter((labels) => !isTaken(labels));
  }

  /** Leaves out the samples that an earlier version has recorded already. */
  withoutRepeats(recorded: Recorded): Recorded {
    const { tenant, timeMs, elements, ended } = recorded;
    if (this.#earlier !== undefined && slowestOf(this.#position) > this.#earlier.newestMs) this.#earlier = undefined;
    const keys = this.#earlier?.keysAt(timeMs, tenant);
    if (keys === undefined) return recorded;
    const isNew = (labels: readonly Label[]): boolean => !keys.has(seriesKey(labels));
    return { tenant, timeMs, elements: elements.filter(({ labels }) => isNew(labels)), ended: ended.filter(isNew) };
  }

  /** What has been recorded, or `undefined` if this version of the group has nothing yet. */
  get recorded(): Position | undefined {
    return this.#hasBegun ? this.#position : undefined;
  }

  /** Where it goes on from, which before its first tick is where earlier versions stand, if there are any. */
  get position(): Position | undefined {
    return [this.#position, this.#earlierLanes].find(({ atMs }) => atMs > -Infinity);
  }

  /** Takes back the ticks after a time, for the progress. Nothing else of this state is of use afterwards. */
  goBack(timeMs: number): void {
    this.#last.position = notAfter(this.#last.position, timeMs);
  }

  /** Whether no version of the group has reached a tick. */
  isAhead(timeMs: number): boolean {
    return timeMs > this.#last.position.atMs;
  }

  /** Whether a version that begins with an evaluation would leave out no tick of a tenant. */
  isContinuedBy({ position }: CompleteEvaluation): boolean {
    if (hasLanePerCluster(this.planned)) return true;
    return [...this.#position.behind].every(([lane, lastMs]) => lastMs >= timeOf(position, lane));
  }

  /** Whether any lane of an evaluation has yet to be recorded by any version of the group. */
  isNew(evaluation: CompleteEvaluation): boolean {
    const isNewIn = (lane: Lane): boolean => this.#newPassOf(leadingLaneOf(lane), evaluation) !== undefined;
    return this.isAhead(evaluation.timeMs) || [...this.#position.behind.keys()].some(isNewIn);
  }

  /** Returns the part of an evaluation that no version of the group has done in a lane. */
  #newPassOf(lane: Lane, { timeMs, includes, passOf }: CompleteEvaluation): Pass | undefined {
    const pass = includes(lane) ? (passOf?.(lane) ?? 'whole') : undefined;
    if (pass === undefined || timeMs > timeOf(this.#position, lane)) return pass;
    return pass !== 'provisional' && timeMs > recordedTimeOf(this.#position, lane) ? 'recording' : undefined;
  }

  /** Returns a tick whose provisional results count until a lane has recorded it. */
  provisionalTick(lane: Lane, timeMs: number): ProvisionalTick {
    return { timeMs, isRepeated: () => recordedTimeOf(this.#position, lane) >= timeMs };
  }

  /** Returns the output to record for each lane. A replayed evaluation only shows which series existed. */
  evaluate(evaluation: CompleteEvaluation, history?: RecordedHistory): readonly LaneOutcome[] {
    const { timeMs, lanes, includes, passOf, missing } = evaluation;
    const { planned } = this;
    const before = this.#position;
    this.lost.forgetBefore(Math.min(timeMs, slowestOf(before)));
    const inHistory = planned.historyLeaves.length > 0 ? (history?.lanesOf(planned) ?? []) : [];
    const all = [...new Set([...lanes.keys(), ...this.#series.lanes, ...inHistory])].filter((lane) => includes(lane));
    // The history has moved on since, so the last output of its readers is read back instead.
    for (const lane of planned.historyLeaves.length > 0 ? [] : all) {
      if (timeMs === recordedTimeOf(before, lane) && passOf?.(lane) !== 'provisional')
        this.#evaluateFor(lane, timeMs, lanes.get(lane), { pass: 'whole', isReplayed: true, missing });
    }
    if (!this.isNew(evaluation)) return [];
    const alerted = (this.#alerted ??= { ...this.#earlierLanes, atMs: this.#alerts.timeMs });
    const isDue = (lane: Lane): boolean =>
      (this.#newPassOf(lane, evaluation) ?? 'recording') !== 'recording' && timeMs > timeOf(alerted, lane);
    const alerts = this.#alerts.begin(planned, this.isPrimary, { timeMs, lanes: all, includes: isDue, missing });
    const results = [...new Set([...all, ...alerts.keys()])].flatMap((lane) => {
      const pass = this.#newPassOf(lane, evaluation);
      if (pass === undefined) return [];
      const run = { pass, isReplayed: false, missing, history, evaluation: alerts.get(lane) };
      return [this.#evaluateFor(lane, timeMs, lanes.get(lane), run)];
    });
    this.#last.position = joinPositions(before, evaluation.position, Math.max);
    this.#hasBegun = true;
    return results.filter(
      ({ lane, outcomes, steps, elements, ended, left = [], provisional, unstored }) =>
        lanes.has(lane) ||
        alerts.get(lane)?.isNeeded === true ||
        (provisional ?? unstored) !== undefined ||
        steps.length + elements.length + ended.length + left.length > 0 ||
        outcomes.some(({ problem }) => problem !== undefined),
    );
  }

  /** Returns the summaries of the clusters' alerts, which follow each new evaluation of the group. */
  summarise(timeMs: number): readonly Snapshot[] {
    const { planned } = this;
    return hasLanePerCluster(planned) && isEvaluation(planned, timeMs) ? this.#alerts.summarise(timeMs) : [];
  }

  /** Retires the group and returns each lane's last series. */
  retire(): readonly Pick<LaneOutcome, 'lane' | 'ended'>[] {
    return this.#series.lanes.map((lane) => ({ lane, ended: this.#series.replace(lane, 0, []) }));
  }

  /** @param partials `undefined` for an inactive lane, whose constants go stale too */
  #evaluateFor(lane: Lane, timeMs: number, partials: PartialsByLeaf | undefined, run: Run): LaneOutcome {
    const { planned, isPrimary } = this;
    const { pass, isReplayed, evaluation, history: recorded } = run;
    const tenant = tenantOf(lane);
    const isProvisional = pass === 'provisional';
    const history = recorded?.of(lane, isProvisional || !hasRecordingRules(planned));
    const provisional = isProvisional
      ? new ProvisionalResults(tenant, this.provisionalTick(lane, timeMs), recorded)
      : undefined;
    const originsInHistory =
      recorded && ((leaf: Leaf): Origins => recorded.originsOf(tenant, leaf, timeMs, run.missing));
    const lost = this.lost.of(lane, timeMs);
    // The store may have higher totals than the log, so they begin anew.
    if (lost !== undefined && planned.isCumulative) this.#series.replace(lane, 0, []);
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
      lackOf: this.lost.lacksOf(planned, lane, timeMs),
      fills: isProvisional ? undefined : this.fills,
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
    if (this.fills.size === 0) this.#continued.delete(lane);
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

interface Run {
  readonly pass: Pass;
  /** Whether the tick has been recorded, and is replayed. */
  readonly isReplayed: boolean;
  readonly missing: MissingClusters;
  readonly history?: RecordedHistory | undefined;
  readonly evaluation?: AlertsEvaluation | undefined;
}
