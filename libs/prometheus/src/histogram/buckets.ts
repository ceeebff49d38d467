import { type Buckets } from './float-histogram.ts';

export type Operation = (a: number, b: number) => number;

/** Combines buckets by index. A missing bucket counts as 0. */
export function combineBuckets(a: Buckets, b: Buckets, operation: Operation): Buckets {
  if (haveSameItems(a.indexes, b.indexes)) {
    return { indexes: a.indexes, counts: a.counts.map((count, place) => operation(count, b.counts[place] ?? 0)) };
  }
  const indexes: number[] = [];
  const counts: number[] = [];
  let [placeA, placeB] = [0, 0];
  while (placeA < a.indexes.length || placeB < b.indexes.length) {
    const [indexA, indexB] = [a.indexes[placeA] ?? Infinity, b.indexes[placeB] ?? Infinity];
    indexes.push(Math.min(indexA, indexB));
    const countA = indexA <= indexB ? a.counts[placeA++] : 0;
    const countB = indexB <= indexA ? b.counts[placeB++] : 0;
    counts.push(operation(countA ?? 0, countB ?? 0));
  }
  return { indexes, counts };
}

/** Maps buckets to new indexes and merges those that collide. `indexOf` must preserve order. */
export function regroupBuckets({ indexes, counts }: Buckets, indexOf: (index: number) => number): Buckets {
  const grouped: { indexes: number[]; counts: number[] } = { indexes: [], counts: [] };
  indexes.forEach((from, place) => {
    const index = indexOf(from);
    const count = counts[place] ?? 0;
    const last = grouped.indexes.length - 1;
    if (grouped.indexes[last] === index) {
      grouped.counts[last] = (grouped.counts[last] ?? 0) + count;
    } else {
      grouped.indexes.push(index);
      grouped.counts.push(count);
    }
  });
  return grouped;
}

export function filterBuckets(buckets: Buckets, isKept: (index: number, count: number) => boolean): Buckets {
  const { indexes, counts } = buckets;
  const kept = indexes.map((index, place) => isKept(index, counts[place] ?? 0));
  if (!kept.includes(false)) return buckets;
  return { indexes: indexes.filter((_, place) => kept[place]), counts: counts.filter((_, place) => kept[place]) };
}

export function haveSameItems(a: readonly number[], b: readonly number[]): boolean {
  return a === b || (a.length === b.length && a.every((item, place) => item === b[place]));
}
