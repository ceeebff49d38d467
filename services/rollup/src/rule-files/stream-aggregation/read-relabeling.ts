import { type Refuse } from '@tandem/alertmanager/go-yaml';
import { createRelabeling, type Relabeling } from '../../engine/relabel/create-relabeling.ts';
import { isSelected } from '../../engine/labels/is-selected.ts';
import { RELABEL_ACTIONS, type RelabelAction, type RelabelRule } from '../../engine/relabel/relabel-rule.ts';

import { lacksOf } from './relabel-needs.ts';
import { type RelabelNode } from './schema.ts';

export type RelabelOutcome =
  | { readonly ok: true; readonly relabeling: Relabeling }
  /** The rule is valid but unsupported. */
  | { readonly ok: false; readonly reason: string };

/** Shorthands that apply another action to the metric name. */
const OF_METRICS: ReadonlyMap<string, RelabelAction> = new Map([
  ['keep_metrics', 'keep'],
  ['drop_metrics', 'drop'],
]);

/** The unsupported actions, with the reason. */
const ELSEWHERE: ReadonlyMap<string, string> = new Map([
  ['hashmod', 'hashmod divides series among several vmagents: instances of Tandem share them by themselves'],
  ['graphite', 'graphite is about names of Graphite, which no remote-write sender has'],
]);

/** Parses a relabeling rule. If it is invalid, this reports the problems and returns `undefined`. */
export function readRelabeling(node: RelabelNode, refuse: Refuse): RelabelOutcome | undefined {
  const written = node.action === '' ? 'replace' : node.action.toLowerCase();
  const reason = ELSEWHERE.get(written);
  if (reason !== undefined) return { ok: false, reason };
  const isOfMetrics = OF_METRICS.has(written);
  const action = OF_METRICS.get(written) ?? RELABEL_ACTIONS.find((known) => known === written);
  if (action === undefined) {
    refuse(`action: there is no ${JSON.stringify(written)}`, 'action');
    return undefined;
  }
  const lacks = lacksOf(action, node, isOfMetrics);
  for (const lack of lacks) refuse(`action ${written}: ${lack}`);
  if (lacks.length > 0) return undefined;
  const rule = ruleOf(action, node);
  const relabeling = createRelabeling(isOfMetrics ? { ...rule, sourceLabels: ['__name__'] } : rule);
  if (relabeling.ok) return { ok: true, relabeling: relabeling.value };
  refuse(`regex: ${relabeling.error}`, 'regex');
  return undefined;
}

function ruleOf(action: RelabelAction, node: RelabelNode): RelabelRule {
  const selectors = node.if.map(({ selector }) => selector);
  return {
    action,
    ...(selectors.length > 0 && { condition: (labels) => isSelected(selectors, labels) }),
    sourceLabels: node.source_labels,
    separator: node.separator ?? ';',
    targetLabel: node.target_label,
    ...(node.regex !== undefined && { regex: node.regex.join('|') }),
    replacement: node.replacement ?? '$1',
  };
}
