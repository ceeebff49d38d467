import { type Expression, metricOf } from '@tandem/prometheus/promql';
import { type PlannedGroup } from '../engine/plan/plan-groups.ts';

import { type RulesInForce } from '../rules-in-force.ts';

/** The TYPE and HELP of a recorded metric. */
export interface MetricNote {
  /** The type of float samples. Native histograms carry their own type. */
  readonly type: 'counter' | 'gauge';
  /** The expressions that record it, in one line. */
  readonly help: string;
}

/** The name suffixes by which Prometheus recognises counters without metadata. */
const COUNTERS = /_(?:total|sum|count|bucket)$/u;
/** Matches a string literal, which is preserved, or a run of whitespace and comments. */
const QUOTED_OR_BETWEEN = /("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)|(?:\s|#.*)+/gu;

/** Derives metadata from the rules. A metric with several rules is a counter only if all of them yield counters. */
export function notesOf(groups: readonly PlannedGroup[]): ReadonlyMap<string, MetricNote> {
  const notes = new Map<string, MetricNote>();
  for (const { rule } of groups.flatMap(({ rules }) => rules)) {
    // A stream aggregation's metric names depend on its input series.
    if (rule.expression === undefined) continue;
    const before = notes.get(rule.record);
    const type = isCounter(rule.expression, notes) && before?.type !== 'gauge' ? 'counter' : 'gauge';
    const text = inOneLine(rule.text);
    const help = before === undefined || before.help === text ? text : `${before.help} or ${text}`;
    notes.set(rule.record, { type, help });
  }
  return notes;
}

/** Returns a getter that recomputes the metadata after a reload. */
export function currentNotes(rules: Pick<RulesInForce, 'configured'>): () => ReadonlyMap<string, MetricNote> {
  let { configured } = rules;
  let notes = notesOf(configured);
  return () => {
    if (configured !== rules.configured) {
      ({ configured } = rules);
      notes = notesOf(configured);
    }
    return notes;
  };
}

/** Whether an expression is a counter or a sum of counters. */
function isCounter(expression: Expression, recorded: ReadonlyMap<string, MetricNote>): boolean {
  if (expression.kind === 'aggregation') return expression.operator === 'sum' && isCounter(expression.body, recorded);
  if (expression.kind !== 'selector') return false;
  const metric = metricOf(expression) ?? '';
  const note = recorded.get(metric);
  return note === undefined ? COUNTERS.test(metric) : note.type === 'counter';
}

function inOneLine(text: string): string {
  return text.replaceAll(QUOTED_OR_BETWEEN, (_, quoted?: string) => quoted ?? ' ').trim();
}
