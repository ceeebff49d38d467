import type { GroupPartial, PartialsByLeaf } from '@tandem/promql/aggregate';
import {
  hasAlertingRules,
  hasLanePerCluster,
  lastTick,
  type Leaf,
  longReachOf,
  nextTick,
  type PlannedGroup,
} from '@tandem/rules/groups';
import {
  ALL_SENDERS,
  type Lane,
  laneOf,
  leadingLaneOf,
  type MissingClusters,
  type Position,
  recordedTimeOf,
  slowestOf,
  withoutLevelLanes,
} from '@tandem/rules/lanes';
import { type RuleWindows, SourceWindows, type TenantSeries, type WindowsBudget } from '@tandem/rules/source';
import { entryOf } from '@tandem/runtime/maps';

import { type Horizon, LaneClocks, type Waiting } from './lane-clocks.ts';
import { LateTotals } from './late-totals.ts';
import { isAwaited } from './linked-groups.ts';
import { type EmittedEvaluation, type Evaluation, Schedule, type SourceProgress, type TickStep } from './schedule.ts';
import type { LastSeen, SenderClock } from './sender-clock.ts';
import { Senders } from './senders.ts';
import type { Wait } from './waits.ts';

/** One source partition's partials for one step of a rule group. */
export interface SourceEvaluation extends Evaluation {
  /** Tenants without partials are included, because rules like `absent` yield results without any series. */
  readonly tenants: ReadonlyMap<string, PartialsByLeaf>;
  readonly missing?: MissingClusters;
}

/** A step that is due. The covers of its long windows must be loaded before it runs. */
export interface DueEvaluation extends TickStep {
  readonly leaves: readonly Leaf[];
  /** The senders of its lanes. */
  readonly senders: readonly SenderClock[];
  /** The time of the oldest evaluation with a long window that has not run, or of this one. */
  readonly oldestMs: number;
  /** The first step of a tick names the lanes that have missed the one before. */
  readonly waits: readonly Wait[];
  readonly run: () => SourceEvaluation;
}

/** The reasons of further lanes are left out, to keep the records small. */
const MAX_WAITS = 20;
const NONE: readonly EmittedEvaluation[] = [];
const BY_WATERMARK: Waiting = {
  watermarkDelayMs: 0,
  stopMs: 0,
  patienceMs: Infinity,
  alertDelayMs: Infinity,
};

/** Runs the source stage for all lanes of one partition. */
export class SourceEvaluator {
  readonly windows: RuleWindows;
  readonly senders = new Senders();
  lateTotals = new LateTotals();
  /** The clusters whose windows are kept for a time before the watermark, with that time. The first sweep sets it. */
  keptFromMs: ReadonlyMap<Lane, number> | undefined;
  readonly #engine: SourceWindows;
  #waiting: () => Waiting;
  #groups: readonly PlannedGroup[];
  #schedule: Schedule;
  /** Windows are complete for evaluations at or after this time, Unix ms. */
  #retainedFromMs = -Infinity;

  /** @param only the leaves to keep, if it only reads what another evaluator lacks */
  constructor(
    groups: readonly PlannedGroup[],
    progress: SourceProgress,
    waiting = (): Waiting => BY_WATERMARK,
    budget?: WindowsBudget,
    only?: readonly Leaf[],
  ) {
    this.#engine = new SourceWindows(groups, budget, only);
    this.windows = this.#engine.windows;
    this.#groups = groups;
    this.#schedule = new Schedule(groups, progress);
    this.#waiting = waiting;
  }

  /** The time before a watermark from which later evaluations read samples. */
  get reachMs(): number {
    return this.windows.reachMs + this.#schedule.lagMs;
  }

  /** The most that the next evaluation can lie before a watermark. */
  get lagMs(): number {
    return this.#schedule.lagMs;
  }

  /** Returns the leaves whose windows must be read from the log before some groups can run. */
  lacking(groups: readonly PlannedGroup[]): readonly Leaf[] {
    const schedule = new Schedule(groups, this.#schedule.progress);
    return groups.flatMap((group) => this.#engine.lacking(group, schedule.nextMsOf(group) < this.#retainedFromMs));
  }

  /**
   * Switches to other groups. The windows that they need stay as they are, and the others are freed.
   *
   * @param read an evaluator that has consumed the same records for the leaves that were {@link lacking}
   * @returns false, without switching, if any others are lacking
   */
  change(groups: readonly PlannedGroup[], read?: SourceEvaluator): boolean {
    if (!this.lacking(groups).every((leaf) => read !== undefined && read.#engine.has(leaf))) return false;
    if (read !== undefined) this.senders.absorb(read.senders, this.#engine.absorb(read.#engine));
    this.#engine.change(groups);
    this.#groups = groups;
    this.#schedule = new Schedule(groups, this.#schedule.progress);
    this.lateTotals.retain(groups);
    return true;
  }

  /** Takes its windows out of the memory budget. */
  close(): void {
    this.#engine.close();
  }

  /** Lets an evaluator that has only read samples so far begin where its partition's last owner has stopped. */
  resumeFrom(progress: SourceProgress, waiting: () => Waiting): void {
    this.#schedule = new Schedule(this.#groups, progress);
    this.#waiting = waiting;
  }

  /** Takes over the schedule of an evaluator that has consumed the same samples, and ends that one. */
  takeOver(previous: SourceEvaluator): void {
    this.#schedule = new Schedule(this.#groups, previous.#schedule.progress);
    previous.#engine.close();
    this.keptFromMs = previous.keptFromMs;
    this.senders.inherit(previous.senders);
    this.lateTotals = previous.lateTotals;
    this.lateTotals.retain(this.#groups);
  }

  /**
   * Returns a function that finds the last evaluation of each group for which a sample is late, because that one should
   * have covered it. It is valid until the next evaluation. The samples of a scrape share one search, so that a sender
   * which has fallen behind does not cost more than one that is on time.
   */
  missedIn(tenant: string, stage: TenantSeries): (series: number, timeMs: number) => readonly EmittedEvaluation[] {
    const last = { timeMs: NaN, cluster: '', emitted: NONE };
    const byLeaves = new Map<object, readonly EmittedEvaluation[]>();
    return (series, timeMs) => {
      if (timeMs > this.#schedule.newestMs) return NONE;
      const cluster = stage.clusterOf(series);
      if (timeMs !== last.timeMs || cluster !== last.cluster) {
        last.timeMs = timeMs;
        last.cluster = cluster;
        last.emitted = this.#schedule.emittedSince(timeMs, tenant, cluster);
        byLeaves.clear();
      }
      if (last.emitted.length === 0) return NONE;
      const leaves = stage.leavesOf(series);
      return entryOf(byLeaves, leaves, () => {
        const ids = new Set(leaves.map(({ id }) => id));
        return last.emitted.filter(({ group }) => group.leaves.some(({ id }) => ids.has(id)));
      });
    };
  }

  /** Whether a group waits for all its samples. */
  isExact(group: PlannedGroup): boolean {
    return this.#waiting().alertDelayMs === Infinity || !hasAlertingRules(group);
  }

  /** Whether a tenant's sample of this time is late for a cumulative output. */
  addsLate(tenant: string, timeMs: number): boolean {
    return this.#schedule.emittedSince(timeMs, tenant, '').some(({ group }) => group.isCumulative);
  }

  /** Returns the evaluations of each group that clusters have skipped since the last call. */
  takeSkipped(): ReadonlyMap<PlannedGroup, number> {
    return this.#schedule.takeSkipped();
  }

  /** Whether {@link advance} would do anything. */
  hasDue(watermarkMs: number, horizon?: Horizon): boolean {
    const clocks = this.#clocksAt(watermarkMs, horizon);
    return this.#schedule.hasDue(this.#markOf(watermarkMs, horizon), clocks, horizon?.atMs ?? -Infinity);
  }

  /** Every merge partition waits for this source, so it must begin even if no watermark comes. */
  #markOf(watermarkMs: number, horizon: Horizon | undefined): number {
    const isStuck = watermarkMs === -Infinity && horizon !== undefined && this.#schedule.newestMs === -Infinity;
    return isStuck ? this.senders.beginningMs : watermarkMs;
  }

  #clocksAt(watermarkMs: number, horizon: Horizon | undefined): LaneClocks {
    const { senders, windows } = this;
    return new LaneClocks({ senders, windows, waiting: this.#waiting(), watermarkMs, horizon });
  }

  /**
   * Yields the due evaluations, oldest first, and then frees the samples that later ones do not need.
   *
   * @param horizon lets lanes whose samples are complete run ahead of the watermark
   */
  *advance(watermarkMs: number, horizon?: Horizon): Generator<DueEvaluation, void, void> {
    const clocks = this.#clocksAt(watermarkMs, horizon);
    const steps = this.#schedule.advance(this.#markOf(watermarkMs, horizon), clocks);
    const longMs = this.#schedule.oldestMs((position, { leaves }) =>
      longReachOf(leaves) > 0 ? slowestOf(position) : Infinity,
    );
    const lastFirst = new Map(steps.flatMap((step) => (step.isContinuation ? [] : [[step.group, step] as const])));
    for (const step of steps) {
      const leaves = this.#engine.leavesOf(step);
      const senders = [...new Set(step.lanes.map(leadingLaneOf))].flatMap((lane) => clocks.sendersOf(lane));
      const run = (): SourceEvaluation => this.#evaluate(step, senders);
      const waits = step === lastFirst.get(step.group) ? waitsOf(step, clocks) : [];
      yield { ...step, leaves, senders, waits, oldestMs: Math.min(step.timeMs, longMs), run };
    }
    // A sweep visits every series, so only the first and the last lane of a tick bring one about.
    if (steps.some(({ isContinuation, timeMs, position }) => !isContinuation || slowestOf(position) >= timeMs))
      this.#sweep(watermarkMs);
  }

  #sweep(watermarkMs: number): void {
    const schedule = this.#schedule;
    const { stopMs } = this.#waiting();
    const hasAlerts = stopMs > 0 && this.#groups.some((group) => hasAlertingRules(group) && !hasLanePerCluster(group));
    const keptFromMs = new Map<Lane, number>();
    const usualMs = Math.max(watermarkMs, this.senders.watermarkMs);
    this.#retainedFromMs = schedule.oldestMs(atOf);
    const nextOf = (tenant: string, cluster: string, pair = cluster): number => {
      const nextMs = schedule.oldestMs((position, group) =>
        recordedTimeOf(position, group.laneScheme.laneOf(tenant, cluster)),
      );
      const own = hasAlerts ? this.senders.byTenant.get(tenant)?.filter(({ name }) => name.cluster === pair) : [];
      const keptMs = Math.min(nextMs, ...(own ?? []).map((sender) => sender.keep(nextMs, stopMs) ?? nextMs));
      if (keptMs < usualMs)
        keptFromMs.set(laneOf(tenant, pair), Math.min(keptMs, keptFromMs.get(laneOf(tenant, pair)) ?? Infinity));
      return keptMs;
    };
    for (const [tenant, own] of this.senders.byTenant) for (const { name } of own) nextOf(tenant, name.cluster);
    this.windows.passTime(usualMs);
    this.windows.sweep(nextOf);
    this.keptFromMs = keptFromMs;
  }

  #evaluate(step: TickStep, senders: readonly SenderClock[]): SourceEvaluation {
    const { group, timeMs, linked, includes } = step;
    const isPerTenant = !hasLanePerCluster(group);
    const lastSeen = new Map<string, Map<string, LastSeen>>();
    const missing = new Map<Lane, number>();
    for (const sender of isAwaited(linked, group.laneScheme.kind) ? senders : []) {
      const { tenant, cluster: name } = sender.name;
      const cluster = isPerTenant ? name : (this.windows.stages.get(tenant)?.clusterOfSender(name) ?? name);
      const seen = includes(group.laneScheme.laneOf(tenant, cluster))
        ? sender.lastSeenAt(timeMs, this.#waiting().stopMs)
        : undefined;
      if (
        seen === undefined ||
        !linked.groups.some((each) => hasLanePerCluster(each) || sender.readBy(each).length > 0)
      )
        continue;
      const own = lastSeen.get(tenant) ?? new Map<string, LastSeen>();
      // The slowest shard of a cluster counts.
      if (seen.ms > (own.get(cluster)?.ms ?? Infinity)) continue;
      lastSeen.set(tenant, own.set(cluster, seen));
      if (seen.isMissing) missing.set(laneOf(tenant, cluster), seen.ms);
    }
    for (const [tenant, own] of isPerTenant ? lastSeen : []) {
      const isMissing = (sender: SenderClock): boolean =>
        sender.lastSeenAt(timeMs, this.#waiting().stopMs)?.isMissing === true;
      if (this.senders.byTenant.get(tenant)?.every(isMissing) === true)
        missing.set(laneOf(tenant, ALL_SENDERS), Math.max(...Array.from(own.values(), ({ ms }) => ms)));
    }
    const tenants = this.#engine.evaluate(step, lastSeen);
    for (const [tenant, leaf, late] of this.lateTotals.take(step)) {
      const byLeaf = tenants.get(tenant) ?? new Map<number, readonly GroupPartial[]>();
      tenants.set(tenant, byLeaf.set(leaf, [...(byLeaf.get(leaf) ?? []), ...late]));
    }
    return { group, timeMs, tenants, missing };
  }
}

function waitsOf({ group, linked, timeMs, position }: TickStep, clocks: LaneClocks): readonly Wait[] {
  const beforeMs = lastTick(group, timeMs - 1);
  const overdue = [...withoutLevelLanes(position).behind].filter(([, lastMs]) => lastMs < beforeMs);
  return overdue
    .slice(0, MAX_WAITS)
    .map(([lane, lastMs]) => clocks.waitOf(lane, linked, nextTick(group, lastMs) + group.group.queryOffsetMs));
}

function atOf({ atMs }: Position): number {
  return atMs;
}
