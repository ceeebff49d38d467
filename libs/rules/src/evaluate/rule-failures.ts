// Which rules fail because leaves have given way to the memory budget, and how a source tells the merge stage.
import { labelValue } from '@tandem/promql';
import type { GroupPartial } from '@tandem/promql/aggregate';
import { entryOf } from '@tandem/runtime/maps';

import { CLUSTER } from '../plan/per-cluster.ts';
import type { PlannedGroup, PlannedRule } from '../plan/planned-group.ts';
import type { Leaf } from '../plan/program.ts';
import { isAlerting, isSubqueryMetric } from '../plan/rule.ts';
import { type RuleReads, windowsOf } from '../plan/rule-reads.ts';
import { LONGEST_WAIT_MS, type Shortage, type Shortages, waitAfterGapOf } from './shortages.ts';

const PROBLEM = '__tandem_problem__';
const CAUSE = { cluster: '__tandem_problem_cluster__', label: '__tandem_problem_label__' };

export interface RuleFailure {
  /** Without it, the rule fails in all clusters. */
  readonly cluster: string | undefined;
  readonly problem: string;
  /** It is set if the problem is a lack of memory. */
  readonly cause?: Pick<Shortage, 'cluster' | 'label'>;
}

/** For how long a rule still depends on what a leaf has lacked, through the rules in between. */
interface Delay {
  /** The ranges with which they read each other. */
  readonly rangesMs: number;
  /** Their intervals. Even after the longest wait, a rule returns only once those that it reads have results. */
  readonly intervalsMs: number;
}

/** By leaf id. */
type Dependence = ReadonlyMap<string, Delay>;

const NO_DELAY: Delay = { rangesMs: 0, intervalsMs: 0 };

/** Knows the leaves of one stage on which each rule depends, also through the recorded series that it reads. */
export class RuleFailures {
  readonly groups: readonly PlannedGroup[];
  readonly #stage: 'source' | 'history';
  readonly #groupOf = new Map<PlannedRule, PlannedGroup>();
  readonly #ruleOf = new Map<RuleReads | undefined, PlannedRule>();
  readonly #dependences = new Map<PlannedRule, Dependence>();

  constructor(groups: readonly PlannedGroup[], stage: 'source' | 'history') {
    this.groups = groups;
    this.#stage = stage;
  }

  /** Returns the shortages that make a rule or subquery fail at a time. */
  causesOf(rule: PlannedRule, shortages: Shortages, timeMs: number): readonly Shortage[] {
    if (shortages.isEmpty) return [];
    const dependence = this.#dependenceOf(rule);
    return shortages.all.filter(({ leaf, takenFromMs, wholeFromMs }) => {
      const delay = dependence.get(leaf.id);
      if (delay === undefined) return false;
      const waitsUntilMs = Math.min(wholeFromMs + delay.rangesMs, takenFromMs + LONGEST_WAIT_MS);
      return timeMs < Math.max(wholeFromMs, waitsUntilMs) + delay.intervalsMs;
    });
  }

  of(rule: PlannedRule, shortages: Shortages, timeMs: number): readonly RuleFailure[] {
    return this.causesOf(rule, shortages, timeMs).map((shortage) => {
      const isApart = shortage.leaf.perCluster !== undefined && this.#groupOf.get(rule)?.group.perCluster !== undefined;
      return { cluster: isApart ? shortage.cluster : undefined, problem: problemOf(shortage), cause: shortage };
    });
  }

  /** Returns the failures of a group as partials. Their numbers are the rule's place, and 1 if all clusters fail. */
  marksOf(
    group: PlannedGroup,
    shortages: Shortages,
    timeMs: number,
    isInStep: (cluster: string) => boolean,
  ): readonly GroupPartial[] {
    if (shortages.isEmpty) return [];
    return withSubqueries(group).flatMap((rule, place) =>
      this.of(rule, shortages, timeMs)
        .filter(({ cluster = '' }) => isInStep(cluster))
        .map((failure) => markOf(failure, place)),
    );
  }

  #dependenceOf(rule: PlannedRule): Dependence {
    const known = this.#dependences.get(rule);
    if (known !== undefined) return known;
    if (this.#groupOf.size === 0) this.#indexRules();
    const own = new Map(this.#leavesOf(rule).map(({ id }) => [id, NO_DELAY]));
    // A cycle of rules ends here.
    this.#dependences.set(rule, own);
    for (const window of rule.reads === undefined ? [] : windowsOf(rule.reads)) {
      const waitMs = waitAfterGapOf(window.leaf, window.reachMs);
      for (const source of window.sources) {
        const writer = this.#writerOf(source);
        for (const [id, delay] of writer === undefined || writer === rule ? [] : this.#dependenceOf(writer)) {
          const { rangesMs, intervalsMs } = own.get(id) ?? NO_DELAY;
          own.set(id, {
            rangesMs: Math.max(rangesMs, delay.rangesMs + waitMs),
            intervalsMs: Math.max(intervalsMs, delay.intervalsMs + source.intervalMs),
          });
        }
      }
    }
    return own;
  }

  /** A reload may keep a group from the plan before, so its rules are also found by their keys. */
  #writerOf(source: RuleReads): PlannedRule | undefined {
    const isSame = ({ reads }: PlannedRule): boolean => reads?.key === source.key && reads.alias === source.alias;
    return this.#ruleOf.get(source) ?? [...this.#ruleOf.values()].find(isSame);
  }

  #indexRules(): void {
    for (const group of this.groups) {
      for (const rule of withSubqueries(group)) {
        this.#groupOf.set(rule, group);
        this.#ruleOf.set(rule.reads, rule);
      }
    }
  }

  #leavesOf(planned: PlannedRule): readonly Leaf[] {
    if (this.#stage === 'history') return planned.historyLeaves ?? [];
    const group = this.#groupOf.get(planned);
    // A result whose duplicate went unseen would reach the targets twice.
    const duplicates = isAlerting(planned.rule) ? [] : (group?.duplicateLeaves ?? []);
    const own = duplicates.filter(({ program }) => program.metric === planned.rule.record);
    return [...(planned.leaves ?? group?.leaves ?? []), ...own];
  }
}

/** Reads the marks that the sources have sent for a group. */
export function failuresIn(
  group: PlannedGroup,
  marks: readonly GroupPartial[],
): ReadonlyMap<PlannedRule, readonly RuleFailure[]> {
  const rules = marks.length === 0 ? [] : withSubqueries(group);
  const failures = new Map<PlannedRule, RuleFailure[]>();
  for (const { labels, partial } of marks) {
    const rule = rules[partial.numbers[0] ?? NaN];
    const cluster = partial.numbers[1] === 1 ? undefined : labelValue(labels, CLUSTER);
    const cause = { cluster: labelValue(labels, CAUSE.cluster), label: labelValue(labels, CAUSE.label) };
    if (rule !== undefined)
      entryOf(failures, rule, () => []).push({ cluster, problem: labelValue(labels, PROBLEM), cause });
  }
  return failures;
}

function markOf({ cluster, problem, cause }: RuleFailure, place: number): GroupPartial {
  const lane = cluster === undefined || cluster === '' ? [] : [{ name: CLUSTER, value: cluster }];
  const numbers = [place, Number(cluster === undefined)];
  const about = [
    { name: PROBLEM, value: problem },
    { name: CAUSE.cluster, value: cause?.cluster ?? '' },
    { name: CAUSE.label, value: cause?.label ?? '' },
  ].filter(({ value }) => value !== '');
  return { labels: [...lane, ...about], partial: { numbers } };
}

function withSubqueries({ rules }: PlannedGroup): readonly PlannedRule[] {
  return rules.flatMap((rule) => [...(rule.subqueries ?? []), rule]);
}

/** Returns the clause that names the label that grew, if that is known. */
export function blameOf(label: string): string {
  return label === '' ? '' : `, as the label ${JSON.stringify(label)} has too many values`;
}

function problemOf({ leaf, cluster, label }: Shortage): string {
  const place = cluster === '' ? '' : ` in cluster ${JSON.stringify(cluster)}`;
  const { metric = 'a selector' } = leaf.program;
  const series = `the series of ${isSubqueryMetric(metric) ? 'a subquery' : metric}${place}`;
  const end = leaf.long === undefined ? 'a whole window of them fits' : 'they have fitted for five minutes';
  return `${series} exceeded the memory budget${blameOf(label)}: the rule returns once ${end}`;
}
