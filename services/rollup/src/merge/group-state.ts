import type { Label } from '@tandem/prometheus/series';
import { type Element, seriesKey } from '@tandem/promql';
import type { ProvisionalTick } from '@tandem/promql/window';
import type { Snapshot } from '@tandem/rules/snapshots';
import {
  groupNameOf,
  hasAlertingRules,
  hasLanePerCluster,
  isEvaluation,
  nextTick,
  type PlannedGroup,
} from '@tandem/rules/groups';
import {
  joinPositions,
  type Lane,
  leadingLaneOf,
  levelAt,
  notAfter,
  type Pass,
  type Position,
  recordedTimeOf,
  slowestOf,
  tenantOf,
  timeOf,
} from '@tandem/rules/lanes';
import type { GroupAlerts, GroupMerger, LaneOutcome, LaneTick, MergeRules, RecordedHistory } from '@tandem/rules/merge';
import { entryOf } from '@tandem/runtime/maps';

import type { Outset } from '../pending/first-steps.ts';
import { type CompleteEvaluation, PendingEvaluations } from '../pending/pending-evaluations.ts';
import type { Recorded } from '../records/rollups.ts';
import type { Wait } from '../schedule/waits.ts';
import type { RollupSettings } from '../settings.ts';
import { DuplicateSeries } from './duplicate-series.ts';
import { laneOfResult, type LastOutput, type RecordedOutput } from './last-recorded.ts';
import { LostTicks } from './lost-ticks.ts';
import type { EarlierPasses } from './versions/earlier-passes.ts';

/** A cluster that lags still moves on by a tick in this time. */
const CLUSTER_WAIT_MS = 60_000;

export interface GroupStateOptions {
  readonly planned: PlannedGroup;
  /** The number of source partitions. */
  readonly sources: number;
  readonly limits: RollupSettings['pending'];
  /** Whether this partition is the group's primary. */
  readonly isPrimary: boolean;
  readonly last: LastEvaluation;
  /** Whether `rollups` already has an evaluation of this group. */
  readonly hasBegun: boolean;
  /** Where a version that has not begun goes on from. */
  readonly outset?: Outset;
  readonly engine: MergeRules;
}

/** What `rollups` has of a group. All its versions share it, so no time is recorded twice. */
export interface LastEvaluation {
  position: Position;
}

/** The pending evaluations and previous output of one rule group in one merge partition. */
export class GroupState {
  readonly planned: PlannedGroup;
  readonly pending: PendingEvaluations;
  readonly duplicates = new DuplicateSeries();
  readonly lost = new LostTicks();
  /** The rules that wait for a fill at the tick that is being evaluated. */
  fillsOf: (tenant: string) => LaneTick['fills'] = () => new Map();
  /** What each source has last said about the lanes that it owes. */
  readonly waits = new Map<number, readonly Wait[]>();
  readonly isPrimary: boolean;
  readonly #merger: GroupMerger;
  readonly #last: LastEvaluation;
  readonly #alerts: GroupAlerts;
  #hasBegun: boolean;
  #recordsAfterMs: number | undefined;
  /** What earlier versions have recorded, until this one has passed it. */
  #earlier: RecordedOutput | undefined;
  /** The progress that this partition had when the state was made. */
  readonly #earlierLanes: Position;
  /** How far the alerts had come when this state first recorded. A new primary may repeat those ticks. */
  #alerted: Position | undefined;
  /** How far the versions that it has taken rules from had come at its first tick, if any still ran. */
  #ofOrigins: Position | undefined;
  /** The first tick at which it could have begun, but for a cluster. */
  #awaitsFromMs: number | undefined;
  #earlierPasses: EarlierPasses = { alertsMs: new Map(), provisionalMs: new Map() };

  constructor(options: GroupStateOptions) {
    const { planned, sources, limits, isPrimary, last, hasBegun, outset, engine } = options;
    this.#alerts = engine.alertsOf(groupNameOf(planned.id));
    this.planned = planned;
    this.#merger = engine.open(planned, isPrimary, {
      waiting: () => this.pending.held(),
      lanesBehind: () => this.pending.lanesBehind + last.position.behind.size,
    });
    this.isPrimary = isPrimary;
    this.#last = last;
    this.#hasBegun = hasBegun;
    this.#recordsAfterMs = hasBegun ? slowestOf(this.#position) : undefined;
    this.#earlierLanes = planned.laneScheme.adopt(outset?.earlier ?? last.position);
    const first = outset && { ...outset, earlier: this.#earlierLanes };
    this.pending = new PendingEvaluations(planned, sources, limits, hasBegun || !first ? this.#position : first);
    this.pending.onReceived = (leaves) => engine.received(leaves);
  }

  get #position(): Position {
    return this.planned.laneScheme.adopt(this.#last.position);
  }

  restore({ own, ofEarlierVersions }: LastOutput): void {
    this.#merger.restore(this.#byLane(own));
    for (const [lane, elements] of this.#byLane(ofEarlierVersions)) {
      const series = elements.map(({ labels }) => labels);
      this.continueLane(lane, series, recordedTimeOf(this.#position, lane) === this.#position.atMs);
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
    this.#merger.restore(this.#byLane(running));
  }

  /** Leaves out the passes that earlier versions have done for alerts. */
  passOver(done: EarlierPasses): void {
    this.#earlierPasses = done;
  }

  /** Lets a new group leave out the evaluations of alerts that all of some versions of other groups have done. */
  follow(origins: readonly Position[]): void {
    const [first, ...others] = origins.map((position) => this.planned.laneScheme.adopt(position));
    this.#ofOrigins = first && others.reduce((least, each) => joinPositions(least, each, Math.min), first);
  }

  /** Whether the group's primary takes over a series from earlier versions, and ends it if need be. */
  inherits(labels: readonly Label[]): boolean {
    return this.#merger.inherits(labels);
  }

  /**
   * Takes over the series of an earlier version that have had no result here yet, because their lane is behind or their
   * rule waits for a fill. Returns the others.
   */
  continueLane(lane: Lane, series: readonly (readonly Label[])[], isRecorded: boolean): readonly (readonly Label[])[] {
    const waiting = isRecorded ? [...this.fillsOf(tenantOf(lane)).keys()] : this.planned.rules;
    return this.#merger.takeOver(lane, series, waiting);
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

  /**
   * This version records all ticks after this time (Unix ms), if it has begun. It may have earlier ones too, because the
   * checkpoint does not say where it began.
   */
  get recordsAfterMs(): number | undefined {
    return this.#recordsAfterMs;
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

  /** Whether it would leave out no tick of a tenant if it began with an evaluation. By default, with its next one. */
  canContinue(first?: CompleteEvaluation): boolean {
    const position = first?.position ?? this.pending.position ?? levelAt(this.#position.atMs);
    return hasLanePerCluster(this.planned) || !this.#leavesOut(position, first?.timeMs);
  }

  /**
   * Whether the old version still has to record a tick of a cluster. If several sources have that cluster, the new version
   * goes on from where the fastest of them stood. The cluster may be silent, so this wait has a limit.
   */
  awaitsCluster({ timeMs, position }: CompleteEvaluation): boolean {
    if (!hasLanePerCluster(this.planned) || !this.#leavesOut(position)) return false;
    this.#awaitsFromMs ??= timeMs;
    return timeMs < this.#awaitsFromMs + CLUSTER_WAIT_MS;
  }

  /** @param firstMs the tick that brings it to that position, if it records that one itself */
  #leavesOut(position: Position, firstMs?: number): boolean {
    return [...this.#position.behind].some(([lane, lastMs]) => {
      const reachedMs = timeOf(position, lane);
      return reachedMs === firstMs ? nextTick(this.planned, lastMs) < reachedMs : lastMs < reachedMs;
    });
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
    const all = [...new Set([...lanes.keys(), ...this.#merger.lanes, ...inHistory])].filter((lane) => includes(lane));
    // The history has moved on since, so the last output of its readers is read back instead.
    for (const lane of planned.historyLeaves.length > 0 ? [] : all) {
      if (timeMs === recordedTimeOf(before, lane) && passOf?.(lane) !== 'provisional')
        this.#evaluateFor(lane, timeMs, lanes.get(lane), { pass: 'whole', isReplayed: true, missing });
    }
    if (!this.isNew(evaluation)) return [];
    const alerted = (this.#alerted ??= this.#alertedBy(before));
    const { alertsMs, provisionalMs } = this.#earlierPasses;
    const isDue = (lane: Lane): boolean =>
      (this.#newPassOf(lane, evaluation) ?? 'recording') !== 'recording' &&
      timeMs > Math.max(timeOf(alerted, lane), lastIn(alertsMs, lane));
    const alerts = this.#alerts.begin(planned, this.isPrimary, { timeMs, lanes: all, includes: isDue, missing });
    const results = [...new Set([...all, ...alerts.keys()])].flatMap((lane) => {
      const pass = this.#newPassOf(lane, evaluation);
      const isRepeat = pass === 'provisional' && !alerts.has(lane) && timeMs <= lastIn(provisionalMs, lane);
      if (pass === undefined || isRepeat) return [];
      const run = { pass, isReplayed: false, missing, history, evaluation: alerts.get(lane) };
      return [this.#evaluateFor(lane, timeMs, lanes.get(lane), run)];
    });
    this.#last.position = joinPositions(before, evaluation.position, Math.max);
    this.#hasBegun = true;
    this.#recordsAfterMs ??= timeMs - 1;
    return results.filter(
      ({ lane, outcomes, steps, elements, ended, left = [], provisional, unstored }) =>
        lanes.has(lane) ||
        alerts.get(lane)?.isNeeded === true ||
        (provisional ?? unstored) !== undefined ||
        steps.length + elements.length + ended.length + left.length > 0 ||
        outcomes.some(({ problem }) => problem !== undefined),
    );
  }

  /** After a reload the old version goes on for a minute, in which further lanes can fall behind. */
  #alertedBy(present: Position): Position {
    const earlier = this.#earlierLanes;
    // A new group has evaluated nothing, although the alerts that it has taken over bear the time of its first tick.
    if (Math.max(present.atMs, earlier.atMs) === -Infinity) return this.#ofOrigins ?? present;
    const since = present.atMs > earlier.atMs ? present.behind : [];
    return { atMs: this.#alerts.timeMs, behind: new Map([...since, ...earlier.behind]) };
  }

  /** Returns the summaries of the clusters' alerts, which follow each new evaluation of the group. */
  summarise(timeMs: number): readonly Snapshot[] {
    const { planned } = this;
    // An earlier primary still has the alerts as it left them, and a summary would make those the newest.
    const isHere = this.isPrimary || !hasAlertingRules(planned);
    return isHere && hasLanePerCluster(planned) && isEvaluation(planned, timeMs) ? this.#alerts.summarise(timeMs) : [];
  }

  /** Retires the group and returns each lane's last series. */
  retire(): readonly Pick<LaneOutcome, 'lane' | 'ended'>[] {
    return this.#merger.retire();
  }

  #evaluateFor(lane: Lane, timeMs: number, partials: LaneTick['partials'], run: Run): LaneOutcome {
    const { planned, lost } = this;
    const fills = this.fillsOf(tenantOf(lane));
    const { isRepeated } = this.provisionalTick(lane, timeMs);
    const hasLoss = lost.of(lane, timeMs) !== undefined;
    const lackOf = lost.lacksOf(planned, lane, timeMs);
    return this.#merger.evaluate({ lane, timeMs, isRepeated, partials, fills, hasLoss, lackOf, ...run });
  }
}

type Run = Pick<LaneTick, 'pass' | 'isReplayed' | 'missing' | 'history' | 'evaluation'>;

/** An earlier version may have had one lane for all of a tenant's clusters. */
function lastIn(times: ReadonlyMap<Lane, number>, lane: Lane): number {
  return Math.max(times.get(lane) ?? -Infinity, times.get(tenantOf(lane)) ?? -Infinity);
}
