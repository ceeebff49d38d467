import { type PartsByLeaf } from '../merge/merge-stage.ts';
import { type Leaf, reachOf } from '../plan/leaf.ts';
import { type PlannedGroup } from '../plan/plan-groups.ts';
import { type GivenBefore, Schedule } from './schedule.ts';
import { SourceStage } from './source-stage.ts';

/** What a source came to for a group of rules at a time. */
export interface SourceEvaluation {
  readonly group: PlannedGroup;
  /** Unix ms. */
  readonly timeMs: number;
  /** Those without parts, too: rules may know something without any series. */
  readonly tenants: ReadonlyMap<string, PartsByLeaf>;
}

/** The first stage of roll-ups for one source: series of several tenants, and what is due by the source's watermark. */
export class SourceEvaluator {
  /** By identity: what the windows are kept for. */
  #leaves: ReadonlyMap<string, Leaf>;
  readonly #stages = new Map<string, SourceStage>();
  #schedule: Schedule;
  /** Evaluations at or after this time have their windows, Unix ms. */
  #keptFromMs = -Infinity;

  constructor(groups: readonly PlannedGroup[], before: GivenBefore) {
    this.#leaves = new Map(groups.flatMap(({ leaves }) => leaves.map((leaf) => [leaf.id, leaf])));
    this.#schedule = new Schedule(groups, before);
  }

  /** How far before a watermark the samples are that evaluations after it look at, ms. */
  get reachMs(): number {
    return reachOf([...this.#leaves.values()]) + this.#schedule.lagMs;
  }

  /**
   * Evaluates other groups from now on, where the windows they look at are kept, and lets go of all others.
   *
   * @returns whether they are
   */
  change(groups: readonly PlannedGroup[]): boolean {
    const schedule = new Schedule(groups, this.#schedule.given);
    const hasWindows = groups.every(({ leaves }) => leaves.every(({ id }) => this.#leaves.has(id)));
    if (!hasWindows || schedule.oldestMs < this.#keptFromMs) return false;
    this.#schedule = schedule;
    const used = new Set(groups.flatMap(({ leaves }) => leaves.map(({ id }) => id)));
    if (used.size < this.#leaves.size) {
      this.#leaves = new Map([...this.#leaves].filter(([id]) => used.has(id)));
      for (const stage of this.#stages.values()) stage.retain(new Set(this.#leaves.values()));
    }
    return true;
  }

  /** Goes on where another one is, which had the same samples. */
  succeed(before: SourceEvaluator, groups: readonly PlannedGroup[]): void {
    this.#schedule = new Schedule(groups, before.#schedule.given);
  }

  /** How many series rules select, of all tenants. */
  get series(): number {
    return [...this.#stages.values()].reduce((sum, stage) => sum + stage.series, 0);
  }

  /** The series of a tenant. */
  stageOf(tenant: string): SourceStage {
    const known = this.#stages.get(tenant);
    if (known !== undefined) return known;
    const stage = new SourceStage([...this.#leaves.values()]);
    this.#stages.set(tenant, stage);
    return stage;
  }

  /** The groups for which a sample of a series came too late: an evaluation that would have seen it was given. */
  missedBy(stage: SourceStage, series: number, timeMs: number): readonly PlannedGroup[] {
    if (timeMs > this.#schedule.newestMs) return [];
    const leaves = new Set(stage.leavesOf(series).map(({ id }) => id));
    return this.#schedule.givenSince(timeMs).filter((group) => group.leaves.some(({ id }) => leaves.has(id)));
  }

  /** Computes what has become due, the oldest first, each when it is asked for: after an outage they may be many. */
  *advance(watermarkMs: number): Generator<SourceEvaluation, void, void> {
    const due = this.#schedule.advance(watermarkMs);
    for (const { group, timeMs } of due) yield { group, timeMs, tenants: this.#evaluate(group, timeMs) };
    if (due.length === 0) return;
    this.#keptFromMs = this.#schedule.oldestMs;
    for (const [tenant, stage] of this.#stages) {
      stage.sweep(this.#keptFromMs);
      if (stage.series === 0 && !stage.isHeard(this.#keptFromMs)) this.#stages.delete(tenant);
    }
  }

  #evaluate({ leaves }: PlannedGroup, timeMs: number): ReadonlyMap<string, PartsByLeaf> {
    const places = new Map(leaves.map(({ id }, index) => [id, index]));
    const wanted = new Set([...this.#leaves.values()].filter(({ id }) => places.has(id)));
    const tenants = [...this.#stages].flatMap(([tenant, stage]): [string, PartsByLeaf][] => {
      const parts = stage.evaluate(timeMs, wanted).filter(({ groups }) => groups.length > 0);
      if (parts.length === 0 && !stage.isHeard(timeMs)) return [];
      return [[tenant, new Map(parts.map(({ leaf, groups }) => [places.get(leaf.id) ?? -1, groups]))]];
    });
    return new Map(tenants);
  }
}
