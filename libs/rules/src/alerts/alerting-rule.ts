import { fingerprintOf, type Label, toHex } from '@tandem/prometheus/series';
import { sortedByName } from '@tandem/promql';

import { ALERT_NAME, ALERT_STATE, ALERTS } from '../plan/alerting.ts';
import type { RecordingRule } from '../plan/rule.ts';
import { findQueries } from '../templates/find-queries.ts';
import { templateQueryOf } from '../templates/queries.ts';
import { AlertTemplate } from '../templates/template.ts';

/** An alerting rule as a file has it. Its labels include those of its group, and its templates parse. */
interface WrittenRule extends Omit<RecordingRule, 'record'> {
  readonly alert: string;
  readonly forMs: number;
  readonly keepFiringForMs: number;
  readonly annotations: readonly Label[];
}

/**
 * Returns the rule that the planner takes. Its labels are those that all its series are known to have.
 *
 * @param seen the keys of the group's earlier rules, to which this one's is added
 */
export function alertingRuleOf(written: WrittenRule, seen: Set<string>): RecordingRule {
  const { alert: name, forMs, keepFiringForMs, text, expression, line } = written;
  const labels = sortedByName(written.labels);
  const annotations = sortedByName(written.annotations);
  const texts = [...labels, ...annotations].flatMap(({ value }) => {
    const parsed = value.includes('query') ? new AlertTemplate(value, name).parsed : undefined;
    return parsed === undefined ? [] : findQueries(parsed);
  });
  const found = [...new Set(texts)].map((query) => ({ query, outcome: templateQueryOf(query, line) }));
  const queries = found.flatMap(({ outcome }) => (typeof outcome === 'string' ? [] : [outcome]));
  const queryProblems = found.flatMap(({ query, outcome }) =>
    typeof outcome === 'string' ? [`${query}: ${outcome}`] : [],
  );
  const fixed = labels.filter(
    (label) => ![ALERT_NAME, ALERT_STATE].includes(label.name) && !label.value.includes('{{'),
  );
  return {
    record: ALERTS,
    labels: [{ name: ALERT_NAME, value: name }, ...fixed],
    text,
    expression,
    line,
    alerting: {
      name,
      key: keyOf(name, labels, seen),
      forMs,
      keepFiringForMs,
      labels,
      annotations,
      queries,
      queryProblems,
    },
  };
}

/** Rules with the same name and labels are numbered in order. Keys are stored, and `followRules` reads them. */
function keyOf(name: string, labels: readonly Label[], seen: Set<string>): string {
  const value = JSON.stringify([name, ...labels.map((label) => [label.name, label.value])]);
  const hash = toHex(fingerprintOf([{ name: 'alert', value }]));
  let key = hash;
  for (let repeat = 1; seen.has(key); repeat++) key = `${hash}-${repeat}`;
  seen.add(key);
  return key;
}
