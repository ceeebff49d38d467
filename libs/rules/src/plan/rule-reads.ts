// Lists what each rule reads, for rules that are added while there is already a past (see "New rules" in rollup's
// SPEC.md).
import { fingerprintOf } from '@tandem/prometheus/series';
import { NO_LABELS } from '@tandem/promql';
import type { Expression, Selector } from '@tandem/promql/syntax';

import type { Leaf, VectorProgram } from './program.ts';
import { collectSelectors } from './rule.ts';
import type { Reading, RuleGraph, RuleNode } from './rule-graph.ts';
import { compileInstantSelector, LOOKBACK_MS, rangeReadBy } from './series-program.ts';

const KEY_LENGTH = 6;

/** The samples that a selector reads from the stream, or from the history. */
export interface Window {
  /** Equal windows have the same key. Keys are stored. */
  readonly key: string;
  /** A long window of series that are sent under a recorded name has the key of the recorded ones' window here. */
  readonly alias?: string;
  /** `source` or `history`, as in parts. */
  readonly stage: string;
  /** Each matcher as a text. They are stored too. */
  readonly matchers: readonly string[];
  /** Its range plus its offset. */
  readonly reachMs: number;
  /** It selects the window's series, and is `long` if the window is. */
  readonly leaf: Leaf;
  /** The recording rules and subqueries that write those series. */
  readonly sources: readonly RuleReads[];
}

export interface SelectorReads {
  readonly windows: readonly Window[];
  /** The rules whose results it selects, from the history or by inlining them. */
  readonly sources: readonly RuleReads[];
}

/** What a rule or subquery reads. Rules may read each other in a cycle. */
export interface RuleReads {
  /** It stands for the rule's output, and outlasts a change of its expression. */
  readonly key: string;
  /** It stands for its name and expression, and outlasts a change of its labels, or of whether it runs for each cluster. */
  readonly alias: string;
  readonly isSubquery: boolean;
  readonly intervalMs: number;
  readonly expression: Expression;
  readonly selectors: ReadonlyMap<Selector, SelectorReads>;
}

/** An operand of the `or` at the top of an alerting rule. It can fire even if another one must wait. */
export interface Branch {
  readonly expression: Expression;
  readonly program: VectorProgram;
}

export function branchesOf(expression: Expression): readonly Expression[] {
  const isOr = expression.kind === 'binary' && expression.operator === 'or';
  return isOr ? [expression.left, expression.right].flatMap(branchesOf) : [expression];
}

export function windowsOf({ selectors }: RuleReads): readonly Window[] {
  return [...selectors.values()].flatMap(({ windows }) => windows);
}

export function isLong({ leaf }: Window): boolean {
  return leaf.long !== undefined;
}

/** Whether its selector has a range or an offset. */
export function readsPast({ leaf }: Window): boolean {
  return leaf.program.readsPast === true;
}

/** Returns matchers as windows and coverages have them. */
export function textsOfMatchers(matchers: Selector['matchers']): readonly string[] {
  return matchers.map(({ name, type, value }) => name + type + JSON.stringify(value)).sort();
}

/** Returns a short hash. */
export function shortKeyOf(value: unknown): string {
  const { low } = fingerprintOf([{ name: 'key', value: JSON.stringify(value) }]);
  return (low >>> 1).toString(36).padStart(KEY_LENGTH, '0');
}

export function readsOfRules(graph: RuleGraph, maxWindowMs: number): ReadonlyMap<RuleNode, RuleReads> {
  const all = new Map(
    graph.nodes.map((node) => {
      const { rule, group, intervalMs } = node;
      const reach = [group.perCluster !== undefined, ...(group.tenant === undefined ? [] : [group.tenant])];
      const key = shortKeyOf([rule.record, rule.labels, ...reach]);
      const alias = shortKeyOf([rule.record, rule.alerting?.name, rule.text, group.tenant]);
      const selectors = new Map<Selector, SelectorReads>();
      return [node, { key, alias, isSubquery: 'stepMs' in rule, intervalMs, expression: rule.expression, selectors }];
    }),
  );
  for (const { expression, selectors } of all.values()) {
    for (const selector of collectSelectors(expression)) {
      const reading = graph.readingOf(selector);
      // A selector without a metric name may match the series of its own alert, which has no past to wait for.
      const sources = reading.sources.flatMap((source) => (source.rule.alerting ? [] : (all.get(source) ?? [])));
      selectors.set(selector, { windows: windowsOfSelector(selector, reading, sources, maxWindowMs), sources });
    }
  }
  return all;
}

function windowsOfSelector(
  selector: Selector,
  { fromStream, fromHistory }: Reading,
  sources: readonly RuleReads[],
  maxWindowMs: number,
): readonly Window[] {
  const ofStream = windowOf(selector, 'source', [], maxWindowMs);
  if (!fromHistory) return fromStream ? [ofStream] : [];
  const ofHistory = windowOf(selector, 'history', sources, maxWindowMs);
  if (fromStream) return [ofStream, ofHistory];
  // Sent series lack no more of a window in memory than the recorded ones do. Only their parts must be filled.
  if (!isLong(ofStream) || sources.some(({ isSubquery }) => isSubquery)) return [ofHistory];
  return [{ ...ofStream, alias: ofHistory.key, leaf: { ...ofStream.leaf, isSent: true } }, ofHistory];
}

function windowOf(selector: Selector, stage: string, sources: readonly RuleReads[], maxWindowMs: number): Window {
  const { offsetMs = 0 } = selector;
  const rangeMs = rangeReadBy(selector);
  const matchers = textsOfMatchers(selector.matchers);
  const long = { rangeMs: rangeMs ?? LOOKBACK_MS, offsetMs, isSummarised: false };
  // An instant selector of a recorded series needs no past: the rule's first evaluation writes what it reads.
  const reachMs = (stage === 'history' ? (rangeMs ?? 0) : long.rangeMs) + offsetMs;
  const key = shortKeyOf([stage, matchers, reachMs]);
  const leaf = { id: key, program: compileInstantSelector(selector), partitionBy: NO_LABELS };
  return {
    key,
    stage,
    matchers,
    reachMs,
    sources,
    leaf: long.rangeMs + offsetMs > maxWindowMs ? { ...leaf, long } : leaf,
  };
}
