/** A group is divided only if at least this many of its series are followed, so each half still has counters to compare. */
export const DIVISIBLE_SERIES = 64;

/**
 * One part in 2 to the power of `bits` of a stream. Each bit of `ending` halves the groups of series by their keys. A
 * large group is halved by the fingerprints of its series instead.
 */
export interface Slice {
  readonly ending: number;
  readonly bits: number;
  /** For the keys of large groups, the bits that select among their series. */
  readonly divided: ReadonlyMap<number, number>;
}

export const MAX_SLICE_BITS = 20;
export const WHOLE: Slice = { ending: 0, bits: 0, divided: new Map() };

/** `low` is the low half of the series' fingerprint. */
export function isInSlice({ ending, bits, divided }: Slice, key: number, low: number): boolean {
  if (bits === 0) return true;
  const bySeries = divided.get(key) ?? 0;
  const word = (key & ~bySeries) | (low & bySeries);
  return ((word ^ ending) & ((1 << bits) - 1)) === 0;
}

export function halved({ ending, bits, divided }: Slice, largeKeys: readonly number[]): Slice {
  const added = largeKeys.map((key) => [key, (divided.get(key) ?? 0) | (1 << bits)] as const);
  return { ending, bits: bits + 1, divided: new Map([...divided, ...added]) };
}
