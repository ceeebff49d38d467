import { expect, test } from '@jest/globals';

import { judgeDelivery, missingSince, pausesSince } from './outcome.ts';
import { CLUSTERS, TOTAL, Traffic } from './traffic.ts';

const SECONDS = 20;

function complete(): Traffic {
  const traffic = new Traffic();
  for (const [name, values] of traffic.stored) {
    const factor = name === TOTAL ? CLUSTERS.length : 1;
    for (let scrape = 0; scrape <= SECONDS; scrape++) values.set(traffic.timeOf(scrape), [factor * scrape]);
  }
  return traffic;
}

test.each<[string, (traffic: Traffic) => unknown, string[]]>([
  ['nothing in a repeat', ({ stored }) => stored.get('eu-1')?.set(3000, [3, 3]), []],
  ['a lost sample', ({ stored }) => stored.get('eu-1')?.delete(3000), ['eu-1 lacks 1 points']],
  ['a sum without one cluster', ({ stored }) => stored.get(TOTAL)?.set(12_000, [60]), [`${TOTAL} is wrong in 1`]],
  ['a sample that is 5 % off', ({ stored }) => stored.get('eu-1')?.set(20_000, [21]), ['eu-1 is wrong in 1']],
  ['a doubled sum', ({ stored }) => stored.get(TOTAL)?.set(12_000, [24 * CLUSTERS.length]), [`${TOTAL} is wrong in 1`]],
  ['a forgotten silence', ({ paged }) => paged.add('3 ap-2'), ['a silenced alert']],
  ['a refused sender', ({ refusals }) => refusals.push(401), ['answered 401']],
])('the judge finds %s', (_what, spoil, expected) => {
  const traffic = complete();
  spoil(traffic);
  const { findings } = judgeDelivery(traffic, 0, traffic.timeOf(SECONDS));
  expect(findings).toEqual(expected.map((text) => expect.stringContaining(text)));
});

test('one source’s pause is not hidden by another that goes on', () => {
  const from = (source: string, times: readonly number[]): Traffic['arrivals'] =>
    times.map((atMs) => ({ signal: 'samples', source, atMs }));
  const arrivals = [...from('a', [0, 90, 100, 130]), ...from('b', [100, 110, 120, 130])];
  expect(pausesSince({ arrivals }, 95).samples).toBe(30);
});

test('a step is not over while a page is lost, or paging has stopped', () => {
  const traffic = complete();
  for (const source of CLUSTERS) {
    traffic.paged.add(`0 ${source}`);
    traffic.arrivals.push({ signal: 'pages', source, atMs: 5000 });
  }
  expect(missingSince(traffic, 5000)).toEqual([]);
  expect(missingSince(traffic, 6000)).toContain("eu-1's watchdog");
  traffic.paged.delete('0 eu-1');
  expect(missingSince(traffic, 5000)).toEqual(['a page for eu-1']);
});
