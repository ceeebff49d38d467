import type { Decoding, Refuse } from '@tandem/go/yaml';

import { templateProblem } from '../templates/template.ts';
import type { GroupNode, RuleNode } from './schema.ts';

const METRIC_TYPES = new Set([
  'counter',
  'gauge',
  'histogram',
  'gaugehistogram',
  'summary',
  'info',
  'stateset',
  'unknown',
]);

/**
 * Validates a group, excluding its rules, with Prometheus' messages.
 *
 * @param seenNames the names of earlier groups, to which this one is added
 */
export function checkGroup({ name, labels }: GroupNode, seenNames: Set<string>, refuse: Refuse): void {
  if (name === '') refuse('Groupname must not be empty');
  if (seenNames.has(name)) refuse(`groupname: "${name}" is repeated in the same file`, 'name');
  seenNames.add(name);
  checkLabels(labels, refuse);
}

/** Validates a rule, excluding its expression and templates, with Prometheus' messages. */
export function checkRule(rule: RuleNode, refuse: Refuse): void {
  if (rule.record !== '' && rule.alert !== '') refuse("only one of 'record' and 'alert' must be set");
  if (rule.record === '' && rule.alert === '') refuse("one of 'record' or 'alert' must be set");
  if (rule.expr === '') refuse("field 'expr' must be set in rule");
  if (rule.record !== '') checkRecording(rule, refuse);
  checkLabels(rule.labels, refuse);
  if (rule.annotations.has('')) refuse('invalid annotation name: ', 'annotations');
  if (rule.alert !== '' && rule.metadata !== undefined) refuse("invalid field 'metadata' in alerting rule", 'metadata');
}

/** Returns a function that reports problems at a decoded value's position. */
export function refuserOf(value: object, decoding: Decoding, prefix = ''): Refuse {
  return (message, key) => {
    decoding.fail(decoding.positionOf(value, key), `${prefix}${message}`);
  };
}

function checkRecording({ record, annotations, ...rule }: RuleNode, refuse: Refuse): void {
  if (annotations.size > 0) refuse("invalid field 'annotations' in recording rule", 'annotations');
  for (const field of ['for', 'keep_firing_for'] as const) {
    if ((rule[field] ?? 0) !== 0) refuse(`invalid field '${field}' in recording rule`, field);
  }
  const { type = '' } = rule.metadata ?? {};
  if (type !== '' && !METRIC_TYPES.has(type)) refuse(`invalid metric type "${type}" in recording rule`, 'metadata');
  // Prometheus assumes that braces mean a selector was written in place of a name.
  if (/[{}]/u.test(record)) {
    refuse(`braces present in the recording rule name; should it be in expr?: ${record}`, 'record');
  }
}

function checkLabels(labels: ReadonlyMap<string, string>, refuse: Refuse): void {
  for (const name of labels.keys()) {
    if (name === '' || name === '__name__') refuse(`invalid label name: ${name}`, 'labels');
  }
}

export function checkTemplates({ labels, annotations }: RuleNode, refuse: Refuse): void {
  for (const [kind, key, templates] of [
    ['label', 'labels', labels],
    ['annotation', 'annotations', annotations],
  ] as const) {
    for (const [name, template] of templates) {
      const problem = templateProblem(template);
      if (problem !== undefined) refuse(`${kind} "${name}": template: ${problem}`, key);
    }
  }
}
