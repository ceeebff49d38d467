import type { Matcher } from '@tandem/prometheus/series';
import { groupingFilter, NO_LABELS, seriesKey } from '@tandem/promql';
import { MERGEABLE } from '@tandem/promql/aggregate';
import { type Aggregation, type Expression, METRIC_NAME } from '@tandem/promql/syntax';
import { entryOf } from '@tandem/runtime/maps';

import { ALERT_NAME } from './alerting.ts';
import { ASSUMED_SCRAPE_INTERVAL_MS, longWindowOf } from './long-window.ts';
import { forEachCluster, PRESENCE } from './per-cluster.ts';
import type { Leaf, VectorProgram } from './program.ts';
import { collectSelectors, metricsOf } from './rule.ts';
import type { Reading } from './rule-graph.ts';
import { refuse, type Scope } from './scope.ts';
import { compileSeriesProgram, type SeriesProgram } from './series-program.ts';
import { isSubqueryMetric, restoreName } from './subqueries.ts';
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
  const leaf = addStreamLeaf(withoutRecorded(program, reading, scope), expression, scope);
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

/** Compiles a leaf over recorded series. If the stream has a series with the same labels, that one counts. */
function fromHistory(
  program: SeriesProgram,
  expression: Expression,
  reading: Reading,
  scope: Scope,
): VectorProgram | undefined {
  const { sources, fromStream } = reading;
  const metrics = new Set(sources.flatMap(({ rule }) => metricsOf(rule)));
  // If no series can be on both sides, the sources aggregate theirs instead of sending every one.
  const isDisjoint = fromStream && ![...metrics].some((metric) => scope.graph.isAlsoStreamed(metric));
  if (isMergeable(expression) && !isDisjoint) return undefined;
  const alerts = new Set(sources.flatMap(({ rule }) => rule.alerting?.name ?? []));
  const isOfOwnAlerts = scope.hasOtherAlerts === true && program.metric !== undefined && alerts.size > 0;
  const own = isOfOwnAlerts ? withValues(program, ALERT_NAME, '=~', alerts) : withNames(program, '=~', metrics);
  const leaf = leafOf(own, expression, scope, shortestInterval(reading));
  const relabel = isSubqueryMetric(program.metric ?? '') && { relabel: restoreName };
  const recordedLeaf = add(scope.dependencies.historyLeaves, { ...leaf, ...relabel }, scope);
  if (!fromStream) return ({ historyOf }) => historyOf(recordedLeaf);
  const streamLeaf = addStreamLeaf(withoutRecorded(program, reading, scope), expression, scope);
  if (isMergeable(expression)) return ({ historyOf }) => historyOf(recordedLeaf, streamLeaf);
  return ({ elementsOf, historyOf }) => {
    const streamed = elementsOf(streamLeaf);
    const keys = new Set(streamed.map(({ labels }) => seriesKey(labels)));
    return [...streamed, ...historyOf(recordedLeaf).filter(({ labels }) => !keys.has(seriesKey(labels)))];
  };
}

/** Series that replicas send under a recorded name are ignored, and so are their alerts of a rule that runs here. */
function withoutRecorded(program: SeriesProgram, { sources }: Reading, { graph }: Scope): SeriesProgram {
  const metrics = sources.flatMap(({ rule }) => metricsOf(rule)).filter((metric) => !graph.isAlsoStreamed(metric));
  const alerts = new Set(sources.flatMap(({ rule }) => rule.alerting?.name ?? []));
  if (program.metric !== undefined && alerts.size > 0) return withValues(program, ALERT_NAME, '!~', alerts);
  return withNames(program, '!~', new Set(metrics));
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
  const partitionBy = node.group.perCluster === undefined ? scope.partitionBy : NO_LABELS;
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
