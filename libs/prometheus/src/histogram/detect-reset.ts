import { type Buckets, type FloatHistogram } from './float-histogram.ts';
import { commonLayout, inLayout } from './layout.ts';

/**
 * Detects a counter reset between two histograms. An explicit hint decides. Otherwise a reset shows as a lower count
 * or a finer layout. The sum is ignored because observations may be negative.
 */
export function detectReset(current: FloatHistogram, previous: FloatHistogram): boolean {
  if (current.resetHint === 'reset') return true;
  if (current.resetHint === 'not-reset') return false;
  if (current.count < previous.count) return true;
  const layout = commonLayout(current, previous);
  if (layout === 'incompatible') return true;
  if (layout.schema < current.schema || layout.zeroThreshold > current.zeroThreshold) return true;

  const [now, before] = [inLayout(current, layout), inLayout(previous, layout)];
  return (
    now.zeroCount < before.zeroCount ||
    hasFallen(now.positive, before.positive) ||
    hasFallen(now.negative, before.negative)
  );
}

function hasFallen(now: Buckets, before: Buckets): boolean {
  let place = 0;
  return before.indexes.some((index, at) => {
    while ((now.indexes[place] ?? Infinity) < index) place++;
    const count = now.indexes[place] === index ? (now.counts[place] ?? 0) : 0;
    return count < (before.counts[at] ?? 0);
  });
}
