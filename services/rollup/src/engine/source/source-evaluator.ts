import type { PartialsByLeaf } from '../aggregate/aggregator.ts';
import type { PlannedGroup } from '../plan/plan-groups.ts';
import { type Leaf, reachOf } from '../plan/program.ts';
import { Schedule, type SourceProgress } from './schedule.ts';
import { SourceStage } from './source-stage.ts';

/** One source partition's partials for one evaluation of a rule group. */
export interface SourceEvaluation {
  readonly group: PlannedGroup;
  /** Unix ms. */
  readonly timeMs: number;
  /** Tenants without partials are included, because rules like `absent` yield results without any series. */
  readonly tenants: ReadonlyMap<string, PartialsByLeaf>;
}

/** Runs the source stage for all tenants of one partition, driven by its watermark. */
export class SourceEvaluator {
  /** The leaves whose windows are kept, by id. */
  #leaves: ReadonlyMap<string, Leaf>;
  readonly #stages = new Map<string, SourceStage>();
  #schedule: Schedule;
  /** Windows are complete for evaluations at or after this time, Unix ms. */
  #retainedFromMs = -Infinity;

  constructor(groups: readonly PlannedGroup[], progress: SourceProgress) {
    this.#leaves = new Map(groups.flatMap(({ leaves }) => leaves.map((leaf) => [leaf.id, leaf])));
    this.#schedule = new Schedule(groups, progress);
  }

  /** The time before a watermark from which later evaluations read samples. */
  get reachMs(): number {
    return reachOf([...this.#leaves.values()]) + this.#schedule.lagMs;
  }

  /**
   * Switches to other groups and frees the windows that they do not need.
   *
   * @returns false, without switching, if they need windows that are not in memory
   */
  change(groups: readonly PlannedGroup[]): boolean {
    const schedule = new Schedule(groups, this.#schedule.progress);
    const hasWindows = groups.every(({ leaves }) => leaves.every(({ id }) => this.#leaves.has(id)));
    if (!hasWindows || schedule.oldestMs < this.#retainedFromMs) return false;
    this.#schedule = schedule;
    const used = new Set(groups.flatMap(({ leaves }) => leaves.map(({ id }) => id)));
    if (used.size < this.#leaves.size) {
      this.#leaves = new Map([...this.#leaves].filter(([id]) => used.has(id)));
      for (const stage of this.#stages.values()) stage.retain(new Set(this.#leaves.values()));
    }
    return true;
  }

  /** Takes over the schedule of an evaluator that has consumed the same samples. */
  takeOver(previous: SourceEvaluator, groups: readonly PlannedGroup[]): void {
    this.#schedule = new Schedule(groups, previous.#schedule.progress);
  }

  /** The number of selected series across all tenants. */
  get series(): number {
    return [...this.#stages.values()].reduce((sum, stage) => sum + stage.series, 0);
  }

  stageOf(tenant: string): SourceStage {
    const existing = this.#stages.get(tenant);
    if (existing !== undefined) return existing;
    const stage = new SourceStage([...this.#leaves.values()]);
    this.#stages.set(tenant, stage);
    return stage;
  }

  /** Returns the groups for which a sample is late, meaning that an evaluation covering it was already emitted. */
  missedBy(stage: SourceStage, series: number, timeMs: number): readonly PlannedGroup[] {
    if (timeMs > this.#schedule.newestMs) return [];
    const leaves = new Set(stage.leavesOf(series).map(({ id }) => id));
    return this.#schedule.emittedSince(timeMs).filter((group) => group.leaves.some(({ id }) => leaves.has(id)));
  }

  /** Yields the due evaluations, oldest first. They are computed lazily, because an outage can leave many. */
  *advance(watermarkMs: number): Generator<SourceEvaluation, void, void> {
    const due = this.#schedule.advance(watermarkMs);
    for (const { group, timeMs } of due) yield { group, timeMs, tenants: this.#evaluate(group, timeMs) };
    if (due.length === 0) return;
    this.#retainedFromMs = this.#schedule.oldestMs;
    for (const [tenant, stage] of this.#stages) {
      stage.sweep(this.#retainedFromMs);
      if (stage.series === 0 && !stage.isActive(this.#retainedFromMs)) this.#stages.delete(tenant);
    }
  }

  #evaluate({ leaves }: PlannedGroup, timeMs: number): ReadonlyMap<string, PartialsByLeaf> {
    const indexes = new Map(leaves.map(({ id }, index) => [id, index]));
    const groupLeaves = new Set([...this.#leaves.values()].filter(({ id }) => indexes.has(id)));
    const tenants = [...this.#stages].flatMap(([tenant, stage]): [string, PartialsByLeaf][] => {
      const partials = stage.evaluate(timeMs, groupLeaves).filter(({ groups }) => groups.length > 0);
      if (partials.length === 0 && !stage.isActive(timeMs)) return [];
      return [[tenant, new Map(partials.map(({ leaf, groups }) => [indexes.get(leaf.id) ?? -1, groups]))]];
    });
    return new Map(tenants);
  }
}
