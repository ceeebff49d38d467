import { type Expression, metricOf } from '@tandem/prometheus/promql';
import { type PlannedGroup } from '../engine/plan/plan-groups.ts';

import { type RulesInForce } from '../rules-in-force.ts';

/** What is said of a metric that rules record. */
export interface MetricNote {
  /** Of its numbers; native histograms say themselves what they are. */
  readonly type: 'counter' | 'gauge';
  /** The expressions that record it, in one line. */
  readonly help: string;
}

/** What Prometheus takes for counters by their names, where nobody says what they are. */
const COUNTERS = /_(?:total|sum|count|bucket)$/u;
/** Texts in quotes, which stay as they are, or what stands between words: blanks, line breaks and comments. */
const QUOTED_OR_BETWEEN = /("(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)|(?:\s|#.*)+/gu;

/** What rules say of the metrics they record. Where several record one, it is a counter if each of them makes it one. */
export function notesOf(groups: readonly PlannedGroup[]): ReadonlyMap<string, MetricNote> {
  const notes = new Map<string, MetricNote>();
  for (const { rule } of groups.flatMap(({ rules }) => rules)) {
    // Of stream aggregations only the series know their names.
    if (rule.expression === undefined) continue;
    const before = notes.get(rule.record);
    const type = isCounter(rule.expression, notes) && before?.type !== 'gauge' ? 'counter' : 'gauge';
    const text = inOneLine(rule.text);
    const help = before === undefined || before.help === text ? text : `${before.help} or ${text}`;
    notes.set(rule.record, { type, help });
  }
  return notes;
}

/** The notes of rules that may be replaced: read again when they are. */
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

/** Whether an expression is of counters: they themselves, or sums of them. */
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
