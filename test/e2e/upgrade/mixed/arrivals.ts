import { sampleKey } from '../../../harness/data/traced-samples.ts';
import type { Store } from './stage.ts';

/** Says how many samples the store got again in a period, and how late those of the steady sender came at worst. */
export function describeArrivals({ deliveries, arrivedMs }: Store, fromMs: number, untilMs: number): string {
  const known = new Set<string>();
  let repeats = 0;
  let delayMs = 0;
  for (const [at, { samples }] of deliveries.entries()) {
    const atMs = arrivedMs[at] ?? -Infinity;
    for (const sample of samples) {
      const isRepeat = known.has(sampleKey(sample));
      known.add(sampleKey(sample));
      if (atMs < fromMs || atMs >= untilMs) continue;
      if (isRepeat) repeats++;
      else if (sample.series === 'steady/scrape_number') delayMs = Math.max(delayMs, atMs - sample.timestampMs);
    }
  }
  return `${repeats} samples again, the longest delay ${Math.round(delayMs / 1000)} s`;
}
