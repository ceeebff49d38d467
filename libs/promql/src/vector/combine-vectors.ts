import type { Label } from '@tandem/prometheus/series';

import { type BinaryOperator, isSetOperator, type Matching } from '../syntax/index.ts';
import { filterLabels, type LabelFilter, seriesKey, withLabels, WITHOUT_METADATA } from '../values/grouping.ts';
import { type Element, EvaluationError } from '../values/value.ts';
import { applyOperator, changesMetric } from './binary-operators.ts';

interface Combination {
  readonly operator: BinaryOperator;
  /** Whether a comparison returns 0 or 1 instead of filtering. */
  readonly bool: boolean;
  /** Elements match if they agree on these labels. */
  readonly by: LabelFilter;
  /** The `on` or `ignoring` clause. Unlike `by`, it ignores the metric's name, type and unit only if it says so. */
  readonly written: LabelFilter;
  readonly group?: Matching['group'];
}

/**
 * Applies a binary operator to the matching elements of two vectors.
 *
 * @throws {EvaluationError} if a side that must be unique has duplicates
 */
export function combineVectors(
  lefts: readonly Element[],
  rights: readonly Element[],
  combination: Combination,
): readonly Element[] {
  if (isSetOperator(combination.operator)) return combineSets(lefts, rights, combination);
  // With one side empty, the other is not even checked for duplicates.
  if (lefts.length === 0 || rights.length === 0) return [];
  const isSwapped = combination.group?.many === 'right';
  const [manySide, oneSide] = isSwapped ? [rights, lefts] : [lefts, rights];
  const partners = indexByMatchKey(oneSide, combination, isSwapped ? 'left' : 'right');
  const seen = new Set<string>();
  const { operator, bool, by, group } = combination;
  const results: Element[] = [];
  for (const element of manySide) {
    const key = seriesKey(element.labels, by);
    const partner = partners.get(key);
    if (partner === undefined) continue;
    const left = isSwapped ? partner.value : element.value;
    const right = isSwapped ? element.value : partner.value;
    const value = applyOperator(operator, left, right, { bool });
    // A match is ambiguous even if its comparison is false, but not if the operator does not apply to the values.
    if (value === undefined && applyOperator(operator, left, right, { bool: true }) === undefined) continue;
    const labels = resultLabels(element.labels, partner.labels, combination);
    checkUniqueMatch(seen, group === undefined ? key : seriesKey(labels), combination);
    if (value !== undefined) results.push({ labels, value });
  }
  return results;
}

function checkUniqueMatch(seen: Set<string>, identity: string, { group }: Combination): void {
  if (!seen.has(identity)) {
    seen.add(identity);
    return;
  }
  const remedy =
    group === undefined
      ? 'many-to-one matching must be explicit (group_left/group_right)'
      : 'grouping labels must ensure unique matches';
  throw new EvaluationError(`multiple matches for labels: ${remedy}`);
}

function indexByMatchKey(
  oneSide: readonly Element[],
  { by }: Combination,
  side: 'left' | 'right',
): ReadonlyMap<string, Element> {
  const partners = new Map<string, Element>();
  for (const element of oneSide) {
    const key = seriesKey(element.labels, by);
    if (partners.has(key)) {
      throw new EvaluationError(
        `found duplicate series for the match group on the ${side} hand-side of the operation: many-to-many matching not allowed`,
      );
    }
    partners.set(key, element);
  }
  return partners;
}

/** Takes the labels of the "many" side. One-to-one matching keeps only the matched labels. */
function resultLabels(
  labels: readonly Label[],
  partner: readonly Label[],
  { operator, bool, written, group }: Combination,
): readonly Label[] {
  const baseLabels = changesMetric(operator, bool) ? filterLabels(labels, WITHOUT_METADATA) : labels;
  if (group === undefined) return filterLabels(baseLabels, written);
  if (group.include.length === 0) return baseLabels;
  const retained = filterLabels(baseLabels, { mode: 'without', labels: group.include });
  return withLabels(retained, filterLabels(partner, { mode: 'by', labels: group.include }));
}

function combineSets(
  lefts: readonly Element[],
  rights: readonly Element[],
  { operator, by }: Combination,
): readonly Element[] {
  if (lefts.length === 0) return operator === 'or' ? rights : lefts;
  if (rights.length === 0) return operator === 'and' ? rights : lefts;
  const keyOf = ({ labels }: Element): string => seriesKey(labels, by);
  if (operator === 'or') {
    const keys = new Set(lefts.map(keyOf));
    return [...lefts, ...rights.filter((element) => !keys.has(keyOf(element)))];
  }
  const keys = new Set(rights.map(keyOf));
  return lefts.filter((element) => keys.has(keyOf(element)) === (operator === 'and'));
}
