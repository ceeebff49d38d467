import { expect, test } from '@jest/globals';

import { SETTINGS } from '../support/pipeline.ts';
import { merge, type Request, without } from './pair.ts';

/** Returns the scrapes of one target every 15 s, of which those in a span of time fail. */
function scrapesOf(replica: string, from: number, failsFrom = Infinity, failsUntil = Infinity): Request[] {
  return Array.from({ length: 20 }, (_, index): Request => {
    const at = from + 15 * index;
    const hasFailed = at >= failsFrom && at < failsUntil;
    const ofFailed: Request['points'] = at - 15 < failsFrom ? [['x@db', at, 'stale']] : [];
    const series: Request['points'] = hasFailed ? ofFailed : [['x@db', at, at]];
    return { at: at + 0.2, replica, points: [...series, ['up@db', at, hasFailed ? 0 : 1]] };
  });
}

test.each([
  ['the elected replica dies', without(scrapesOf('a', 1), 100, Infinity)],
  ['the elected replica restarts', without(scrapesOf('a', 1), 100, 125)],
  ['only the elected replica cannot scrape', scrapesOf('a', 1, 100, 160)],
])('a name that is only a label has the output of a cluster if %s', async (_, elected) => {
  const requests = [...elected, ...scrapesOf('b', 5)];
  const ofCluster = await merge(requests, SETTINGS, 2);
  expect(ofCluster.get('x@db')?.some(({ replica }) => replica === 'b')).toBe(true);
  const ofLabel = requests.map((request): Request => ({ ...request, isLabel: true }));
  expect(await merge(ofLabel, SETTINGS, 2)).toEqual(ofCluster);
});
