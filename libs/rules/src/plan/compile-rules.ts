import { RESOURCE_LABEL, SITE_LABEL } from '@tandem/prometheus/series';
import { except, intersect, type LabelFilter, NO_LABELS, type Value, WITHOUT_NAME } from '@tandem/promql';
import { METRIC_NAME } from '@tandem/promql/syntax';

import { addPresence } from './compile-leaf.ts';
import { compileResult } from './compile-vector.ts';
import { readsRefused } from './inline-rules.ts';
import type { VectorProgram } from './program.ts';
import { refuseSyntax } from './refused-syntax.ts';
import { collectSelectors, type RecordingRule, type Refusal, ruleNameOf } from './rule.ts';
import type { RuleGraph, RuleNode } from './rule-graph.ts';
import { type Branch, branchesOf, readsOfRules, type RuleReads } from './rule-reads.ts';
import { type Dependencies, emptyDependencies, PlanRefusal, refuse, type Scope } from './scope.ts';
import { hideName } from './subqueries.ts';

/** Every step costs a record for each pair of partitions. */
const MIN_STEP_MS = 1000;

export interface CompiledRule extends Dependencies {
  readonly node: RuleNode;
  readonly program: VectorProgram;
  readonly reads: RuleReads | undefined;
  readonly branches: readonly Branch[];
}

interface CompiledRules {
  /** The rules that can be computed, with their subqueries, in evaluation order. */
  readonly compiled: readonly CompiledRule[];
  readonly refusals: ReadonlyMap<RecordingRule, Refusal>;
}

/** Compiles all rules. A rule is refused together with its subqueries, and with every rule that reads it. */
export function compileRules(
  common: Pick<Scope, 'graph' | 'isAggregated' | 'maxWindowMs' | 'longWindowProblem' | 'hasOtherAlerts'>,
  problemOf: (node: RuleNode) => string | undefined = () => undefined,
): CompiledRules {
  const refusals = new Map<RecordingRule, Refusal>();
  const reads = readsOfRules(common.graph, common.maxWindowMs);
  const compiled = common.graph.nodes.flatMap((node): readonly CompiledRule[] => {
    const dependencies = emptyDependencies();
    const scope = {
      ...common,
      node,
      dependencies,
      isOnPrimary: common.graph.isOnPrimary(node),
      partitionBy: widestPartitioning(node, common.graph),
    };
    try {
      const { unparsed } = node.written;
      if (unparsed !== undefined) refuse(unparsed.reason, unparsed);
      refuseSyntax(node.written.expression);
      refuseClusterLabel(node);
      const problem = problemOf(node);
      if (problem !== undefined) refuse(problem, node.written.expression);
      refuseBorrowedHistory(node, common.graph);
      addPresence(scope);
      const program = 'stepMs' in node.rule ? compileSubquery(scope) : compileRule(scope);
      return [{ node, program, reads: reads.get(node), branches: compileBranches(scope), ...dependencies }];
    } catch (error) {
      if (!(error instanceof PlanRefusal)) throw error;
      if (!refusals.has(node.written)) refusals.set(node.written, { reason: error.message, span: error.span });
      return [];
    }
  });
  while (refuseReaders(common.graph, refusals));
  const unused = new Set<RecordingRule>([...refusals.keys()].flatMap(({ alerting }) => alerting?.queries ?? []));
  return {
    compiled: compiled.filter(
      ({ node: { written, group } }) => !refusals.has(written) && !unused.has(written) && group.isBorrowed !== true,
    ),
    refusals,
  };
}

function refuseClusterLabel({ group: { perCluster }, written }: RuleNode): void {
  const names = perCluster === undefined ? [] : [perCluster.general, ...perCluster.ofTenants.map(({ label }) => label)];
  const naming = names.includes(RESOURCE_LABEL) ? [...names, SITE_LABEL] : names;
  const label = written.labels.find(({ name }) => naming.includes(name));
  if (label === undefined) return;
  refuse(
    `the label "${label.name}" tells the results of the clusters apart: remove it from the rule`,
    written.expression,
  );
}

/** A borrowed rule records nothing, so it can only be inlined. */
function refuseBorrowedHistory({ rule, group }: RuleNode, graph: RuleGraph): void {
  for (const selector of collectSelectors(rule.expression)) {
    const { fromHistory, sources } = graph.readingOf(selector);
    const source = sources.find((each) => each.group.isBorrowed === true && !('stepMs' in each.rule));
    if (!fromHistory || source === undefined) continue;
    const why =
      (source.group.perCluster === undefined) === (group.perCluster === undefined)
        ? 'it reads earlier results or has a subquery'
        : 'only one of the two runs for each cluster';
    const name = `"${source.rule.record}"`;
    refuse(`a tenant cannot read the shared rule ${name}, because ${why}: copy it under another name`, selector);
  }
}

function widestPartitioning(node: RuleNode, graph: RuleGraph): LabelFilter {
  // A limit applies to a rule's whole output, so all of it must go to one merge partition.
  if (node.group.limit > 0 || graph.isOnPrimary(node)) return NO_LABELS;
  return except(WITHOUT_NAME, [METRIC_NAME, ...node.rule.labels.map(({ name }) => name)]);
}

/**
 * Compiles a rule so that all its leaves are partitioned by the labels that every one of them allows. A leaf could
 * often be spread wider, but its results would then not be in the same partition as the others'.
 */
function compileRule(scope: Scope): VectorProgram {
  const { expression } = scope.node.rule;
  const trial = emptyDependencies();
  compileResult(expression, { ...scope, dependencies: trial });
  const allowed = [...Array.from(trial.leaves.values(), (leaf) => leaf.partitionBy), ...trial.constants];
  const partitionBy = allowed.reduce((common, own) => intersect(common, own), scope.partitionBy);
  const narrowedTo = trial.narrowings.reduce((common, own) => intersect(common, own), partitionBy);
  return compileResult(expression, { ...scope, partitionBy, narrowedTo });
}

/** An alerting rule is all in one partition, so its branches have the leaves that it has. */
function compileBranches(scope: Scope): readonly Branch[] {
  const { expression, alerting } = scope.node.rule;
  const all = branchesOf(expression);
  if (alerting === undefined || all.length === 1) return [];
  const apart = { ...scope, dependencies: emptyDependencies() };
  return all.map((branch) => ({ expression: branch, program: compileResult(branch, apart) }));
}

function compileSubquery(scope: Scope): VectorProgram {
  const { node, graph } = scope;
  if (node.intervalMs < MIN_STEP_MS) refuse('the step of a subquery must be 1s or longer', node.rule.expression);
  // Prometheus computes past steps again at each evaluation, when later rules have run. Here each step runs once.
  for (const selector of collectSelectors(node.rule.expression)) {
    const later = graph.readingOf(selector).sources.find(({ order }) => order > node.order);
    if (later === undefined) continue;
    const { record, line } = later.rule;
    const remedy = later.written === node.written ? 'record under another name' : 'move that rule before this one';
    const where = `${later.group.file}:${line}`;
    refuse(`a subquery reads "${record}" before it is recorded (${where}): use a plain range, or ${remedy}`, selector);
  }
  const program = compileRule(scope);
  return (inputs) => program(inputs).map(({ labels, value }) => ({ labels: hideName(labels), value: asStep(value) }));
}

/** A reset hint refers to the sample before, which need not be the step before. */
function asStep(value: Value): Value {
  return typeof value === 'number' || value.resetHint === 'gauge' ? value : { ...value, resetHint: 'unknown' };
}

/** Refuses the rules that read a refused rule, and returns whether there were any. */
function refuseReaders(graph: RuleGraph, refusals: Map<RecordingRule, Refusal>): boolean {
  const before = refusals.size;
  for (const { rule, written } of graph.nodes) {
    for (const selector of collectSelectors(rule.expression)) {
      const source = graph.readingOf(selector).sources.find((other) => refusals.has(other.written));
      if (source === undefined || refusals.has(written)) continue;
      const reason = readsRefused(ruleNameOf(source.written), refusals.get(source.written)?.reason ?? '');
      refusals.set(written, { reason, span: selector.span });
    }
  }
  return refusals.size > before;
}
