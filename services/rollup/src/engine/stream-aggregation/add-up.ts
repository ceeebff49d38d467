import { except, type LabelChoice, chosen, labelsKey } from '../labels/grouping.ts';
import { type Element, type LastRecorded } from '../value.ts';
import { RANGE_LABEL } from './output-elements.ts';

/** A total resets at this size, because a float64 would start to lose increments. */
const MOST = 2 ** 53;

/** Adds the current values to the previously recorded totals. */
export function addUp(elements: readonly Element[], { series, isNow }: LastRecorded): readonly Element[] {
  return elements.map(({ labels, value }) => {
    const last = series.get(labelsKey(labels))?.value;
    if (typeof last !== 'number' || typeof value !== 'number') return { labels, value };
    if (isNow) return { labels, value: last };
    return { labels, value: Math.abs(last) >= MOST ? value : last + value };
  });
}

const BESIDE_RANGE: LabelChoice = except({ mode: 'without', labels: [] }, [RANGE_LABEL]);

/** Returns the previous totals of buckets that got no samples, for groups that still exist. */
export function silentBuckets(
  groups: readonly Element[],
  now: readonly Element[],
  { series }: LastRecorded,
): readonly Element[] {
  const there = new Set(groups.map(({ labels }) => labelsKey(labels)));
  const given = new Set(now.map(({ labels }) => labelsKey(labels)));
  return [...series]
    .filter(([key, { labels }]) => !given.has(key) && there.has(labelsKey(chosen(labels, BESIDE_RANGE))))
    .map(([, element]) => element);
}
