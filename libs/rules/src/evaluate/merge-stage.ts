import { clusterOfSeries, type Label, labelsOfCluster, sharedLabel } from '@tandem/prometheus/series';
import {
  distinct,
  type Element,
  EvaluationError,
  groupByLabels,
  joined,
  type LastRecorded,
  SeriesSet,
  TYPE_AND_UNIT,
} from '@tandem/promql';
import { type GroupPartial, type PartialsByLeaf, singleAggregator } from '@tandem/promql/aggregate';
import { entryOf } from '@tandem/runtime/maps';

import { laneOf } from '../lanes/lanes.ts';
import type { Alerting } from '../plan/alerting.ts';
import type { Lack } from '../plan/losses.ts';
import { clusterLabelOf } from '../plan/per-cluster.ts';
import { dueSubqueries, isEvaluation, type PlannedGroup, type PlannedRule } from '../plan/planned-group.ts';
import type { Clusters, Inputs, Leaf, Origins, RuleCluster } from '../plan/program.ts';
import { isAlerting, isRecordedAs, recordElements, storable, withinLimit } from '../plan/rule.ts';
import { overLimitProblem } from '../plan/tenant-leaves.ts';
import { ClusterShares, describeFailures, type Partials } from './cluster-shares.ts';
import { seriesOfFailedStep } from './failed-steps.ts';
import type { InlinedResults } from './inlined-results.ts';
import type { TenantHistory } from './recorded-history.ts';
import { failuresIn, type RuleFailure } from './rule-failures.ts';
import { hasViews, indexOfFailures, viewReader } from './views.ts';
import { type Fill, outcomeDuring, withheldOutcome } from './withheld.ts';

/** The result of one rule evaluation in one merge partition. */
export type RuleOutcome =
  | {
      readonly ok: true;
      readonly elements: readonly Element[];
      /** The reason some results were not recorded. */
      readonly problem?: string;
      /** The previous series of the clusters in which the rule has failed. They do not go stale. */
      readonly kept?: readonly Element[];
      /** The series that an alerting rule has ended. */
      readonly ended?: readonly (readonly Label[])[];
      /** It is set if the problem is no failure: the log has lost its samples, or is being read for its past. */
      readonly withheldFor?: 'loss' | 'fill';
      /** The results that only the history gets, for alerts. */
      readonly unstored?: readonly Element[];
    }
  /** Prometheus would fail this evaluation, so nothing is recorded. */
  | { readonly ok: false; readonly problem: string };

/** What a group computes at one tick. */
export interface TickOutcome {
  /** One outcome per rule, or none if only subqueries were due. */
  readonly outcomes: readonly RuleOutcome[];
  /** The outcomes of the subqueries that were due, each with the rule that contains it. */
  readonly steps: readonly { readonly of: PlannedRule; readonly outcome: RuleOutcome }[];
}

interface EvaluationContext {
  /** It decides which label names the cluster. */
  readonly tenant?: string;
  /** Unix ms. */
  readonly timeMs: number;
  /** Whether this is the primary partition, which handles results without labels. */
  readonly isPrimary: boolean;
  /** Whether no source has had recent samples of the tenant. Only rules that still find recorded series run then. */
  readonly isInactive?: boolean;
  /** The history that rules read and add to. Only the primary partition has one. */
  readonly history?: TenantHistory | undefined;
  /** It is set in a provisional pass, and takes the results of the recording rules in place of the history. */
  readonly provisional?: Pick<TenantHistory, 'add'> | undefined;
  /** Tells whose series a leaf reads from the history, if clusters are missing. */
  readonly originsInHistory?: ((leaf: Leaf) => Origins) | undefined;
  /** Returns the previous output of the rule at an index, if known. */
  readonly lastOf?: (rule: number) => LastRecorded;
  /** Without it, a rule fails with those that are inlined into it. */
  readonly inlined?: InlinedResults;
  /** Tells whether a rule depends on lost samples. */
  readonly lackOf?: ((rule: PlannedRule) => Lack | undefined) | undefined;
  /** Tells where a rule fails because this partition has had no memory for its partials. */
  readonly failuresOf?: (rule: PlannedRule) => readonly RuleFailure[];
  /** The recording rules that depend on a window which is being filled. */
  readonly fills?: ReadonlyMap<PlannedRule, Fill> | undefined;
  /** Returns the previous results of the rule at an index that only the history has got. */
  readonly unstoredOf?: (rule: number) => readonly Element[];
  /** Evaluates alerting rules. Without it they are passed over, as outside the primary and in a replay. */
  readonly alerts?:
    | { run(rule: PlannedRule, alerting: Alerting, inputs: Inputs | undefined, lack?: Lack): RuleOutcome }
    | undefined;
}

const NO_RESULTS: RuleOutcome = { ok: true, elements: [] };
const NOTHING_RECORDED: LastRecorded = { series: [], isReplayed: false };

/**
 * Runs the merge stage. It merges the partials that all source partitions sent to one merge partition and evaluates
 * the group's rules on them. Partials are merged in order, so the same input gives the same numbers.
 */
export function evaluateRules(
  planned: PlannedGroup,
  partials: PartialsByLeaf,
  context: EvaluationContext,
): TickOutcome {
  const { timeMs, history, provisional = history, lastOf } = context;
  const marked = failuresIn(planned, partials.get(indexOfFailures(planned)) ?? []);
  const failuresOf = (rule: PlannedRule): readonly RuleFailure[] => [
    ...(marked.get(rule) ?? []),
    ...(context.failuresOf?.(rule) ?? []),
  ];
  const inputsFor = inputsOfRules(planned, partials, { ...context, failuresOf });
  const withRules = isEvaluation(planned, timeMs);
  const outcomes: RuleOutcome[] = [];
  const steps: TickOutcome['steps'][number][] = [];
  for (const [index, rule] of planned.rules.entries()) {
    history?.turnTo(undefined);
    for (const subquery of dueSubqueries(rule, timeMs)) {
      if (context.lackOf?.(subquery)?.of === 'samples') history?.lackResult(subquery.rule.record, timeMs);
      if (!runs(subquery, context)) continue;
      const outcome = evaluateRule(subquery, inputsFor(subquery), 0);
      if (outcome.ok) provisional?.add(timeMs, outcome.elements);
      steps.push({ of: rule, outcome });
      // The history's own failures leave no such series, or a rule that reads itself would fail for ever.
      const failed = context.isPrimary ? seriesOfFailedStep(subquery.rule.record, timeMs, failuresOf(subquery)) : [];
      if (failed.length === 0) continue;
      provisional?.add(timeMs, failed);
      steps.push({ of: rule, outcome: { ok: true, elements: failed } });
    }
    if (!withRules) continue;
    history?.turnTo(index);
    const last = lastOf?.(index) ?? NOTHING_RECORDED;
    const { alerting } = rule.rule;
    const lack = context.lackOf?.(rule);
    if (history !== undefined && alerting === undefined && rule.isInHistory === true) {
      if (lack?.of === 'samples' || failuresOf(rule).length > 0) history.lackResult(rule.rule.record, timeMs);
    }
    const own = runs(rule, context) ? { ...inputsFor(rule), last } : undefined;
    const outcome =
      (alerting
        ? context.alerts?.run(rule, alerting, own, lack)
        : own && evaluateRule(rule, own, planned.group.limit)) ?? NO_RESULTS;
    // A failed rule records nothing, not even stale markers, so its series stay as they were.
    if (outcome.ok && rule.isInHistory === true) {
      const inHistory = last.series.concat(context.unstoredOf?.(index) ?? []);
      (alerting ? history : provisional)?.add(
        timeMs,
        outcome.elements,
        outcome.ended ??
          endedSeries(inHistory, [...outcome.elements, ...(outcome.kept ?? [])], planned.rules.slice(index + 1)),
      );
    }
    const fill = context.fills?.get(rule);
    const filled = fill !== undefined && outcome.ok ? outcomeDuring(fill, rule, outcome.elements, last) : outcome;
    outcomes.push(withheldOutcome(rule, lack, last) ?? filled);
  }
  return { outcomes, steps };
}

function runs(planned: PlannedRule, context: EvaluationContext): boolean {
  const { rule, isInHistory, outlastsInput, historyLeaves = [] } = planned;
  const { isInactive, history, provisional, timeMs } = context;
  if (context.lackOf?.(planned)?.of === 'samples') return false;
  // A provisional result is of use only to the rules that read it.
  if (provisional !== undefined && isInHistory !== true && !isAlerting(rule)) return false;
  if (isInactive !== true) return true;
  return outlastsInput === true && historyLeaves.some((leaf) => (history?.evaluate(leaf, timeMs).length ?? 0) > 0);
}

function evaluateRule(planned: PlannedRule, inputs: Inputs, limit: number): RuleOutcome {
  const { rule, program } = planned;
  const { clusters, cluster } = inputs;
  if (clusters !== undefined) return evaluateInEachCluster(planned, clusters, inputs.last, limit);
  try {
    return dropUnstorable(withinLimit(recordElements(program(inputs), rule, cluster), limit));
  } catch (error) {
    if (error instanceof EvaluationError) return { ok: false, problem: error.message };
    throw error;
  }
}

/** A failure concerns only its own cluster. */
function evaluateInEachCluster(
  planned: PlannedRule,
  { name, inputs }: Clusters,
  last: LastRecorded,
  limit: number,
): RuleOutcome {
  const all = Array.from(inputs, ([value, own]) => ({
    cluster: { name, value },
    outcome: evaluateRule(planned, planned.rule.record === '' ? { ...own, last } : own, limit),
  }));
  const elements = joined(all.map(({ outcome }) => (outcome.ok ? outcome.elements : [])));
  const problem = describeFailures(all.map(({ cluster, outcome }) => ({ cluster, error: outcome.problem })));
  if (problem === undefined) return { ok: true, elements };
  const failed = new Set(all.flatMap(({ cluster, outcome }) => (outcome.ok ? [] : [cluster.value])));
  const kept = [...last.series.values()].filter(({ labels }) => failed.has(clusterOfSeries(labels, name)));
  return { ok: true, elements, problem, kept };
}

/** Returns the series that a rule no longer records, except those that a later rule of its group may take over. */
function endedSeries(
  last: readonly Element[],
  elements: readonly Element[],
  laterRules: readonly PlannedRule[],
): readonly (readonly Label[])[] {
  const current = new SeriesSet(elements);
  return last
    .filter(({ labels }) => !current.has(labels) && !laterRules.some(({ rule }) => isRecordedAs(rule, labels)))
    .map(({ labels }) => labels);
}

/** Returns a function that gives a rule its inputs, just before it runs. */
function inputsOfRules(
  planned: PlannedGroup,
  partials: PartialsByLeaf,
  context: EvaluationContext,
): (rule: PlannedRule) => Inputs {
  const { group } = planned;
  const { timeMs, isPrimary, history, tenant = '' } = context;
  const read = viewReader(planned, partials);
  const withHistory = (ofStream: Partials['ofStream']): Partials => ({
    ofStream,
    ofHistory: (leaf) => history?.evaluate(leaf, timeMs, leaf.sent && ofStream(leaf.sent.leaf)) ?? [],
  });
  const all = withHistory((leaf) => read(leaf, 'on-time', 'missing', 'late'));
  const inputs = inputsOf(all, context);
  const newest = withHistory((leaf) => read(leaf, 'on-time', 'missing', 'late-newest'));
  const isUneven = hasViews(planned, partials);
  const ofAlerts = isUneven ? inputsOf(newest, context) : inputs;
  // A source of 0.5.0 sends the newest samples only for the leaves of alerting rules.
  const newestIfSent = (leaf: Leaf): readonly GroupPartial[] =>
    (read(leaf, 'late-newest').length > 0 ? newest : all).ofStream(leaf);
  const isNewest = isUneven && context.provisional !== undefined;
  const ofOthers = isNewest ? inputsOf(withHistory(newestIfSent), context) : inputs;
  const originsOf = ({ leaves = [], historyLeaves = [] }: PlannedRule): Origins => {
    const recorded = historyLeaves.flatMap((leaf) => context.originsInHistory?.(leaf) ?? []);
    return {
      missing: [
        ...leaves.flatMap((leaf) => read(leaf, 'missing-before', 'missing')),
        ...recorded.flatMap(({ missing }) => missing),
      ],
      live: [
        ...leaves.flatMap((leaf) => read(leaf, 'on-time', 'late-newest')),
        ...recorded.flatMap(({ live }) => live),
      ],
      selectsLive:
        leaves.some((leaf) => read(leaf, 'selected').length > 0) || recorded.some(({ selectsLive }) => selectsLive),
    };
  };
  const inputsFor = (rule: PlannedRule): Inputs =>
    isAlerting(rule.rule) ? { ...ofAlerts, origins: () => originsOf(rule) } : ofOthers;
  const failuresOf = (rule: PlannedRule): readonly RuleFailure[] => {
    const limited = group.maxSeries === undefined ? [] : (rule.leaves ?? []);
    const overLimit = limited.flatMap((leaf) => overLimitProblem(leaf, all.ofStream(leaf)) ?? []);
    return [
      ...overLimit.map((problem) => ({ cluster: undefined, problem })),
      ...(context.failuresOf?.(rule) ?? []),
      ...(history?.failuresOf(rule, timeMs) ?? []),
    ];
  };
  // These failures are Tandem's own, so no reader may take them for a lack of results.
  const failing = ({ problem }: RuleFailure): Inputs => inputsOf(failingWith(problem), { timeMs, isPrimary });
  if (group.perCluster === undefined) return (rule) => failuresOf(rule).map(failing)[0] ?? inputsFor(rule);
  const name = clusterLabelOf(group.perCluster, tenant);
  // All of a cluster is in one partition, which is therefore the primary of its constants.
  const shares = new ClusterShares(all, (share, cluster) =>
    inputsOf(
      share,
      { ...context, isPrimary: true },
      { name: cluster, labels: labelsOfCluster(cluster, name).map(sharedLabel) },
    ),
  );
  return (rule) => {
    const byCluster = shares.inputsFor(rule, group.isLabel);
    for (const failure of failuresOf(rule)) {
      if (failure.cluster === undefined) return failing(failure);
      byCluster.set(failure.cluster, failing(failure));
    }
    return { ...inputs, clusters: { name, inputs: byCluster } };
  };
}

function failingWith(problem: string): Partials {
  const fail = (): never => {
    throw new EvaluationError(problem);
  };
  return { ofStream: fail, ofHistory: fail };
}

function inputsOf(
  { ofStream, ofHistory }: Partials,
  { timeMs, isPrimary, tenant = '', inlined: kept }: EvaluationContext,
  cluster?: RuleCluster,
): Inputs {
  const merged = new Map<string, readonly Element[]>();
  const elementsOf = (leaf: Leaf): readonly Element[] =>
    entryOf(merged, leaf.id, () => mergePartials(leaf, ofStream(leaf)));
  const historyOf: Inputs['historyOf'] = (leaf, streamLeaf) =>
    mergePartials(leaf, streamLeaf ? [...ofStream(streamLeaf), ...ofHistory(leaf)] : ofHistory(leaf));
  const inlined: Inputs['inlined'] = (key, evaluate) =>
    kept?.at(key + laneOf(tenant, cluster?.name), timeMs, evaluate) ?? evaluate();
  return { timeMs, isPrimary, elementsOf, historyOf, inlined, partialsOf: ofStream, last: NOTHING_RECORDED, cluster };
}

function dropUnstorable(elements: readonly Element[]): RuleOutcome {
  const recorded = storable(elements);
  if (recorded.length === elements.length) return { ok: true, elements };
  const problem = `${elements.length - recorded.length} histograms whose observation count is negative`;
  return { ok: true, elements: recorded, problem };
}

/** Merges a leaf's partials into one value per group. */
function mergePartials({ aggregation }: Leaf, partials: readonly GroupPartial[]): readonly Element[] {
  if (aggregation === undefined || partials.length === 0) return singleSeries(partials);
  const elements: Element[] = [];
  for (const group of groupByLabels(partials)) {
    const aggregator = singleAggregator(aggregation.operator);
    for (const { partial } of group.members) aggregator.merge(0, partial);
    const value = aggregator.resultOf(0);
    if (value !== undefined) elements.push({ labels: group.labels, value });
  }
  return elements;
}

function singleSeries(partials: readonly GroupPartial[]): readonly Element[] {
  return distinct(
    partials.map(({ labels, partial }) => ({ labels, value: partial.histogram ?? partial.numbers[1] ?? NaN })),
  );
}

/** Returns a function that gives the merge partition of a leaf's group. Groups that may be combined get the same. */
export function partitionerOf(
  { partitionBy: { mode, labels: names } }: Pick<Leaf, 'partitionBy'>,
  partitions: number,
  primaryPartition = 0,
): (labels: readonly Label[]) => number {
  // Arithmetic drops `__type__` and `__unit__`, so series that differ only in those need the same partition.
  const counts = ({ name, value }: Label): boolean =>
    value !== '' && !TYPE_AND_UNIT.includes(name) && names.includes(name) === (mode === 'by');
  // Neighbouring groups have most labels in common, so the last at each index is kept, with its hash if it counts.
  const previous: Label[] = [];
  const hashes: (number | undefined)[] = [];
  return (labels) => {
    // This is the low half of the fingerprint of the labels that count.
    let low: number | undefined;
    for (let index = 0; index < labels.length; index++) {
      const label = labels[index];
      if (label !== undefined && label !== previous[index]) {
        previous[index] = label;
        hashes[index] = counts(label) ? sharedLabel(label).low : undefined;
      }
      const hash = hashes[index];
      if (hash !== undefined) low = ((low ?? 0) + hash) | 0;
    }
    return low === undefined ? primaryPartition : (low >>> 0) % partitions;
  };
}
