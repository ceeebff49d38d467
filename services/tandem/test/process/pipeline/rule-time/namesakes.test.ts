// A dead cluster pages as `absent(up)` would, whoever else sends series with its name.
import { describe, expect, test } from '@jest/globals';
import { testCases } from '@tandem/testing';

import { type Agent, Agents, homeOf, type Labels, SCRAPE_INTERVAL, scraped } from './agents.ts';
import { Pager } from './pager.ts';
import { Stage } from './stage.ts';

const DIES_AT = 100;
const DB = { cluster: 'db', job: 'node', instance: 'one' };
const WATCHED = { job: 'tandem', instance: 'two' };
const BYSTANDER: Agent = { scrape: (at) => [scraped(at, { cluster: 'edge' }, ['up'])] };
const AGENT = {};
const REPLICA = { __replica__: 'a' };
const SEEN = 'Seen db fires';
const SILENT = 'TandemClusterSilent db fires';

function dying(kind: Labels): Agent {
  return { scrape: (at) => (at > DIES_AT ? [] : [scraped(at, { ...DB, ...kind }, ['up', 'x'])]) };
}

/** Returns the pages as `name cluster`, for an alert that fires while `x` was seen within a minute. */
async function pagesOf({ arrivals }: Agents, play: (stage: Stage) => Promise<void>): Promise<readonly string[]> {
  const pager = new Pager();
  const interval = `${SCRAPE_INTERVAL}s`;
  const groups = [{ name: 'fleet', interval, rules: [{ alert: 'Seen', expr: 'count_over_time(x[1m])' }] }];
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager });
  await stage.run(() => play(stage));
  return pager.pages.map(({ name, cluster, isFiring }) => `${name} ${cluster} ${isFiring ? 'fires' : 'ends'}`);
}

function sixMinutes(stage: Stage): Promise<void> {
  return stage.passTo(360, SCRAPE_INTERVAL);
}

test.each(
  testCases(2, [
    ['an agent', 'an agent', AGENT, AGENT],
    ['an agent', 'a pair', AGENT, REPLICA],
    ['a pair', 'an agent', REPLICA, AGENT],
    ['a pair', 'a pair', REPLICA, REPLICA],
  ]),
)('%s pages until it is retired, although %s goes on with its name and no up', async (_, __, dead, other) => {
  const namesake: Agent = { scrape: (at) => [scraped(at, { ...WATCHED, ...other, cluster: 'db' }, ['y'])] };
  const pages = await pagesOf(new Agents([dying(dead), namesake, BYSTANDER]), async (stage) => {
    await stage.passTo(600, SCRAPE_INTERVAL);
    await stage.restartAt(600);
    await stage.passTo(660, SCRAPE_INTERVAL);
    expect(await stage.metrics.render()).toMatch(/^tandem_dedup_cluster_silent_seconds\{.*"db".*\} [1-9]/mu);
    await stage.retire('db', homeOf('db'));
    await stage.passTo(705, SCRAPE_INTERVAL);
  });
  expect(pages.filter((page) => page.startsWith('Tandem'))).toEqual([SILENT, 'TandemClusterSilent db ends']);
});

test.each([
  ['an agent', AGENT],
  ['a pair', REPLICA],
])('%s that begins to drop up pages once, and its alerts go on', async (_, kind) => {
  const metricsAt = (at: number): readonly string[] => [at > DIES_AT ? 'y' : 'up', ...(at > 600 ? ['x'] : [])];
  const sender: Agent = { scrape: (at) => [scraped(at, { ...DB, ...kind }, metricsAt(at))] };
  const pages = await pagesOf(new Agents([sender, BYSTANDER]), (stage) => stage.passTo(660, SCRAPE_INTERVAL));
  expect(pages).toEqual([SILENT, SEEN]);
});

test('an agent that is listed as a cluster pages too, although ingest has forgotten that it had an up', async () => {
  const namesake: Agent = { scrape: (at) => [scraped(at, { cluster: 'db' }, ['cluster:y:sum'])] };
  const agents = new Agents([dying(AGENT), namesake, BYSTANDER], { names: { clusters: ['db|edge'] } });
  const pages = await pagesOf(agents, async (stage) => {
    await stage.passTo(2 * DIES_AT, SCRAPE_INTERVAL);
    agents.restartIngest();
    await stage.passTo(600, SCRAPE_INTERVAL);
  });
  expect(pages.at(-1)).toBe(SILENT);
});

describe('with several names in one request', () => {
  test.each([
    ['has a name', { cluster: 'monitoring' }],
    ['has none', {}],
  ])('a dead agent pages at once and keeps its alerts, if the up of its namesakes %s', async (_, own) => {
    const about = (at: number): ReturnType<typeof scraped> => scraped(at, { ...WATCHED, cluster: 'db' }, ['y']);
    const up = (at: number): ReturnType<typeof scraped> => scraped(at, { ...WATCHED, ...own }, ['up']);
    const watcher: Agent = { scrape: (at) => (at < 10 ? [[...up(at), ...about(at)]] : [up(at), about(at)]) };
    const agents = new Agents([dying(AGENT), watcher, BYSTANDER]);
    expect(await pagesOf(agents, sixMinutes)).toEqual([SEEN, SILENT]);
  });

  test('a dead agent whose targets have several names keeps the alerts of each', async () => {
    const ofName = (at: number, cluster: string): ReturnType<typeof scraped> =>
      ['one', 'two', 'three'].flatMap((job) => scraped(at, { cluster, job, instance: cluster }, ['up', 'x']));
    const agent: Agent = { scrape: (at) => (at > DIES_AT ? [] : [[...ofName(at, 'db'), ...ofName(at, 'prod')]]) };
    const pages = await pagesOf(new Agents([agent, BYSTANDER]), sixMinutes);
    expect([...new Set(pages)].toSorted()).toEqual([SEEN, 'Seen prod fires', SILENT, 'TandemClusterSilent prod fires']);
  });
});
