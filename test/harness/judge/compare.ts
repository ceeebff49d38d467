import type { Sample, Samples } from '../data/samples.ts';
import { judgeSeams, type SeamBounds } from './seams.ts';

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

/** Lists the first faults that {@link judgeSeams} finds, and prints its excuses if it has any. */
export function seamFaults(copy: Samples, bounds: SeamBounds): readonly string[] {
  const { faults, excuses } = judgeSeams(copy, bounds);
  if (excuses.lines.length > 0) excuses.print('the seams');
  return few(faults);
}

export function widestMs(list: readonly Sample[]): number {
  return list
    .slice(1)
    .reduce((widest, { timestampMs }, i) => Math.max(widest, timestampMs - (list[i]?.timestampMs ?? 0)), 0);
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
