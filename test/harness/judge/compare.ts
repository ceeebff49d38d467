import type { Sample, Samples } from '../data/samples.ts';

/** The widest step allowed at a 1 s scrape interval: one and a half intervals plus jitter. */
export const SPACING_MS = 1500 + 150;

const MAX_EXAMPLES = 5;

interface Difference {
  readonly missing: readonly string[];
  readonly unexpected: readonly string[];
  readonly otherValue: readonly string[];
  readonly twice: readonly string[];
}

export const NO_DIFFERENCE: Difference = { missing: [], unexpected: [], otherValue: [], twice: [] };

/** Compares two copies. By default, values must match bit for bit. */
export function compare(
  arrived: Samples,
  expected: Samples,
  same: (a: number, b: number) => boolean = (a, b) => Object.is(a, b),
): Difference {
  const unexpected: string[] = [];
  const otherValue: string[] = [];
  const twice: string[] = [];
  const wanted = byKey(expected);
  for (const [key, [value = NaN, ...more]] of byKey(arrived)) {
    if (more.length > 0) twice.push(key);
    const [original] = wanted.get(key) ?? [];
    if (original === undefined) unexpected.push(key);
    else if (!same(value, original)) otherValue.push(`${key}: ${String(value)}, not ${String(original)}`);
    wanted.delete(key);
  }
  return {
    missing: few([...wanted.keys()]),
    unexpected: few(unexpected),
    otherValue: few(otherValue),
    twice: few(twice),
  };
}

interface SeamBounds {
  /** The widest allowed step within a series. */
  readonly spacingMs: number;
  readonly replicas: readonly Samples[];
}

/**
 * Lists gaps and counter resets that no replica's own copy has. Gaps are ignored in series that a replica has only
 * part of the time.
 */
export function seamFaults(copy: Samples, { spacingMs, replicas }: SeamBounds): readonly string[] {
  const faults: string[] = [];
  for (const [series, list] of copy) {
    const originals = replicas.map((replica) => replica.get(series) ?? []);
    const steady = originals.every((own) => own.length > 1 && widestMs(own) <= spacingMs);
    if (steady && widestMs(list) > spacingMs) faults.push(`${series}: a hole of ${widestMs(list)} ms`);
    if (isCounter(series) && falls(list) && !originals.some(falls)) faults.push(`${series}: falls`);
  }
  return few(faults);
}

export function widestMs(list: readonly Sample[]): number {
  return list
    .slice(1)
    .reduce((widest, { timestampMs }, i) => Math.max(widest, timestampMs - (list[i]?.timestampMs ?? 0)), 0);
}

function isCounter(series: string): boolean {
  return /"__name__":"\w+_(total|count|sum|bucket)"/.test(series);
}

function falls(list: readonly Sample[]): boolean {
  return list.some(({ value }, i) => value < (list[i - 1]?.value ?? -Infinity));
}

function byKey(samples: Samples): Map<string, number[]> {
  const found = new Map<string, number[]>();
  for (const [series, list] of samples) {
    for (const { timestampMs, value } of list) {
      const key = `${series} at ${timestampMs}`;
      const values = found.get(key);
      if (values === undefined) found.set(key, [value]);
      else values.push(value);
    }
  }
  return found;
}

/** Keeps only a few examples, because a whole scrape would bury the cause. */
function few(keys: readonly string[]): readonly string[] {
  if (keys.length <= MAX_EXAMPLES) return keys;
  return [...keys.slice(0, MAX_EXAMPLES), `… and ${keys.length - MAX_EXAMPLES} more`];
}
