import { except, type LabelChoice, chosen, labelsKey } from '../labels/grouping.ts';
import { type Element, type LastRecorded } from '../value.ts';
import { RANGE_LABEL } from './output-elements.ts';

/** From here on a sum loses what is added to it: it begins again. */
const MOST = 2 ** 53;

/** Adds what there is now to what was recorded last. */
export function addUp(elements: readonly Element[], { series, isNow }: LastRecorded): readonly Element[] {
  return elements.map(({ labels, value }) => {
    const last = series.get(labelsKey(labels))?.value;
    if (typeof last !== 'number' || typeof value !== 'number') return { labels, value };
    if (isNow) return { labels, value: last };
    return { labels, value: Math.abs(last) >= MOST ? value : last + value };
  });
}

const BESIDE_RANGE: LabelChoice = except({ mode: 'without', labels: [] }, [RANGE_LABEL]);

/** The buckets as they were recorded last of which nothing came now, for the groups that are still there. */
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
