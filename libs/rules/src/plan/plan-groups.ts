import { fingerprintOf, toHex } from '@tandem/prometheus/series';

import { PER_CLUSTER, PER_TENANT } from '../lanes/lane-schemes.ts';
import { type Alerting, isTemplateQuery } from './alerting.ts';
import { type CompiledRule, compileRules } from './compile-rules.ts';
import type { PlannedGroup, PlannedRule, PlannedSubquery } from './planned-group.ts';
import { primariesOf } from './primaries.ts';
import type { Leaf } from './program.ts';
import { queryOffsetsOf } from './query-offsets.ts';
import { isAlerting, type RecordingRule, type Refusal, type RuleGroup, storedNameOf } from './rule.ts';
import { RuleGraph, type RuleNode } from './rule-graph.ts';

/** A rule that cannot be computed on the stream, and why. */
export interface RefusedRule {
  readonly group: RuleGroup;
  readonly rule: RecordingRule;
  readonly refusal: Refusal;
}

export interface Plan {
  readonly groups: readonly PlannedGroup[];
  readonly refused: readonly RefusedRule[];
  /** Why queries of templates cannot be computed, by rule. Such a rule runs, and its template yields an error. */
  readonly queryProblems: ReadonlyMap<RecordingRule, readonly string[]>;
}

export interface PlanOptions {
  /** The longest range plus offset whose samples stay in memory. Longer windows are read from parts. */
  readonly maxWindowMs: number;
  /** Why longer windows are refused, if they are. */
  readonly longWindowProblem?: string | undefined;
  /** The step of subqueries that have none. The default is a minute, as in Prometheus. */
  readonly defaultStepMs?: number;
  /** Whether a stream aggregation records a metric. */
  readonly isAggregated?: (metric: string) => boolean;
  /** Whether other rules, which are planned apart, may write alerts into the same history. */
  readonly hasOtherAlerts?: boolean;
  /** Gives a further reason to refuse a rule. */
  readonly problemOf?: (node: RuleNode) => string | undefined;
}

/** Plans rule groups. Groups that are due at the same time run in the order given. */
export function planGroups(all: readonly RuleGroup[], options: PlanOptions): Plan {
  const { maxWindowMs, longWindowProblem, defaultStepMs = 60_000, isAggregated = () => false } = options;
  const { hasOtherAlerts, problemOf } = options;
  const groups = all.filter(({ isBorrowed }) => isBorrowed !== true);
  const graph = new RuleGraph(all, defaultStepMs);
  const { compiled, refusals } = compileRules(
    { graph, isAggregated, maxWindowMs, longWindowProblem, hasOtherAlerts },
    problemOf,
  );
  const primaries = primariesOf(
    compiled.map(({ node }) => node),
    graph,
  );
  const offsetOf = queryOffsetsOf(graph);
  const apart = groupsWithClusterLanes(graph);
  return {
    groups: groups.map((group) => {
      const own = compiled.filter(({ node }) => node.group === group);
      const timed = offsetOf(group) === group.queryOffsetMs ? group : { ...group, queryOffsetMs: offsetOf(group) };
      return {
        ...planGroup(timed, own, graph, primaries.get(group)),
        laneScheme: apart.has(group) ? PER_CLUSTER : PER_TENANT,
      };
    }),
    refused: groups.flatMap((group) =>
      group.rules.flatMap((rule) => {
        const refusal = refusals.get(rule);
        return refusal === undefined ? [] : [{ group, rule, refusal }];
      }),
    ),
    queryProblems: new Map(groups.flatMap(({ rules }) => rules.flatMap((rule) => queryProblemsOf(rule, refusals)))),
  };
}

/**
 * A group that runs for each cluster must keep to its tenant's clock if it reads the recorded series of one that does.
 * `ALERTS` do not count, because the group with the dead man's switch usually reads all of those.
 */
function groupsWithClusterLanes(graph: RuleGraph): ReadonlySet<RuleGroup> {
  const apart = new Set(graph.nodes.map(({ group }) => group).filter(({ perCluster }) => perCluster !== undefined));
  const isTied = (node: RuleNode): boolean =>
    apart.has(node.group) &&
    graph.readFromHistoryBy(node).some(({ group, rule }) => !apart.has(group) && !isAlerting(rule));
  for (let node = graph.nodes.find(isTied); node !== undefined; node = graph.nodes.find(isTied))
    apart.delete(node.group);
  return apart;
}

function queryProblemsOf(
  rule: RecordingRule,
  refusals: ReadonlyMap<RecordingRule, Refusal>,
): readonly (readonly [RecordingRule, readonly string[]])[] {
  const { queries = [], queryProblems = [] } = rule.alerting ?? {};
  const refused = queries.filter((query) => refusals.has(query));
  const problems = [...queryProblems, ...refused.map((query) => `${query.text}: ${refusals.get(query)?.reason}`)];
  return problems.length === 0 ? [] : [[rule, problems]];
}

function planGroup(
  group: RuleGroup,
  compiled: readonly CompiledRule[],
  graph: RuleGraph,
  primary?: number,
): Omit<PlannedGroup, 'laneScheme'> {
  const rules: PlannedRule[] = [];
  let subqueries: PlannedSubquery[] = [];
  let queries: PlannedRule[] = [];
  for (const { node, program, leaves, historyLeaves, reads: own, branches } of compiled) {
    const reads = { leaves: [...leaves.values()], historyLeaves: [...historyLeaves.values()] };
    const outlastsInput = historyLeaves.size > 0 && !graph.isInCycle(node);
    const common = {
      program,
      ...reads,
      reads: own,
      branches,
      isOnPrimary: graph.isOnPrimary(node),
      isInHistory: graph.isInHistory(node),
      outlastsInput,
    };
    if ('stepMs' in node.rule) subqueries.push({ ...common, rule: node.rule, stepMs: node.rule.stepMs });
    else if (isTemplateQuery(node.written)) queries.push({ ...common, rule: node.written });
    else {
      rules.push(withQueries({ ...common, rule: node.written, subqueries }, queries));
      subqueries = [];
      queries = [];
    }
  }
  return {
    id: computeGroupId(group, compiled, graph, primary),
    ...(primary !== undefined && { primary }),
    group,
    rules,
    leaves: distinct(compiled.map(({ leaves }) => leaves)),
    historyLeaves: distinct(compiled.map(({ historyLeaves }) => historyLeaves)),
    stepsMs: [...new Set(rules.flatMap((rule) => rule.subqueries ?? []).map(({ stepMs }) => stepMs))],
    isCumulative: false,
  };
}

function withQueries(rule: PlannedRule, queries: readonly PlannedRule[]): PlannedRule {
  if (queries.length === 0) return rule;
  const all = [rule, ...queries];
  const historyLeaves = all.flatMap((each) => each.historyLeaves ?? []);
  return { ...rule, queries, leaves: all.flatMap(({ leaves = [] }) => leaves), historyLeaves };
}

function distinct(leaves: readonly ReadonlyMap<string, Leaf>[]): readonly Leaf[] {
  return [...new Map(leaves.flatMap((byId) => [...byId])).values()];
}

/**
 * The id covers everything that decides the group's partials: its rules, the rules inlined into them, its primary and
 * the leaves that go there. Ids are stored, so that of a group without a primary must never change. The leaves of
 * sent series are left out for the same reason.
 */
function computeGroupId(
  group: RuleGroup,
  compiled: readonly CompiledRule[],
  graph: RuleGraph,
  primary?: number,
): string {
  const { intervalMs, evaluationOffsetMs, limit } = group;
  const { file, name } = storedNameOf(group);
  const inlined = new Set(compiled.flatMap((rule) => [...rule.inlined]));
  const texts = [compiled.map(({ node }) => node), [...inlined]].map((nodes) =>
    nodes.map(({ rule: { record, text, labels, alerting } }) => [record, text, labels, ...definitionOf(alerting)]),
  );
  const onPrimary = compiled.flatMap(({ node, leaves }, index) =>
    graph.isOnPrimary(node) ? [[index, ...[...leaves.values()].flatMap(({ id, isSent }) => (isSent ? [] : [id]))]] : [],
  );
  const value = JSON.stringify([
    intervalMs,
    evaluationOffsetMs,
    limit,
    ...texts,
    ...onPrimary,
    ...(primary === undefined ? [] : [primary]),
    ...(group.perCluster === undefined ? [] : [group.perCluster]),
  ]);
  return `${file};${name};${toHex(fingerprintOf([{ name: 'rules', value }]))}`;
}

/** A change of an alerting rule makes a new version, so that it takes effect at one evaluation on every instance. */
function definitionOf(alerting: Alerting | undefined): readonly unknown[] {
  return alerting === undefined
    ? []
    : [alerting.forMs, alerting.keepFiringForMs, alerting.labels, alerting.annotations];
}
