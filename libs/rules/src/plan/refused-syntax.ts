import { childrenOf, experimentalFeatureOf, type Expression, isTrim, typeOf } from '@tandem/promql/syntax';
import { ANCHORED_FUNCTIONS } from '@tandem/promql/window';

import { LEAVE_TO_PROMETHEUS, refuse } from './scope.ts';

/**
 * Refuses what parses but is never computed: what Prometheus offers only behind a feature flag, and what it loads but
 * fails at every evaluation.
 */
export function refuseSyntax(expression: Expression): void {
  const problem = problemOf(expression);
  if (problem !== undefined) refuse(problem, expression);
  for (const child of childrenOf(expression)) refuseSyntax(child);
}

function problemOf(expression: Expression): string | undefined {
  const feature = experimentalFeatureOf(expression);
  if (feature !== undefined)
    return `${feature} is experimental, and not computed on the stream: ${LEAVE_TO_PROMETHEUS}`;
  if (expression.kind === 'binary' && isTrim(expression.operator) && typeOf(expression) === 'scalar') {
    return `"${expression.operator}" trims histograms, not numbers: put a vector on its left`;
  }
  if (expression.kind === 'call' && !ANCHORED_FUNCTIONS.has(expression.name) && expression.args.some(isAnchoredRange))
    return `the modifier "anchored" works only with ${[...ANCHORED_FUNCTIONS.keys()].join(', ')}: remove it`;
  if (expression.kind === 'selector' && expression.edges === 'smoothed')
    return `the modifier "smoothed" looks ahead of the evaluation: use "anchored", or ${LEAVE_TO_PROMETHEUS}`;
  // The parser turns bytes that are not UTF-8 into U+FFFD.
  const [setter, label] = labelSetBy(expression);
  if (label?.kind === 'string' && (label.value === '' || label.value.includes('\uFFFD'))) {
    return `invalid label name in ${setter}(): name the label to set`;
  }
  if (expression.kind !== 'selector' && expression.kind !== 'subquery') return undefined;
  const { rangeMs = 1, offsetMs = 0, at } = expression;
  if (at !== undefined) return `the @ modifier is not computed on the stream: use an offset, or ${LEAVE_TO_PROMETHEUS}`;
  const stepMs = expression.kind === 'subquery' ? (expression.stepMs ?? 1) : 1;
  if ([rangeMs, stepMs, offsetMs].some(Number.isNaN)) return 'a duration is out of range: correct its arithmetic';
  if (offsetMs < 0) return 'a negative offset looks ahead of the evaluation: remove it';
  return rangeMs > 0 && stepMs > 0
    ? undefined
    : 'a duration must be greater than 0: note that step() and range() are 0 in a rule';
}

function isAnchoredRange(expression: Expression): boolean {
  return expression.kind === 'selector' && expression.edges === 'anchored' && expression.rangeMs !== undefined;
}

function labelSetBy(expression: Expression): readonly [setter?: string, label?: Expression | undefined] {
  if (expression.kind === 'aggregation') return [expression.operator, expression.parameter];
  return expression.kind === 'call' && expression.name.startsWith('label_')
    ? [expression.name, expression.args[1]]
    : [];
}
