import type { Refuse } from '@tandem/go/yaml';
import {
  createRelabeling,
  RELABEL_ACTIONS,
  type RelabelAction,
  type Relabeling,
  type RelabelRule,
} from '@tandem/prometheus/relabel';
import { isSelected } from '@tandem/promql';

import type { RelabelNode } from './schema.ts';

type RelabelOutcome =
  | { readonly ok: true; readonly relabeling: Relabeling }
  /** The rule is valid but unsupported. */
  | { readonly ok: false; readonly reason: string };

/** Shorthands that apply another action to the metric name. */
const METRIC_ACTIONS: ReadonlyMap<string, RelabelAction> = new Map([
  ['keep_metrics', 'keep'],
  ['drop_metrics', 'drop'],
]);

/** The unsupported actions, with the reason. */
const UNSUPPORTED_ACTIONS: ReadonlyMap<string, string> = new Map([
  ['hashmod', 'hashmod shards series across vmagents, which Tandem instances do automatically'],
  ['graphite', 'graphite parses Graphite metric names, which remote-write senders do not use'],
]);

/** Parses a relabeling rule. If it is invalid, this reports the problems and returns `undefined`. */
export function readRelabeling(node: RelabelNode, refuse: Refuse): RelabelOutcome | undefined {
  const actionName = node.action === '' ? 'replace' : node.action.toLowerCase();
  const reason = UNSUPPORTED_ACTIONS.get(actionName);
  if (reason !== undefined) return { ok: false, reason };
  const isMetricAction = METRIC_ACTIONS.has(actionName);
  const action = METRIC_ACTIONS.get(actionName) ?? RELABEL_ACTIONS.find((candidate) => candidate === actionName);
  if (action === undefined) {
    refuse(`action: unknown action ${JSON.stringify(actionName)}`, 'action');
    return undefined;
  }
  const problems = fieldProblems(action, node, isMetricAction);
  for (const problem of problems) refuse(`action ${actionName}: ${problem}`);
  if (problems.length > 0) return undefined;
  const rule = toRelabelRule(action, node);
  const relabeling = createRelabeling(isMetricAction ? { ...rule, sourceLabels: ['__name__'] } : rule);
  if (relabeling.ok) return { ok: true, relabeling: relabeling.value };
  refuse(`regex: ${relabeling.error}`, 'regex');
  return undefined;
}

function toRelabelRule(action: RelabelAction, node: RelabelNode): RelabelRule {
  const selectors = node.if.map(({ selector }) => selector);
  return {
    action,
    ...(selectors.length > 0 && { condition: (labels) => isSelected(selectors, labels) }),
    sourceLabels: node.source_labels,
    separator: node.separator ?? ';',
    targetLabel: node.target_label,
    ...(node.regex !== undefined && { regex: node.regex.join('|') }),
    replacement: node.replacement ?? '$1',
    expandsLabels: true,
  };
}

/** The fields that an action requires. */
interface Requirements {
  /** The minimum number of source labels. */
  readonly sources?: number;
  /** `true` requires a target label and `false` forbids one. */
  readonly target?: boolean;
  /** `false` forbids a regex. */
  readonly regex?: false;
}

const REQUIREMENTS: Readonly<Record<RelabelAction, Requirements>> = {
  replace: { target: true },
  replace_all: { sources: 1, target: true },
  keep: { sources: 1 },
  drop: { sources: 1 },
  keepequal: { target: true, regex: false },
  dropequal: { target: true, regex: false },
  keep_if_equal: { sources: 2, target: false, regex: false },
  drop_if_equal: { sources: 2, target: false, regex: false },
  keep_if_contains: { sources: 1, target: true, regex: false },
  drop_if_contains: { sources: 1, target: true, regex: false },
  hashmod: { sources: 1, target: true },
  labelmap: {},
  labelmap_all: {},
  labeldrop: {},
  labelkeep: {},
  lowercase: { sources: 1, target: true },
  uppercase: { sources: 1, target: true },
};

/**
 * Lists the missing and forbidden fields of a relabeling rule.
 *
 * @param isMetricAction whether the action is `keep_metrics` or `drop_metrics`
 */
function fieldProblems(action: RelabelAction, node: RelabelNode, isMetricAction: boolean): readonly string[] {
  const graphite = node.match !== '' || node.labels.size > 0;
  const problems = isMetricAction ? metricActionProblems(node) : labelActionProblems(action, node);
  return [...problems, ...(graphite ? ['match and labels only apply to the graphite action'] : [])];
}

function labelActionProblems(action: RelabelAction, node: RelabelNode): readonly string[] {
  const { sources = 0, target, regex } = REQUIREMENTS[action];
  // An `if` condition makes source labels optional.
  const isConditional = ['keep', 'drop'].includes(action) && node.if.length > 0;
  const hasTarget = node.target_label !== '';
  const checks: readonly (readonly [boolean, string])[] = [
    [!isConditional && node.source_labels.length < sources, `expected ${sources} source_labels or more`],
    [target === true && !hasTarget, 'expected a target_label'],
    [target === false && hasTarget, 'target_label is not allowed'],
    [regex === false && node.regex !== undefined, 'regex is not allowed'],
  ];
  return checks.flatMap(([isWrong, message]) => (isWrong ? [message] : []));
}

function metricActionProblems(node: RelabelNode): readonly string[] {
  const hasRegex = (node.regex ?? []).join('') !== '';
  return [
    ...(hasRegex || node.if.length > 0 ? [] : ['expected a regex']),
    ...(node.source_labels.length > 0 ? ['source_labels is not allowed'] : []),
  ];
}
