import { METRIC_NAME, metricOf, type Expression, type Selector } from '@tandem/prometheus/promql';

import { except, type LabelChoice } from '../labels/grouping.ts';
import { compileRecorded } from './compile-recorded.ts';
import { type VectorProgram } from './compile-vector.ts';
import { checkWindow, type Leaf, leafIdOf } from './leaf.ts';
import { rulesReadBy, type Scope } from './scope.ts';
import { seriesProgramOf } from './series-program.ts';

/** A metric that rules record and others look back at: each place keeps the series it needs. */
export interface RecordedWindow {
  readonly metric: string;
  /** Series whose chosen labels are the same are in the same place. */
  readonly placement: LabelChoice;
  /** What is recorded at a time. */
  readonly program: VectorProgram;
  /** What is computed of its series, by identity. */
  readonly leaves: Map<string, Leaf>;
  /** Other windows it is computed from. */
  readonly reads: ReadonlySet<RecordedWindow>;
}

/** How far back a window, and those it is computed from, have to be known for an evaluation, ms. */
export function windowReachOf({ leaves, reads }: RecordedWindow): number {
  const own = [...leaves.values()].map(({ program }) => program.rangeMs + program.offsetMs);
  return Math.max(...own) + Math.max(0, ...[...reads].map(windowReachOf));
}

/**
 * The leaf of an expression that looks back at what rules record: a function over a range of it, or its value some time ago.
 * `undefined` for every other one.
 */
export function recordedLeafOf(expression: Expression, scope: Scope): Leaf | undefined {
  const selector = selectorOf(expression);
  if (selector === undefined) return undefined;
  const program = seriesProgramOf(expression);
  if (program === undefined) return undefined;
  const window = windowOf(selector, scope);
  if (window === undefined) return undefined;
  checkWindow(program, expression, scope);
  scope.reads.add(window);
  const id = leafIdOf(expression, scope);
  const leaf = window.leaves.get(id) ?? { id, program, placement: scope.placement };
  window.leaves.set(id, leaf);
  return leaf;
}

function windowOf(selector: Selector, scope: Scope): RecordedWindow | undefined {
  const metric = metricOf(selector);
  const rules = rulesReadBy(selector, scope);
  if (metric === undefined || rules.length === 0) return undefined;
  const given = rules.flatMap(({ rule }) => rule.labels.map(({ name }) => name));
  const placement = except(scope.placement, [METRIC_NAME, ...given]);
  const which = rules.map((rule) => scope.recorded.get(metric)?.indexOf(rule));
  const id = JSON.stringify([metric, which, placement.mode, placement.labels]);
  const known = scope.gathered.windows.get(id);
  if (known !== undefined) return known;
  const reads = new Set<RecordedWindow>();
  const program = compileRecorded(everythingOf(selector), { ...scope, reads, recorded: new Map([[metric, rules]]) });
  if (program === undefined) return undefined;
  // Behind those it is computed from: what they have at a time is known before it.
  const window = { metric, placement, program, leaves: new Map<string, Leaf>(), reads };
  scope.gathered.windows.set(id, window);
  return window;
}

/** The selector that a function is about, or the expression is, where it looks further back than the evaluation. */
function selectorOf(expression: Expression): Selector | undefined {
  const candidates = expression.kind === 'call' ? expression.args : [expression];
  return candidates.find(
    (one): one is Selector => one.kind === 'selector' && (one.rangeMs !== undefined || (one.offsetMs ?? 0) !== 0),
  );
}

/** All series of the metric, as they are now. */
function everythingOf({ kind, span, matchers }: Selector): Selector {
  return { kind, span, matchers: matchers.filter(({ name }) => name === METRIC_NAME) };
}
