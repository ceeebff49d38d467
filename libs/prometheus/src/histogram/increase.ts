import { add, compact, subtract } from './arithmetic.ts';
import { detectReset } from './detect-reset.ts';
import { emptyLike, type FloatHistogram, type Incompatible } from './float-histogram.ts';

/**
 * By how much a series grew from the first to the last of its histograms: a gauge. As a counter it is taken to have begun
 * at 0 wherever it was reset, as a gauge (`delta`) only the two ends count. `undefined`: there are fewer than two.
 *
 * `increase`, `rate` and `delta` are this, stretched to the range as a number would be (by `count`) and divided by its
 * seconds; `irate` and `idelta` are this of the last two histograms, `irate` divided by the seconds between them.
 */
export function histogramIncrease(
  histograms: readonly FloatHistogram[],
  isCounter: boolean,
): FloatHistogram | Incompatible | undefined {
  const [start, second] = histograms;
  const last = histograms.at(-1);
  if (start === undefined || second === undefined || last === undefined) return undefined;
  // After a reset nothing of the first one matters, not even whether its buckets fit.
  const first = isCounter && detectReset(second, start) ? emptyLike(second) : start;
  const before = isCounter ? beforeResets([first, ...histograms.slice(1)]) : [];
  const grown = before.reduce<FloatHistogram | Incompatible>(
    (sum, histogram) => (sum === 'incompatible' ? sum : add(sum, histogram)),
    subtract(last, first),
  );
  return grown === 'incompatible' ? grown : compact(grown);
}

/** What a counter had each time when it began anew. */
function beforeResets(histograms: readonly FloatHistogram[]): FloatHistogram[] {
  return histograms.filter((histogram, place) => {
    const next = histograms[place + 1];
    return next !== undefined && detectReset(next, histogram);
  });
}
