import type { Matcher } from '@tandem/prometheus/series';
import { groupingFilter, intersect, type LabelFilter, NO_LABELS, WITHOUT_METADATA } from '@tandem/promql';
import { MERGEABLE } from '@tandem/promql/aggregate';
import { type Aggregation, childrenOf, type Expression, METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { ALERT_NAME } from './alerting.ts';
import { ASSUMED_SCRAPE_INTERVAL_MS, longWindowOf } from './long-window.ts';
import { forEachCluster, PRESENCE } from './per-cluster.ts';
import type { Leaf, VectorProgram } from './program.ts';
import { collectSelectors, isSubqueryMetric, metricsOf } from './rule.ts';
import type { Reading } from './rule-graph.ts';
import { refuse, type Scope } from './scope.ts';
import { compileSeriesProgram, type SeriesProgram } from './series-program.ts';
import { restoreName } from './subqueries.ts';
import { forTenant } from './tenant-leaves.ts';

/** Compiles an expression that is a leaf. Returns `undefined` if it must be taken apart first. */
export function compileLeaf(expression: Expression, scope: Scope): VectorProgram | undefined {
  const aggregation = isMergeable(expression) ? expression : undefined;
  const body = aggregation?.body ?? expression;
  const program = compileSeriesProgram(body);
  const [selector] = program === undefined ? [] : collectSelectors(body);
  if (program === undefined || selector === undefined) return undefined;
  refuseAggregated(program, body, scope);
  const reading = scope.graph.readingOf(selector);
  // Series of several metrics may collide once their names are dropped, which only the merge stage can notice.
  if (aggregation !== undefined && program.nameless && program.metric === undefined) return undefined;
  if (reading.fromHistory) return fromHistory(program, expression, reading, scope);
  if (!reading.fromStream) return undefined;
  const leaf = addStreamLeaf(byRules(program, '!~', reading), expression, scope);
  return ({ elementsOf }) => elementsOf(leaf);
}

function isMergeable(expression: Expression): expression is Aggregation {
  return expression.kind === 'aggregation' && MERGEABLE.has(expression.operator);
}

function refuseAggregated({ metric }: SeriesProgram, at: Expression, { isAggregated }: Scope): void {
  if (metric === undefined || !isAggregated(metric)) return;
  refuse(`"${metric}" is recorded by a stream aggregation, which rules cannot read: record it with a rule`, at);
}

function addStreamLeaf(program: SeriesProgram, expression: Expression, scope: Scope): Leaf {
  return add(scope.dependencies.leaves, leafOf(program, expression, scope, ASSUMED_SCRAPE_INTERVAL_MS), scope);
}

/** Compiles a leaf over recorded series, and over the sent ones that its selector matches too. */
function fromHistory(
  program: SeriesProgram,
  expression: Expression,
  reading: Reading,
  scope: Scope,
): VectorProgram | undefined {
  const { sources, fromStream } = reading;
  // Only the sources gain by aggregating, and they do so for the series that cannot be on both sides.
  if (isMergeable(expression) && !fromStream) return undefined;
  const isNarrowed = program.metric === undefined || scope.hasOtherAlerts === true;
  const own = isNarrowed ? byRules(program, '=~', reading) : program;
  const leaf = leafOf(own, expression, scope, shortestInterval(reading));
  const { historyLeaves } = scope.dependencies;
  if (isSubqueryMetric(program.metric ?? '')) {
    const steps = add(historyLeaves, { ...leaf, relabel: restoreName }, scope);
    return ({ historyOf }) => historyOf(steps);
  }
  // A filter comes after the choice between a sent and a recorded series, or the past of one would stand in for the other.
  if (!fromStream && isAboveRangeFunction(expression)) return undefined;
  const streamLeaf = fromStream ? addStreamLeaf(byRules(program, '!~', reading), expression, scope) : undefined;
  const sent = {
    leaf: addSentLeaf(program, isMergeable(expression) ? expression.body : expression, reading, scope),
    // A rule such as `x: x or old_x` would otherwise read its first result for ever.
    isPreferred: sources.some((source) => source.rule.alerting === undefined && scope.graph.isInCycle(source)),
  };
  const recorded = add(historyLeaves, { ...leaf, sent }, scope);
  return ({ historyOf }) => historyOf(recorded, streamLeaf);
}

function isAboveRangeFunction(expression: Expression): boolean {
  const ranges = collectSelectors(expression).filter(({ rangeMs }) => rangeMs !== undefined);
  return ranges.some((range) => !childrenOf(expression).includes(range));
}

/** Adds a leaf for the series that senders send, and that the rules of a reading could record as well. */
export function addSentLeaf(program: SeriesProgram, expression: Expression, reading: Reading, scope: Scope): Leaf {
  const named = { ...byRules(program, '=~', reading), nameless: false };
  const leaf = leafOf(named, expression, scope, shortestInterval(reading));
  return add(scope.dependencies.leaves, { ...leaf, id: JSON.stringify(['sent', leaf.id]), isSent: true }, scope);
}

/** Restricts a program to the metrics or alerts that the rules of a reading write, or to all others. */
function byRules(program: SeriesProgram, type: '=~' | '!~', { sources }: Reading): SeriesProgram {
  const alerts = new Set(sources.flatMap(({ rule }) => rule.alerting?.name ?? []));
  if (program.metric !== undefined && alerts.size > 0) return withValues(program, ALERT_NAME, type, alerts);
  return withNames(program, type, new Set(sources.flatMap(({ rule }) => metricsOf(rule))));
}

function shortestInterval({ sources }: Reading): number {
  return Math.min(...sources.map(({ intervalMs }) => intervalMs));
}

/** Restricts a program that names no metric to some metrics, or to all others. */
function withNames(program: SeriesProgram, type: '=~' | '!~', metrics: ReadonlySet<string>): SeriesProgram {
  return program.metric !== undefined || metrics.size === 0 ? program : withValues(program, METRIC_NAME, type, metrics);
}

function withValues(
  program: SeriesProgram,
  name: string,
  type: '=~' | '!~',
  values: ReadonlySet<string>,
): SeriesProgram {
  const matches = (other: string): boolean => values.has(other) === (type === '=~');
  const value = [...values].map((text) => text.replaceAll(/[\\^$.*+?()[\]{}|]/gu, '\\$&')).join('|');
  const matcher: Matcher = { type, name, value, matches };
  return { ...program, matchers: [...program.matchers, matcher] };
}

function leafOf(program: SeriesProgram, expression: Expression, scope: Scope, sampleIntervalMs: number): Leaf {
  const { node, maxWindowMs } = scope;
  // All of a cluster is in one partition anyway, so its rules share leaves whatever they do with them.
  const partitionBy = node.group.perCluster === undefined ? partitioningOf(expression, scope) : NO_LABELS;
  const long = longWindowOf(program, expression, { maxWindowMs, sampleIntervalMs });
  if (long !== undefined && scope.longWindowProblem !== undefined) refuse(scope.longWindowProblem, expression);
  const text = node.rule.text.slice(expression.span.from, expression.span.to);
  // Matchers beyond the selector's own were added for the rules that it reads, and its text does not show them.
  const written = collectSelectors(expression)[0]?.matchers.length ?? Infinity;
  const names = program.matchers
    .filter(({ name }, at) => name === METRIC_NAME || at >= written)
    .map(({ value }) => value);
  const id = JSON.stringify([text, partitionBy.mode, partitionBy.labels, names, long]);
  const aggregation = isMergeable(expression) && {
    aggregation: { operator: expression.operator, by: groupingFilter(expression.grouping) },
  };
  return { id, program, partitionBy, ...(long && { long }), ...aggregation };
}

/** A leaf keeps its id where the narrowing makes no difference to it, so that a rule shares it with its readers. */
function partitioningOf(expression: Expression, { partitionBy, narrowedTo = partitionBy }: Scope): LabelFilter {
  const kept = isMergeable(expression) ? groupingFilter(expression.grouping) : WITHOUT_METADATA;
  const narrowed = intersect(partitionBy, narrowedTo);
  const before = intersect(kept, partitionBy);
  const after = intersect(kept, narrowed);
  return before.mode === after.mode && before.labels.length === after.labels.length ? partitionBy : narrowed;
}

/** Makes a rule run for every active cluster, also where its own leaves find nothing. */
export function addPresence(scope: Scope): void {
  if (scope.node.group.perCluster !== undefined) add(scope.dependencies.leaves, PRESENCE, scope);
}

function add(leaves: Map<string, Leaf>, plain: Leaf, { node, isOnPrimary, dependencies }: Scope): Leaf {
  const { perCluster, tenant, maxSeries } = node.group;
  const ofAll = perCluster === undefined ? plain : forEachCluster(plain, perCluster, isOnPrimary);
  // The limits on results and on selected series already bound the history.
  const leaf = forTenant(ofAll, tenant, leaves === dependencies.leaves ? maxSeries : undefined);
  return entryOf(leaves, leaf.id, () => leaf);
}
