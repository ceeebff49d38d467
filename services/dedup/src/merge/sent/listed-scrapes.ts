import { isFarAhead } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import type { Run } from './decoded.ts';
import type { Listed } from './listed.ts';

/** A replica's samples of one target with one timestamp, as far as the headers show them. */
export interface ListedScrape {
  readonly timeMs: number;
  samples: number;
  /** In the order of the log. */
  readonly runs: (Run & { readonly sent: Listed })[];
}

/**
 * Finds the scrapes of some targets in one replica's records, oldest first, without reading a body. It leaves out a
 * target with timestamps of its own or far ahead, or with a run of stale markers or of guests.
 *
 * @param sinceMs for each target, the time from which its scrapes are wanted
 */
export function listedScrapes(
  records: readonly Listed[],
  sinceMs: ReadonlyMap<number, number>,
): ReadonlyMap<number, readonly ListedScrape[]> {
  const found = new Map<number, ListedScrape[]>();
  const unclear = new Set<number>();
  for (const sent of records) {
    const { keys, counts } = sent.runs;
    for (let run = 0, from = 0; run < keys.length; from += counts[run++] ?? 0) {
      const key = keys[run] ?? 0;
      const fromMs = sinceMs.get(key) ?? Infinity;
      if (sent.newestMs < fromMs) continue;
      const described = sent.scrapeOf(run);
      if (described !== undefined && described.timestampMs < fromMs) continue;
      if (
        described === undefined ||
        described.content === 'markers' ||
        sent.isGuest ||
        isFarAhead(described.timestampMs, sent.receivedAtMs)
      ) {
        unclear.add(key);
        continue;
      }
      const { timestampMs } = described;
      const scrapes = entryOf(found, key, () => []);
      let scrape = scrapes.findLast(({ timeMs }) => timeMs === timestampMs);
      if (scrape === undefined) scrapes.push((scrape = { timeMs: timestampMs, samples: 0, runs: [] }));
      const count = counts[run] ?? 0;
      scrape.samples += count;
      scrape.runs.push({ sent, from, count, timestampMs });
    }
  }
  for (const key of unclear) found.delete(key);
  for (const scrapes of found.values()) scrapes.sort((a, b) => a.timeMs - b.timeMs);
  return found;
}
