import { type Expression, METRIC_NAME, metricOf, type Selector } from '@tandem/prometheus/promql';

import { except, isSelected } from '../labels/grouping.ts';
import { checkWindow, leafIdOf } from './compile-leaf.ts';
import type { Leaf, RecordedWindow, VectorProgram } from './program.ts';
import { recordElements, storable } from './rule.ts';
import { type EarlierRule, PlanRefusal, refuse, rulesReadBy, type Scope } from './scope.ts';
import { compileSeriesProgram } from './series-program.ts';

/** The expression compiler is passed in, because it and this file call each other recursively. */
type Compile = (expression: Expression, scope: Scope) => VectorProgram;

/**
 * Compiles a selector of recorded series by inlining the rules that record them. They are evaluated at the same
 * timestamp, as when Prometheus runs them in order. Returns `undefined` if no rule records the metric.
 */
export function compileRecorded(selector: Selector, scope: Scope, compile: Compile): VectorProgram | undefined {
  const recorded = rulesReadBy(selector, scope);
  if (recorded.length === 0 || (selector.rangeMs ?? selector.at) !== undefined) return undefined;
  const programs = recorded.map(({ rule, before }) => ({
    rule,
    program: inlineRule({ rule, before }, selector, scope, compile),
  }));
  return (inputs) =>
    programs
      .flatMap(({ rule, program }) => storable(recordElements(program(inputs), rule)))
      .filter(({ labels }) => isSelected([selector], labels));
}

/** Inlines another rule's expression. The labels that this rule sets cannot be used to partition its input. */
function inlineRule({ rule, before }: EarlierRule, reader: Selector, scope: Scope, compile: Compile): VectorProgram {
  const ruleLabelNames = [METRIC_NAME, ...rule.labels.map(({ name }) => name)];
  scope.dependencies.read.add(rule);
  try {
    return compile(rule.expression, {
      ...scope,
      rule,
      text: rule.text,
      recorded: before,
      partitionBy: except(scope.partitionBy, ruleLabelNames),
    });
  } catch (error) {
    if (!(error instanceof PlanRefusal)) throw error;
    return refuse(`reads "${rule.record}", which is not computed on the stream: ${error.message}`, reader);
  }
}

/**
 * Returns the leaf for an expression that reads a recorded metric with a range or an offset. Returns `undefined` for
 * any other expression.
 */
export function compileRecordedLeaf(expression: Expression, scope: Scope, compile: Compile): Leaf | undefined {
  const selector = findWindowSelector(expression);
  if (selector === undefined) return undefined;
  const program = compileSeriesProgram(expression);
  if (program === undefined) return undefined;
  const window = getOrCreateWindow(selector, scope, compile);
  if (window === undefined) return undefined;
  checkWindow(program, expression, scope);
  scope.reads.add(window);
  const id = leafIdOf(expression, scope);
  const leaf = window.leaves.get(id) ?? { id, program, partitionBy: scope.partitionBy };
  window.leaves.set(id, leaf);
  return leaf;
}

function getOrCreateWindow(selector: Selector, scope: Scope, compile: Compile): RecordedWindow | undefined {
  const metric = metricOf(selector);
  const rules = rulesReadBy(selector, scope);
  if (metric === undefined || rules.length === 0) return undefined;
  const ruleLabelNames = rules.flatMap(({ rule }) => rule.labels.map(({ name }) => name));
  const partitionBy = except(scope.partitionBy, [METRIC_NAME, ...ruleLabelNames]);
  const ruleIndexes = rules.map((rule) => scope.recorded.get(metric)?.indexOf(rule));
  const id = JSON.stringify([metric, ruleIndexes, partitionBy.mode, partitionBy.labels]);
  const existing = scope.dependencies.windows.get(id);
  if (existing !== undefined) return existing;
  const reads = new Set<RecordedWindow>();
  const program = compileRecorded(
    wholeMetricSelector(selector),
    { ...scope, reads, recorded: new Map([[metric, rules]]) },
    compile,
  );
  if (program === undefined) return undefined;
  // The window is added after its dependencies, so they are updated first.
  const window = { metric, partitionBy, program, leaves: new Map<string, Leaf>(), reads };
  scope.dependencies.windows.set(id, window);
  return window;
}

/** Finds a selector with a range or an offset, either the expression itself or one of its arguments. */
function findWindowSelector(expression: Expression): Selector | undefined {
  const candidates = expression.kind === 'call' ? expression.args : [expression];
  return candidates.find(
    (candidate): candidate is Selector =>
      candidate.kind === 'selector' && (candidate.rangeMs !== undefined || (candidate.offsetMs ?? 0) !== 0),
  );
}

/** Returns an instant selector for all series of the metric. */
function wholeMetricSelector({ kind, span, matchers }: Selector): Selector {
  return { kind, span, matchers: matchers.filter(({ name }) => name === METRIC_NAME) };
}
