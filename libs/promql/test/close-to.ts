import type { Value } from '../src/values/value.ts';

/** A rule's output by series. Histograms are flattened into their fields. */
export type RecordedNumbers = Readonly<Record<string, number>>;

export function numbersOf(values: Iterable<readonly [series: string, value: Value]>): RecordedNumbers {
  return Object.fromEntries(
    [...values].flatMap(([series, value]) => fieldsOf(value).map(([field, number]) => [series + field, number])),
  );
}

/** Replaces each number with the wanted one if their relative difference is at most 1e-12. */
export function closeTo(numbers: RecordedNumbers, wanted: RecordedNumbers): RecordedNumbers {
  return Object.fromEntries(
    Object.entries(numbers).map(([key, number]) => {
      const other = wanted[key];
      return [key, other !== undefined && Math.abs(number - other) <= 1e-12 * Math.abs(other) ? other : number];
    }),
  );
}

function fieldsOf(value: Value): readonly (readonly [field: string, number: number])[] {
  if (typeof value === 'number') return [['', value]];
  const { schema, count, sum, zeroCount, zeroThreshold, customBounds, positive, negative } = value;
  const buckets = Object.entries({ positive, negative }).flatMap(([side, { indexes, counts }]) =>
    indexes.map((index, position) => [` ${side} ${index}`, counts[position] ?? 0] as const),
  );
  return [
    ...Object.entries({ schema, count, sum, zeroCount, zeroThreshold }).map(
      ([field, number]) => [` ${field}`, number] as const,
    ),
    ...customBounds.map((bound, index) => [` bound ${index}`, bound] as const),
    // Empty buckets are optional.
    ...buckets.filter(([, number]) => number !== 0),
  ];
}
