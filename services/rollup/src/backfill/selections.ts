import type { Matcher } from '@tandem/prometheus/series';
import { parseExpression } from '@tandem/promql/syntax';
import { matcherText, selectorText } from '@tandem/query-api';
import { type Leaf, longReachOf, type PlannedGroup, type PlannedRule, type RecordedAs } from '@tandem/rules/groups';
import type { RecordingRule } from '@tandem/rules/planning';
import { isSubqueryMetric, mayRecord, metricsOf, type Window } from '@tandem/rules/reads';

import { outputLabelsOf, seriesText, withRulesInlined } from './query-text.ts';
import type { Steps } from './store-reader.ts';

interface Common {
  /** The selector, or the body of a subquery. */
  readonly text: string;
  /** How far back long windows read it. */
  readonly reachMs: number;
}

/** Series of the stream. */
export interface RawSelection extends Common {
  readonly kind: 'raw';
  readonly matchers: readonly Matcher[];
  /** It is set if a rule records the name too. The store then has its results, so only the stream's series count. */
  readonly isSent?: true;
}

/** The output of a rule, or the steps of a subquery. */
export interface ComputedSelection extends Common {
  readonly kind: 'recorded' | 'subquery';
  readonly recordedAs: RecordedAs;
  /** The expression that computes it in the store. A rule for each cluster has none: a store would mix the clusters. */
  readonly query: string | undefined;
  readonly steps: Steps;
  /** Whether the store's own samples of `text` come first. */
  readonly usesRecorded: boolean;
}

/** Something that long windows read. */
export type Selection = RawSelection | ComputedSelection;

/**
 * @param usesRecorded whether the store's own samples of recorded series are used where it has them
 * @param only the windows to fill, if not all
 */
export function selectionsOf(
  groups: readonly PlannedGroup[],
  usesRecorded: boolean,
  only?: readonly Window[],
): readonly Selection[] {
  const leavesOf = (stage: string): readonly Leaf[] =>
    only?.flatMap((window) => (window.stage === stage ? [window.leaf] : [])) ??
    groups.flatMap(({ leaves, historyLeaves }) => (stage === 'source' ? leaves : historyLeaves));
  return [...rawSelections(leavesOf('source')), ...computedSelections(groups, leavesOf('history'), usesRecorded)];
}

function rawSelections(leaves: readonly Leaf[]): readonly RawSelection[] {
  const widestFirst = leaves
    .filter(({ long }) => long !== undefined)
    .map((leaf) => ({ matchers: leaf.program.matchers, reachMs: longReachOf([leaf]), isSent: leaf.isSent === true }))
    .sort((a, b) => b.reachMs - a.reachMs || a.matchers.length - b.matchers.length);
  const selections: RawSelection[] = [];
  for (const { matchers, reachMs, isSent } of widestFirst) {
    const texts = new Set(matchers.map(matcherText));
    const isIncluded = selections.some(
      (other) => (isSent || !other.isSent) && other.matchers.every((matcher) => texts.has(matcherText(matcher))),
    );
    if (!isIncluded)
      selections.push({ kind: 'raw', text: selectorText(matchers), matchers, reachMs, ...(isSent && { isSent }) });
  }
  return selections;
}

function computedSelections(
  groups: readonly PlannedGroup[],
  all: readonly Leaf[],
  usesRecorded: boolean,
): readonly ComputedSelection[] {
  const leaves = all.filter(({ long }) => long !== undefined);
  const selections = new Map<string, ComputedSelection>();
  const earlier: RecordingRule[] = [];
  const add = (rule: RecordingRule | undefined, steps: Steps, isPerCluster: boolean): void => {
    if (rule === undefined) return;
    const reachMs = longReachOf(leaves.filter(({ program }) => mayRecord(rule, program.matchers)));
    if (reachMs === 0) return;
    const { record, labels, expression } = rule;
    const isSubquery = isSubqueryMetric(record);
    const body = isSubquery ? rule.text.slice(expression.span.from, expression.span.to) : rule.text;
    selections.set(JSON.stringify([record, labels, body]), {
      kind: isSubquery ? 'subquery' : 'recorded',
      text: isSubquery ? body : seriesText(outputLabelsOf(rule)),
      reachMs,
      recordedAs: { record, labels },
      query: isPerCluster ? undefined : withRulesInlined(body, earlier, usesRecorded),
      steps,
      usesRecorded: usesRecorded && !isSubquery,
    });
  };
  for (const { group, rules } of groups) {
    const isPerCluster = group.perCluster !== undefined;
    for (const planned of rules) {
      for (const inner of planned.subqueries ?? [])
        add(ruleOf(inner), { intervalMs: inner.stepMs, offsetMs: 0 }, isPerCluster);
      const rule = ruleOf(planned);
      const steps = { intervalMs: group.intervalMs, offsetMs: group.evaluationOffsetMs };
      if (planned.isInHistory === true) {
        if (rule?.alerting === undefined) add(rule, steps, isPerCluster);
        else for (const copy of copiesOf(rule)) add(copy, steps, false);
      }
      if (rule !== undefined && rule.alerting === undefined && !isPerCluster) earlier.push(rule);
    }
  }
  return [...selections.values()];
}

/** No query computes the past of an alert, so its series are copied from the store as far as that has them. */
function copiesOf(rule: RecordingRule): readonly RecordingRule[] {
  const { labels, line } = rule;
  return metricsOf(rule).flatMap((record) => {
    const text = seriesText(outputLabelsOf({ record, labels }));
    const parsed = parseExpression(text);
    return parsed.ok ? [{ record, labels, line, text, expression: parsed.value }] : [];
  });
}

/** A stream aggregation has no expression, and rules cannot read it. */
function ruleOf({ rule }: PlannedRule): RecordingRule | undefined {
  return rule.expression && { line: 0, ...rule, expression: rule.expression };
}
