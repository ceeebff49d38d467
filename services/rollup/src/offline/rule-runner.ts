import type { PartialsByLeaf } from '@tandem/promql/aggregate';
import type { External } from '@tandem/rules/alerts';
import { onTime, SourceStage } from '@tandem/rules/evaluate';
import { dueRules, nextTick, type PlannedGroup, type PlannedRule, reachOf } from '@tandem/rules/groups';
import { levelAt, PER_TENANT } from '@tandem/rules/lanes';
import { type LaneOutcome, MergeRules, type RecordedHistory } from '@tandem/rules/merge';

import { GroupState } from '../merge/group-state.ts';

const TENANT = '';
const NO_LIMITS = { timeoutMs: Infinity, maxPending: Infinity };
/** No two evaluations of a group with this interval fall into any real time. */
export const ONLY_ONCE_MS = 2 ** 50;

export interface RunOptions {
  /** Returns the time (Unix ms) from which a group is evaluated. */
  readonly fromMs: (group: PlannedGroup) => number;
  /** The steps of subqueries begin as much earlier as their windows need, but not before this time. */
  readonly stepsFromMs?: number;
  readonly external?: External | undefined;
}

/** What a group has computed at an evaluation, or at a step of its subqueries. */
export interface Tick extends LaneOutcome {
  readonly group: PlannedGroup;
  readonly timeMs: number;
}

interface Run {
  readonly group: PlannedGroup;
  readonly state: GroupState;
  nextMs: number;
  /** Its ticks end before this time. */
  readonly untilMs: number;
}

/**
 * Runs both stages of the engine on one tenant's samples, without a log or a clock. It holds all windows in memory, so
 * its groups must have been planned without long windows.
 */
export class RuleRunner {
  /** Takes the samples. Those of an evaluation must be there before it runs. */
  readonly input: SourceStage;
  readonly #groups: readonly PlannedGroup[];
  readonly #history: RecordedHistory;
  #runs: readonly Run[] = [];

  constructor(groups: readonly PlannedGroup[]) {
    this.#groups = groups;
    this.input = new SourceStage(groups.flatMap(({ leaves }) => leaves));
    this.#history = new MergeRules().newHistory(groups);
  }

  begin({ fromMs, stepsFromMs = -Infinity, external }: RunOptions): void {
    const runOf = (group: PlannedGroup, planned: PlannedGroup, firstMs: number, untilMs: number): Run => {
      // The runs of a group must not share their alerts.
      const engine = new MergeRules();
      engine.reset(external);
      const state = new GroupState({
        // All clusters have their samples at once here.
        planned: { ...planned, laneScheme: PER_TENANT },
        sources: 1,
        limits: NO_LIMITS,
        isPrimary: true,
        hasBegun: false,
        last: { position: levelAt(-Infinity) },
        engine,
      });
      return { group, state, nextMs: nextTick(planned, firstMs - 1), untilMs };
    };
    this.#runs = this.#groups.flatMap((group) => {
      const firstMs = fromMs(group);
      const onlySteps = { ...group, group: { ...group.group, intervalMs: ONLY_ONCE_MS, evaluationOffsetMs: firstMs } };
      const earlierMs = Math.max(stepsFromMs, firstMs - Math.max(0, ...group.rules.map(subqueryReachOf)));
      return [runOf(group, onlySteps, earlierMs, firstMs), runOf(group, group, firstMs, Infinity)];
    });
  }

  /**
   * Yields ticks in the service's order, and frees the samples that they leave behind. Times are Unix ms.
   *
   * @param completeMs a tick runs if its time plus its group's query offset is not after this
   * @param lastMs later ticks never run
   */
  *advance(completeMs: number, lastMs: number = completeMs): Generator<Tick, void, void> {
    const openRuns = (): readonly Run[] => this.#runs.filter(({ nextMs, untilMs }) => nextMs < untilMs);
    for (;;) {
      const runs = openRuns().filter((run) => run.nextMs <= lastMs && dueMsOf(run) <= completeMs);
      if (runs.length === 0) return;
      const oldestMs = openRuns().reduce((leastMs, { nextMs }) => Math.min(leastMs, nextMs), Infinity);
      this.input.sweep(oldestMs);
      this.#history.windows.sweep(() => oldestMs);
      const dueMs = runs.reduce((leastMs, run) => Math.min(leastMs, dueMsOf(run)), Infinity);
      for (const run of runs.filter((each) => dueMsOf(each) === dueMs)) yield* this.#tick(run);
    }
  }

  *#tick(run: Run): Generator<Tick, void, void> {
    const { state, nextMs: timeMs } = run;
    run.nextMs = nextTick(state.planned, timeMs);
    const lanes = new Map([[TENANT, this.#partialsAt(state.planned, timeMs)]]);
    const evaluation = { timeMs, lanes, includes: () => true, missing: new Map(), position: levelAt(timeMs) };
    for (const outcome of state.evaluate(evaluation, this.#history)) {
      yield { ...outcome, group: run.group, timeMs };
      this.#history.of(TENANT).add(timeMs, [], outcome.ended);
    }
  }

  #partialsAt(planned: PlannedGroup, timeMs: number): PartialsByLeaf {
    const due = new Set(dueRules(planned, timeMs).flatMap(({ leaves = [] }) => leaves.map(({ id }) => id)));
    return onTime(planned, (leaf) => (due.has(leaf.id) ? this.input.evaluate(timeMs, leaf) : []));
  }
}

function dueMsOf({ group, nextMs }: Run): number {
  return nextMs + group.group.queryOffsetMs;
}

/** Nested windows add up. The sum is also enough for subqueries that lie side by side. */
function subqueryReachOf(rule: PlannedRule): number {
  const { subqueries = [] } = rule;
  if (subqueries.length === 0) return 0;
  return [rule, ...subqueries].reduce((sum, { historyLeaves = [] }) => sum + reachOf(historyLeaves), 0);
}
