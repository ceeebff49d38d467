import { expect, test } from '@jest/globals';

import { suddenGains } from '../../src/output/series-growth.ts';
import { SeriesIndex } from '../../src/output/series-index.ts';

const MINUTE_MS = 60_000;

/** For so many minutes, the series with the numbers `from` up to `to` are scraped once a minute. */
type Phase = readonly [minutes: number, from: number, to: number];

function gainsAfter(phases: readonly Phase[], keys: readonly string[] = ['t/c']): Record<string, number> {
  const index = new SeriesIndex(-Infinity);
  let timeMs = 0;
  for (const [minutes, from, to] of phases) {
    for (let left = minutes; left > 0; left--) {
      timeMs += MINUTE_MS;
      for (const key of keys) {
        const table = index.table(key);
        // A series stays active for five minutes, so leaving out scrapes only saves time.
        for (let series = from; series < to && (left === minutes || left % 4 === 1); series++) {
          table.advance(series, series, timeMs);
        }
        index.advanced(key, timeMs);
      }
    }
  }
  return Object.fromEntries(suddenGains(index.growths()));
}

// prettier-ignore
test.each<[string, readonly Phase[], number | undefined]>([
  ['an explosion', [[4, 0, 1024], [1, 0, 8192]], 7168],
  ['an explosion 55 minutes ago', [[4, 0, 1024], [55, 0, 8192]], 7168],
  ['an explosion over an hour ago', [[4, 0, 1024], [62, 0, 8192]], undefined],
  ['an explosion that a rule has ended', [[4, 0, 1024], [1, 0, 8192], [6, 0, 1024]], undefined],
  ['a sender that starts', [[2, 0, 10], [5, 0, 8192]], undefined],
  ['a small cluster that grows tenfold', [[4, 0, 100], [1, 0, 1000]], undefined],
  ['a rollout of everything', [[4, 0, 8192], [1, 8192, 16_384]], undefined],
  ['targets that return from an outage', [[4, 0, 8192], [30, 0, 10], [1, 0, 8192]], undefined],
  ['targets that returned from an outage 45 minutes ago', [[4, 0, 8192], [30, 0, 10], [45, 0, 8192]], undefined],
])('the sudden growth after %s', (_, phases, gain) => {
  expect(gainsAfter(phases)).toEqual(gain === undefined ? {} : { 't/c': gain });
});

test('shards count together, and so do the series without a cluster', () => {
  const keys = ['t/c/0', 't/c/1', 't//0', 't//1', 't/other'];
  expect(
    gainsAfter(
      [
        [4, 0, 100],
        [1, 0, 4096],
      ],
      keys,
    ),
  ).toEqual({ 't/c': 7992, 't/': 7992 });
});

test('new series count at once, and not only at the next minute', () => {
  const index = new SeriesIndex(-Infinity);
  for (let minute = 0; minute < 4; minute++) index.advanced('t/c', minute * MINUTE_MS);
  for (let series = 0; series < 5000; series++) index.table('t/c').advance(series, series, 3 * MINUTE_MS + 1);
  expect([...suddenGains(index.growths())]).toEqual([['t/c', 5000]]);
});
