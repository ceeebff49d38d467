import type { GroupPartial, PartialsByLeaf } from '../aggregate/aggregator.ts';
import { dueRules, isEvaluation, type PlannedGroup } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { sourceLeavesOf } from '../plan/twins.ts';
import { LateTotals } from './late-totals.ts';
import { type Completeness, type Evaluation, Schedule, type SourceProgress } from './schedule.ts';
import { type Horizon, Senders } from './senders.ts';
import type { SourceStage } from './source-stage.ts';
import { TenantWindows } from './tenant-windows.ts';

/** One source partition's partials for one evaluation of a rule group. */
export interface SourceEvaluation extends Evaluation {
  /** Tenants without partials are included, because rules like `absent` yield results without any series. */
  readonly tenants: ReadonlyMap<string, PartialsByLeaf>;
}

/** An evaluation that is due. The covers of its long windows must be loaded before it runs. */
export interface DueEvaluation extends Evaluation {
  readonly leaves: readonly Leaf[];
  /** The time of the oldest evaluation that has not run, including this one. */
  readonly oldestMs: number;
  readonly run: () => SourceEvaluation;
}

const NONE: readonly Evaluation[] = [];

/** Runs the source stage for all tenants of one partition, driven by its watermark. */
export class SourceEvaluator {
  readonly windows: TenantWindows;
  readonly senders = new Senders();
  lateTotals = new LateTotals();
  #schedule: Schedule;
  /** Windows are complete for evaluations at or after this time, Unix ms. */
  #retainedFromMs = -Infinity;

  constructor(groups: readonly PlannedGroup[], progress: SourceProgress) {
    this.windows = new TenantWindows(groups.flatMap(sourceLeavesOf));
    this.#schedule = new Schedule(groups, progress);
  }

  /** The time before a watermark from which later evaluations read samples. */
  get reachMs(): number {
    return this.windows.reachMs + this.#schedule.lagMs;
  }

  /**
   * Switches to other groups and frees the windows that they do not need.
   *
   * @returns false, without switching, if they need windows that are not in memory
   */
  change(groups: readonly PlannedGroup[]): boolean {
    const schedule = new Schedule(groups, this.#schedule.progress);
    const leaves = groups.flatMap(sourceLeavesOf);
    if (!leaves.every((leaf) => this.windows.has(leaf)) || schedule.oldestMs < this.#retainedFromMs) return false;
    this.#schedule = schedule;
    this.windows.retain(leaves);
    this.lateTotals.retain(groups);
    return true;
  }

  /** Takes over the schedule of an evaluator that has consumed the same samples. */
  takeOver(previous: SourceEvaluator, groups: readonly PlannedGroup[]): void {
    this.#schedule = new Schedule(groups, previous.#schedule.progress);
    this.lateTotals = previous.lateTotals;
    this.lateTotals.retain(groups);
  }

  /** Returns the last evaluation of each group for which a sample is late, because that one should have covered it. */
  missedBy(stage: SourceStage, series: number, timeMs: number): readonly Evaluation[] {
    if (timeMs > this.#schedule.newestMs) return NONE;
    const leaves = new Set(stage.leavesOf(series).map(({ id }) => id));
    return this.#schedule.emittedSince(timeMs).filter(({ group }) => group.leaves.some(({ id }) => leaves.has(id)));
  }

  /** Whether a sample of this time is late for a cumulative output. */
  addsLate(timeMs: number): boolean {
    if (timeMs > this.#schedule.newestMs) return false;
    return this.#schedule.emittedSince(timeMs).some(({ group }) => group.isCumulative);
  }

  /** Whether {@link advance} would do anything. */
  hasDue(watermarkMs: number, horizon?: Horizon): boolean {
    // The clock alone mostly gives the answer, which spares a look at every series.
    if (!this.#schedule.hasDue(Math.max(watermarkMs, horizon?.atMs ?? -Infinity))) return false;
    return this.#schedule.hasDue(this.#markOf(watermarkMs, horizon), this.#completenessAt(horizon));
  }

  /** Every merge partition waits for this source, so it must begin even if no watermark comes. */
  #markOf(watermarkMs: number, horizon: Horizon | undefined): number {
    const isStuck = watermarkMs === -Infinity && horizon !== undefined && this.#schedule.newestMs === -Infinity;
    return isStuck ? this.senders.beginningMs : watermarkMs;
  }

  #completenessAt(horizon: Horizon | undefined): Completeness | undefined {
    return horizon && this.senders.completeness(this.windows.stages.values(), horizon);
  }

  /**
   * Yields the due evaluations, oldest first, and then frees the samples that later ones do not need.
   *
   * @param horizon lets groups whose samples are complete run ahead of the watermark
   */
  *advance(watermarkMs: number, horizon?: Horizon): Generator<DueEvaluation, void, void> {
    const due = this.#schedule.advance(this.#markOf(watermarkMs, horizon), this.#completenessAt(horizon));
    if (due.length === 0) return;
    const nextMs = this.#schedule.oldestMs;
    for (const { group, timeMs } of due) {
      const leaves = dueLeaves(group, timeMs);
      const run = (): SourceEvaluation => ({ group, timeMs, tenants: this.#evaluate(group, leaves, timeMs) });
      yield { group, timeMs, leaves, oldestMs: Math.min(timeMs, nextMs), run };
    }
    this.#retainedFromMs = nextMs;
    this.windows.sweep(nextMs);
  }

  #evaluate(group: PlannedGroup, leaves: readonly Leaf[], timeMs: number): ReadonlyMap<string, PartialsByLeaf> {
    const all = sourceLeavesOf(group);
    const tenants = [...this.windows.stages].flatMap(
      ([tenant, stage]): [string, Map<number, readonly GroupPartial[]>][] => {
        const partials = leaves
          .map((leaf) => [all.findIndex(({ id }) => id === leaf.id), stage.evaluate(timeMs, leaf)] as const)
          .filter(([, groups]) => groups.length > 0);
        const isActive = stage.hasBegun(timeMs) && stage.isActive(timeMs);
        return partials.length === 0 && !isActive ? [] : [[tenant, new Map(partials)]];
      },
    );
    const byTenant = new Map(tenants);
    for (const [tenant, leaf, late] of this.lateTotals.take(group, timeMs)) {
      const byLeaf = byTenant.get(tenant) ?? new Map<number, readonly GroupPartial[]>();
      byTenant.set(tenant, byLeaf.set(leaf, [...(byLeaf.get(leaf) ?? []), ...late]));
    }
    return byTenant;
  }
}

function dueLeaves(group: PlannedGroup, timeMs: number): readonly Leaf[] {
  if (group.stepsMs.length === 0) return sourceLeavesOf(group);
  const ids = new Set(dueRules(group, timeMs).flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
  const twins = isEvaluation(group, timeMs) ? (group.twinLeaves ?? []) : [];
  return [...group.leaves.filter(({ id }) => ids.has(id)), ...twins];
}
