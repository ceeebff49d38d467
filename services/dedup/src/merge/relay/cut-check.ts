// Checks by the samples themselves what the headers have suggested. Any doubt leaves the target to the table.
import { mayBeStartTime, type SeriesTable } from '@tandem/prometheus/series';

import type { OutputView } from '../output-view.ts';
import type { Decoded } from '../sent/decoded.ts';
import type { CounterFlags, Listed } from '../sent/listed.ts';
import type { ListedScrape } from '../sent/listed-scrapes.ts';
import { rowNumbers } from '../sent/row-numbers.ts';

/** Up to this share of the changed counters may be out of line, because some gauges have a counter's name. */
const STRAY_SHARE = 0.05;

export type DecodedOf = (sent: Listed) => Decoded | undefined;

/** Checks that each sample of a scrape belongs to another running series, and has a value that is not poor. */
export function hasSameSeries(scrape: ListedScrape, key: number, view: OutputView, decodedOf: DecodedOf): boolean {
  const isZeroPoor = view.isZeroPoor(key);
  const counts = rowNumbers(view.table.size);
  let samples = 0;
  forEachSample(scrape, decodedOf, (row, decoded, at) => {
    const isPoor = decoded.isStale(at) || (isZeroPoor && decoded.values[at] === 0);
    if (counts[row] === 0 && !isPoor && view.isRunning(row)) samples++;
    counts[row] = 1;
  });
  forEachSample(scrape, decodedOf, (row) => (counts[row] = 0));
  return samples === scrape.samples;
}

/**
 * Checks that the source's last value of each counter lies between the new replica's values before and after it. Both
 * then count the same thing, and no counter falls. If no declared counter has changed, any series may be one.
 * What may be the start time of another process is always out of line.
 *
 * @param isCounter without it, every series has to be in line
 */
export function areCountersInLine(
  earlier: ListedScrape,
  next: ListedScrape,
  table: SeriesTable,
  decodedOf: DecodedOf,
  isCounter?: CounterFlags,
): boolean {
  const numbers = rowNumbers(table.size);
  const earlierValues = [NaN];
  forEachSample(
    earlier,
    decodedOf,
    (row, { values }, at) => (numbers[row] = earlierValues.push(values[at] ?? NaN) - 1),
  );
  const declared = { changed: 0, stray: 0 };
  const others = { changed: 0, stray: 0 };
  let rivalStarts = 0;
  forEachSample(next, decodedOf, (row, { values }, at, sent) => {
    const before = earlierValues[numbers[row] ?? 0] ?? NaN;
    const last = table.value(row);
    const after = values[at] ?? NaN;
    if (Object.is(last, after) && Object.is(before, last)) return;
    if (before === after && mayBeStartTime(after)) rivalStarts++;
    const count = isCounter?.(sent, at) === true ? declared : others;
    count.changed++;
    if (!(before <= last && last <= after)) count.stray++;
  });
  forEachSample(earlier, decodedOf, (row) => (numbers[row] = 0));
  if (rivalStarts > 0) return false;
  return declared.changed > 0 ? declared.stray <= STRAY_SHARE * declared.changed : others.stray === 0;
}

/** Leaves out the samples that are lost, or whose series have no row. */
function forEachSample(
  { runs }: ListedScrape,
  decodedOf: DecodedOf,
  visit: (row: number, decoded: Decoded, position: number, sent: Listed) => unknown,
): void {
  for (const { sent, from, count } of runs) {
    const decoded = decodedOf(sent);
    for (let at = from; decoded !== undefined && at < from + count; at++) {
      const row = decoded.rows[at] ?? -1;
      if (row >= 0) visit(row, decoded, at, sent);
    }
  }
}
