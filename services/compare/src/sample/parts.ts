// Turns chosen series into selectors that are short, and that find few other series.
import { matchesAll } from '@tandem/promql';
import { selectorText } from '@tandem/query-api';

import { covering, type Labels, MAX_LIST_BYTES, type Selector } from '../servers/selectors.ts';

/** What one query reads. */
export interface Part {
  readonly selector: Selector;
  readonly wanted: readonly Labels[];
}

const SERIES_PER_QUERY = 200;
/** Reading this many series in vain costs about as much as another request. */
const SPARE_SERIES = 20;

/** @param known all series that a selector for the wanted ones could find */
export function partsOf(wanted: readonly Labels[], known: readonly Labels[]): readonly Part[] {
  if (wanted.length === 0) return [];
  const selector = covering(wanted, ['job', 'instance', ...(wanted[0] ?? []).map(({ name }) => name)]);
  const found = known.filter((labels) => matchesAll(selector, labels));
  const isFew = found.length <= Math.min(SERIES_PER_QUERY, 2 * wanted.length + SPARE_SERIES);
  if (wanted.length === 1 || (isFew && Buffer.byteLength(selectorText(selector)) <= 2 * MAX_LIST_BYTES))
    return [{ selector, wanted }];
  const half = wanted.length >> 1;
  return [...partsOf(wanted.slice(0, half), found), ...partsOf(wanted.slice(half), found)];
}

export function seriesIn(parts: readonly Part[]): number {
  return parts.reduce((sum, { wanted }) => sum + wanted.length, 0);
}
