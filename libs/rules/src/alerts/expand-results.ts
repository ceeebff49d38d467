import { type Value, wellFormed } from '@tandem/go/template';
import type { Label } from '@tandem/prometheus/series';
import { type Element, EvaluationError, labelsKey, sortedByName, withLabels, WITHOUT_METADATA } from '@tandem/promql';

import { ALERT_NAME, type Alerting } from '../plan/alerting.ts';
import type { RuleCluster } from '../plan/program.ts';
import { dataOf, type External } from '../templates/data.ts';
import type { Surroundings } from '../templates/functions.ts';
import { AlertTemplate } from '../templates/template.ts';
import type { Alert } from './alert.ts';

/** The bounds of a snapshot. The templates of one alert must fit in a record, and a rule's alerts in memory. */
export const MAX_ALERTS = 50_000;
const MAX_ALERT_CHARACTERS = 100_000;
const MAX_RULE_CHARACTERS = 32_000_000;

/** What a result of the expression says about its alert. */
export type Result = Pick<Alert, 'labels' | 'annotations' | 'value'>;

interface Expanded {
  /** By label key. */
  readonly results: ReadonlyMap<string, Result>;
  /** The first failure of a template. */
  readonly problem: string | undefined;
}

/** The part of a rule that runs for one cluster. */
interface Share {
  /** How many alerts the other clusters have left for it. */
  readonly room?: number;
  readonly cluster?: RuleCluster | undefined;
}

/** Templates are parsed when a rule first has a result, which most rules never have. */
const parsed = new WeakMap<Label, AlertTemplate>();

/**
 * Expands a rule's labels and annotations for each result.
 *
 * @throws {EvaluationError} if two alerts get the same labels, or there are too many
 */
export function expandResults(
  rule: Alerting,
  elements: readonly Element[],
  general: Surroundings & External,
  { room: roomForAlerts = MAX_ALERTS, cluster }: Share = {},
): Expanded {
  const withCluster = (labels: readonly Label[]): readonly Label[] =>
    cluster ? withLabels(labels, cluster.labels) : labels;
  // The cluster label is an external label of the Prometheus for which the rule was written.
  const surroundings = { ...general, externalLabels: withCluster(general.externalLabels) };
  const ruleLabels = rule.labels.filter(({ name }) => cluster?.labels.some((label) => label.name === name) !== true);
  if (elements.length > roomForAlerts)
    throw tooLarge(
      `${MAX_ALERTS - roomForAlerts + elements.length} alerts are more than the ${MAX_ALERTS} that a rule may have`,
    );
  const results = new Map<string, Result>();
  const replaced = new Set([...WITHOUT_METADATA.labels, ALERT_NAME, ...ruleLabels.map(({ name }) => name)]);
  let problem: string | undefined;
  let characters = 0;
  for (const found of elements) {
    const element = { labels: withCluster(found.labels), value: found.value };
    let data: Value;
    let room = MAX_ALERT_CHARACTERS;
    const expand = (label: Label): Label => {
      const note = (reason: string): void => void (problem ??= `the template of "${label.name}" failed: ${reason}`);
      let template = parsed.get(label);
      if (template === undefined) parsed.set(label, (template = new AlertTemplate(label.value, rule.name)));
      const text = template.expand(() => (data ??= dataOf(element, surroundings)), surroundings, note);
      if (text.length > room) note(`the alert's texts are cut at ${MAX_ALERT_CHARACTERS} characters`);
      const value = text.length > room ? wellFormed(text.slice(0, room)) : text;
      room -= value.length;
      return { name: label.name, value };
    };
    const labels = sortedByName([
      ...element.labels.filter(({ name }) => !replaced.has(name)),
      ...ruleLabels.map(expand).filter(({ name, value }) => value !== '' && name !== ALERT_NAME),
      { name: ALERT_NAME, value: rule.name },
    ]);
    const annotations = rule.annotations.map(expand);
    const key = labelsKey(labels);
    if (results.has(key))
      throw new EvaluationError('vector contains metrics with the same labelset after applying alert labels');
    results.set(key, { labels, annotations, value: typeof element.value === 'number' ? element.value : 0 });
    characters += key.length + MAX_ALERT_CHARACTERS - room;
    if (characters > MAX_RULE_CHARACTERS) throw tooLarge(`the alerts have more than ${MAX_RULE_CHARACTERS} characters`);
  }
  return { results, problem };
}

function tooLarge(problem: string): EvaluationError {
  return new EvaluationError(`${problem}: aggregate the expression`);
}
