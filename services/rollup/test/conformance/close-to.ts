import { type Value } from '../../src/engine/value.ts';

/** What a rule records at a time, by series; a histogram by the numbers it is made of. */
export type RecordedNumbers = Readonly<Record<string, number>>;

/** The numbers of values by their series. */
export function numbersOf(values: Iterable<readonly [series: string, value: Value]>): RecordedNumbers {
  return Object.fromEntries(
    [...values].flatMap(([series, value]) => partsOf(value).map(([part, number]) => [series + part, number])),
  );
}

/** Numbers, with the wanted ones in place of those that are as good: within 1e-12 of them. */
export function closeTo(numbers: RecordedNumbers, wanted: RecordedNumbers): RecordedNumbers {
  return Object.fromEntries(
    Object.entries(numbers).map(([key, number]) => {
      const other = wanted[key];
      return [key, other !== undefined && Math.abs(number - other) <= 1e-12 * Math.abs(other) ? other : number];
    }),
  );
}

function partsOf(value: Value): readonly (readonly [part: string, number: number])[] {
  if (typeof value === 'number') return [['', value]];
  const { schema, count, sum, zeroCount, zeroThreshold, customBounds, positive, negative } = value;
  const buckets = Object.entries({ positive, negative }).flatMap(([side, { indexes, counts }]) =>
    indexes.map((index, place) => [` ${side} ${index}`, counts[place] ?? 0] as const),
  );
  return [
    ...Object.entries({ schema, count, sum, zeroCount, zeroThreshold }).map(
      ([part, number]) => [` ${part}`, number] as const,
    ),
    ...customBounds.map((bound, index) => [` bound ${index}`, bound] as const),
    // One that is empty may be there or not.
    ...buckets.filter(([, number]) => number !== 0),
  ];
}
