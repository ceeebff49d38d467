import type { Label } from '@tandem/prometheus/series';
import type { RecordingRule } from '@tandem/rules/planning';

/** Returns a rule as a rule file has it. */
export function writtenRule({ record, text: expr, labels, alerting }: RecordingRule): object {
  if (alerting === undefined) return { record, expr, labels: objectOf(labels) };
  return {
    alert: alerting.name,
    expr,
    for: `${alerting.forMs}ms`,
    keep_firing_for: `${alerting.keepFiringForMs}ms`,
    labels: objectOf(alerting.labels),
    annotations: objectOf(alerting.annotations),
  };
}

export function objectOf(labels: readonly Label[]): Readonly<Record<string, string>> {
  return Object.fromEntries(labels.map(({ name, value }) => [name, value]));
}
