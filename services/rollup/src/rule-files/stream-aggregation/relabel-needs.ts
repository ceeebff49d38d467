import { type RelabelAction } from '../../engine/relabel/relabel-rule.ts';

import { type RelabelNode } from './schema.ts';

/** The fields that an action requires. */
interface Needs {
  /** The minimum number of source labels. */
  readonly sources?: number;
  /** `true` requires a target label and `false` forbids one. */
  readonly target?: boolean;
  /** `false` forbids a regex. */
  readonly regex?: false;
}

const NEEDS: Readonly<Record<RelabelAction, Needs>> = {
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
 * @param isOfMetrics whether the action is `keep_metrics` or `drop_metrics`
 */
export function lacksOf(action: RelabelAction, node: RelabelNode, isOfMetrics: boolean): readonly string[] {
  const graphite = node.match !== '' || node.labels.size > 0;
  const lacks = isOfMetrics ? lacksOfMetrics(node) : lacksOfLabels(action, node);
  return [...lacks, ...(graphite ? ['match and labels are for the action graphite'] : [])];
}

function lacksOfLabels(action: RelabelAction, node: RelabelNode): readonly string[] {
  const { sources = 0, target, regex } = NEEDS[action];
  // An `if` condition makes source labels optional.
  const isConditional = ['keep', 'drop'].includes(action) && node.if.length > 0;
  const hasTarget = node.target_label !== '';
  const checks: readonly (readonly [boolean, string])[] = [
    [!isConditional && node.source_labels.length < sources, `expected ${sources} source_labels or more`],
    [target === true && !hasTarget, 'expected a target_label'],
    [target === false && hasTarget, 'it has no target_label'],
    [regex === false && node.regex !== undefined, 'it has no regex'],
  ];
  return checks.flatMap(([isWrong, what]) => (isWrong ? [what] : []));
}

function lacksOfMetrics(node: RelabelNode): readonly string[] {
  const hasRegex = (node.regex ?? []).join('') !== '';
  return [
    ...(hasRegex || node.if.length > 0 ? [] : ['expected a regex']),
    ...(node.source_labels.length > 0 ? ['it has no source_labels'] : []),
  ];
}
