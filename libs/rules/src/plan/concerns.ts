// What an alerting rule's text says about the series that its results come from.
import { childrenOf, type Expression } from '@tandem/promql/syntax';

import type { PlannedRule } from './planned-group.ts';

const FROM_NOTHING = new Set(['absent', 'absent_over_time', 'vector']);
const RELABELING = new Set(['label_replace', 'label_join']);

/** Every step asks this of every rule. */
const onAbsence = new WeakMap<Expression, boolean>();

/** Checks whether a rule is an alerting rule that can have a result because there are no series. */
export function alertsOnAbsence({ rule: { alerting, expression } }: PlannedRule): boolean {
  if (alerting === undefined || expression === undefined) return false;
  const known = onAbsence.get(expression) ?? callsIn(expression).some(({ name }) => FROM_NOTHING.has(name));
  onAbsence.set(expression, known);
  return known;
}

export function usesAbsent({ rule: { expression } }: PlannedRule): boolean {
  return expression !== undefined && callsIn(expression).some(({ name }) => name.startsWith('absent'));
}

/** Returns the labels whose values in a rule's alerts need not be those of any series. */
export function ownLabelsOf({ rule: { alerting, expression } }: PlannedRule): readonly string[] {
  const targets = (expression === undefined ? [] : callsIn(expression)).flatMap(({ name, args: [, target] }) =>
    RELABELING.has(name) && target?.kind === 'string' ? [target.value] : [],
  );
  return [...targets, ...(alerting?.labels ?? []).map(({ name }) => name)];
}

function callsIn(expression: Expression): readonly Extract<Expression, { kind: 'call' }>[] {
  const inner = childrenOf(expression).flatMap(callsIn);
  return expression.kind === 'call' ? [expression, ...inner] : inner;
}
