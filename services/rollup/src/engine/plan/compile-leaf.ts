import type { Expression, Selector } from '@tandem/prometheus/promql';
import { formatPrometheusDuration } from '@tandem/prometheus/series';

import { MERGEABLE } from '../aggregate/operators.ts';
import { groupingFilter } from '../labels/grouping.ts';
import type { Leaf } from './program.ts';
import { mayRecord, type RecordingRule } from './rule.ts';
import { refuse, type Scope } from './scope.ts';
import { compileSeriesProgram, type SeriesProgram } from './series-program.ts';

/** Returns the expression as a leaf, or `undefined` if the merge stage has to compute it. */
export function compileLeaf(expression: Expression, scope: Scope): Leaf | undefined {
  const isAggregation = expression.kind === 'aggregation' && MERGEABLE.has(expression.operator);
  const body = isAggregation ? expression.body : expression;
  const program = compileSeriesProgram(body);
  if (program === undefined || readsRecorded(program, body, scope)) return undefined;
  checkWindow(program, body, scope);
  if (isAggregation && program.nameless && program.metric === undefined) {
    refuse('selects more than one metric, and drops their names: series with the same labels would collide', body);
  }
  const { partitionBy, dependencies, allLeaves } = scope;
  const id = leafIdOf(expression, scope);
  const leaf = allLeaves.get(id) ?? makeLeaf({ id, program, partitionBy }, expression);
  dependencies.leaves.set(id, leaf);
  allLeaves.set(id, leaf);
  return leaf;
}

/** Identifies a leaf by its text and its partitioning. */
export function leafIdOf({ span }: Expression, { text, partitionBy }: Scope): string {
  return JSON.stringify([text.slice(span.from, span.to), partitionBy.mode, partitionBy.labels]);
}

function makeLeaf(leaf: Leaf, expression: Expression): Leaf {
  if (expression.kind !== 'aggregation') return leaf;
  return { ...leaf, aggregation: { operator: expression.operator, by: groupingFilter(expression.grouping) } };
}

/** Whether the selected series are rule output, which is recomputed rather than read from the stream. */
function readsRecorded({ matchers, metric }: SeriesProgram, at: Expression, scope: Scope): boolean {
  if (metric !== undefined && scope.isAggregated(metric)) {
    refuse(`"${metric}" is recorded by a stream aggregation, which rules cannot read`, at);
  }
  const sourceRules = [...scope.groupOf.keys()].filter((rule) => rule.record !== '' && mayRecord(rule, matchers));
  for (const other of sourceRules) {
    if (scope.recorded.get(other.record)?.some(({ rule }) => rule === other) !== true)
      refuse(whyUnreadable(other, scope), at);
  }
  const recorded = sourceRules[0]?.record;
  if (recorded !== undefined && metric === undefined) {
    refuse(`may select "${recorded}", which a rule records, and other metrics: name the metric`, at);
  }
  return recorded !== undefined;
}

/** Explains why another rule's output is unavailable to this rule, and how to fix that. */
function whyUnreadable(other: RecordingRule, { rule, groupOf }: Scope): string {
  const [readerGroup, sourceGroup] = [groupOf.get(rule), groupOf.get(other)];
  if (other === rule || readerGroup === undefined || sourceGroup === undefined) {
    return `the rule reads "${other.record}", which it records itself: record it under another name`;
  }
  const by = `"${other.record}" is recorded by group "${sourceGroup.name}"`;
  if (sourceGroup.intervalMs !== readerGroup.intervalMs) {
    return `${by} every ${formatPrometheusDuration(sourceGroup.intervalMs)}, and read every ${formatPrometheusDuration(readerGroup.intervalMs)}: give both groups one interval`;
  }
  if (sourceGroup.evaluationOffsetMs !== readerGroup.evaluationOffsetMs) {
    return `${by} at other times: put both rules into one group, or set rollup.evaluation_offset to none`;
  }
  return `"${other.record}" is recorded by a later rule (${sourceGroup.file}:${other.line}): move that rule before this one`;
}

/** Names the setting that would allow a window. */
export function windowTooLong(neededMs: number, maxWindowMs: number): string {
  const needed = formatPrometheusDuration(neededMs);
  const remedy = `set rollup.max_window to ${needed} (--max-window=${needed} for tandem check)`;
  return `needs ${needed} of samples, but the longest window is ${formatPrometheusDuration(maxWindowMs)}: ${remedy}`;
}

/** Rejects an expression that looks into the future or further back than samples are kept. */
export function checkWindow({ rangeMs, offsetMs }: SeriesProgram, at: Expression, { maxWindowMs }: Scope): void {
  if (offsetMs < 0) refuse('a negative offset looks ahead of the evaluation', at);
  if (rangeMs + offsetMs > maxWindowMs) {
    refuse(windowTooLong(rangeMs + offsetMs, maxWindowMs), at);
  }
}

/** Rejects a selector that cannot be a leaf. */
export function refuseSelector(selector: Selector): never {
  if (selector.at !== undefined) refuse('the @ modifier is not computed on the stream', selector);
  return refuse('a range selector must be the argument of a range function', selector);
}
