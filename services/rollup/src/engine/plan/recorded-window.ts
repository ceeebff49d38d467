import { METRIC_NAME, metricOf, type Expression, type Selector } from '@tandem/prometheus/promql';

import { except, type LabelChoice } from '../labels/grouping.ts';
import { compileRecorded } from './compile-recorded.ts';
import { type VectorProgram } from './compile-vector.ts';
import { checkWindow, type Leaf, leafIdOf } from './leaf.ts';
import { rulesReadBy, type Scope } from './scope.ts';
import { seriesProgramOf } from './series-program.ts';

/** A recorded metric whose history other rules read. Each merge partition keeps the series it needs. */
export interface RecordedWindow {
  readonly metric: string;
  /** Series that agree on these labels are in the same merge partition. */
  readonly placement: LabelChoice;
  /** Computes the metric for one evaluation. */
  readonly program: VectorProgram;
  /** The leaves that read this metric, by id. */
  readonly leaves: Map<string, Leaf>;
  /** The windows that this one depends on. */
  readonly reads: ReadonlySet<RecordedWindow>;
}

/** Returns the length of history that a window and its dependencies need, in ms. */
export function windowReachOf({ leaves, reads }: RecordedWindow): number {
  const own = [...leaves.values()].map(({ program }) => program.rangeMs + program.offsetMs);
  return Math.max(...own) + Math.max(0, ...[...reads].map(windowReachOf));
}

/**
 * Returns the leaf for an expression that reads a recorded metric with a range or an offset. Returns `undefined` for
 * any other expression.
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
  // The window is added after its dependencies, so they are updated first.
  const window = { metric, placement, program, leaves: new Map<string, Leaf>(), reads };
  scope.gathered.windows.set(id, window);
  return window;
}

/** Finds a selector with a range or an offset, either the expression itself or one of its arguments. */
function selectorOf(expression: Expression): Selector | undefined {
  const candidates = expression.kind === 'call' ? expression.args : [expression];
  return candidates.find(
    (one): one is Selector => one.kind === 'selector' && (one.rangeMs !== undefined || (one.offsetMs ?? 0) !== 0),
  );
}

/** Returns an instant selector for all series of the metric. */
function everythingOf({ kind, span, matchers }: Selector): Selector {
  return { kind, span, matchers: matchers.filter(({ name }) => name === METRIC_NAME) };
}
