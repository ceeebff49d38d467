import { expect, test } from '@jest/globals';
import { SeriesTable } from '@tandem/prometheus/series';

import { areCountersInLine } from '../../../src/merge/relay/cut-check.ts';
import type { Decoded } from '../../../src/merge/sent/decoded.ts';
import type { Listed } from '../../../src/merge/sent/listed.ts';
import type { ListedScrape } from '../../../src/merge/sent/listed-scrapes.ts';
import { decodedScrape, listed } from '../listed.ts';

/** The new replica's earlier value, the source's last one, and the new replica's next one. */
type Series = readonly [before: number, last: number, after: number];

const RISING: Series = [100, 105, 115];
const STILL: Series = [7, 7, 7];
const FALLS: Series = [100, 116, 115];
const LEAPS: Series = [900, 105, 915];
const times = (length: number, series: Series): Series[] => Array.from({ length }, () => series);

function isInLine(counters: readonly Series[], others: readonly Series[]): boolean {
  const all = [...counters, ...others];
  const table = new SeriesTable();
  for (const [row, [, last]] of all.entries()) table.record(table.rowOf(row, 0), 5000, last);
  const decoded = new Map<Listed, Decoded>();
  const scrapeOf = (timeMs: number, column: 0 | 2): ListedScrape => {
    const sent = listed('b', timeMs, all.length);
    decoded.set(
      sent,
      decodedScrape(
        sent,
        timeMs,
        all.map((series) => series[column]),
        table,
      ),
    );
    return { timeMs, samples: all.length, runs: [{ sent, from: 0, count: all.length, timestampMs: timeMs }] };
  };
  return areCountersInLine(
    scrapeOf(0, 0),
    scrapeOf(15_000, 2),
    table,
    (sent) => decoded.get(sent),
    (_, position) => position < counters.length,
  );
}

test.each<[string, readonly Series[], readonly Series[], boolean]>([
  ['a counter that rises, beside gauges that do what they like', [RISING], [FALLS, LEAPS], true],
  ['a counter that would fall', [FALLS], [], false],
  ['a counter that would leap', [LEAPS], [], false],
  ['a counter that would fall, among many that stand still', [FALLS, ...times(50, STILL)], [], false],
  ['one stray among twenty counters', [FALLS, ...times(19, RISING)], [], true],
  ['one stray among nineteen', [FALLS, ...times(18, RISING)], [], false],
  ['a series that may be a counter and would fall', [STILL], [FALLS], false],
  ['series that rise, stand still or are no numbers', [], [RISING, STILL, [NaN, NaN, NaN]], true],
])('whether the relay may move %s', (_, counters, others, expected) => {
  expect(isInLine(counters, others)).toBe(expected);
});
