import { add, compact, subtract } from './arithmetic.ts';
import { detectReset } from './detect-reset.ts';
import { emptyLike, type FloatHistogram, type Incompatible } from './float-histogram.ts';

/**
 * Returns the growth from the first histogram to the last as a gauge, or `undefined` for fewer than two. A counter is
 * assumed to restart from 0 at each reset. For a gauge, only the two ends matter.
 *
 * Callers extrapolate the result by its `count` for `increase`, `rate` and `delta`. For `irate` and `idelta` they pass
 * the last two histograms. The rates are then divided by the elapsed seconds.
 */
export function histogramIncrease(
  histograms: readonly FloatHistogram[],
  isCounter: boolean,
): FloatHistogram | Incompatible | undefined {
  const [start, second] = histograms;
  const last = histograms.at(-1);
  if (start === undefined || second === undefined || last === undefined) return undefined;
  // If a reset follows the first histogram, it is ignored, even if its layout is incompatible.
  const first = isCounter && detectReset(second, start) ? emptyLike(second) : start;
  const before = isCounter ? beforeResets([first, ...histograms.slice(1)]) : [];
  const grown = before.reduce<FloatHistogram | Incompatible>(
    (sum, histogram) => (sum === 'incompatible' ? sum : add(sum, histogram)),
    subtract(last, first),
  );
  return grown === 'incompatible' ? grown : compact(grown);
}

/** Returns the last histogram before each reset. */
function beforeResets(histograms: readonly FloatHistogram[]): FloatHistogram[] {
  return histograms.filter((histogram, place) => {
    const next = histograms[place + 1];
    return next !== undefined && detectReset(next, histogram);
  });
}
