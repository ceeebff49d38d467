// A cluster that gains or loses its replica label has the same series throughout, so no result or page shows that.
import { expect, test } from '@jest/globals';
import { testCases } from '@tandem/testing';

import { type Agent, Agents, SCRAPE_INTERVAL, scraped } from './agents.ts';
import { Pager } from './pager.ts';
import { Stage } from './stage.ts';

const MACHINES = 12;
const END = 480;

/** Returns a Prometheus that runs between two seconds. Each machine has a counter that grows by 1 a second. */
function server(replica: string | undefined, from: number, until = Infinity, cluster = 'shop'): Agent {
  const labels = { cluster, job: 'node', ...(replica !== undefined && { __replica__: replica }) };
  const seriesAt = (at: number): ReturnType<typeof scraped> =>
    Array.from({ length: MACHINES }, (_, n) => scraped(at, { ...labels, instance: `node-${n}` }, ['up', 'x'])).flat();
  return { from, scrape: (at) => (at < until ? [seriesAt(at)] : []) };
}

function stageOf(servers: readonly Agent[], pager: Pager, dedup: object = {}): Stage {
  const interval = `${SCRAPE_INTERVAL}s`;
  const groups = ['own', 'fleet'].map((name) => ({
    name,
    interval,
    rules: [
      { record: `${name}:count`, expr: 'count(x)' },
      { record: `${name}:rate`, expr: 'sum(rate(x[1m]))' },
      { alert: `${name} has samples`, expr: 'count(count_over_time(x[1m]))' },
      { alert: `${name} has too many`, expr: `count(x) > ${MACHINES}` },
    ],
  }));
  const bystander: Agent = { scrape: (at) => [scraped(at, { cluster: 'edge' }, ['up'])] };
  const { arrivals } = new Agents([...servers, bystander]);
  return new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager, dedup });
}

function pagesOf({ pages }: Pager): readonly string[] {
  return pages.map(({ name, isFiring }) => `${name} ${isFiring ? 'fires' : 'ends'}`).toSorted();
}

const FIRED = ['fleet has samples fires', 'own has samples fires'];

test.each(
  testCases<[string, readonly Agent[], restartsAt: number]>(2, [
    ['a single server becomes a pair', [server(undefined, 1, 130), server('a', 140), server('b', 143)], 210],
    ['its standby comes first', [server(undefined, 1, 220), server('a', 230), server('b', 113)], 150],
    ['a pair becomes a single server', [server('a', 1, 130), server('b', 4, 130), server(undefined, 140)], 150],
    ['the standby loses its label first', [server('a', 1, 220), server('b', 4, 100), server(undefined, 113)], 225],
  ]),
)('every series counts once if %s', async (_, servers, restartsAt) => {
  const pager = new Pager();
  const stage = stageOf(servers, pager);
  await stage.run(async () => {
    await stage.passTo(restartsAt, SCRAPE_INTERVAL / 3);
    await stage.restartAt(restartsAt);
    await stage.passTo(END, SCRAPE_INTERVAL / 3);
    const recorded = await stage.read('rollups');
    for (const name of ['own:count shop', 'own:rate shop', 'fleet:count', 'fleet:rate']) {
      const points = [...(recorded.get(name) ?? [])].filter(([at]) => at > 90 && at <= 390);
      expect([name, points.map(([, value]) => value.toFixed(6))]).toEqual([name, Array(20).fill('12.000000')]);
    }
  });
  expect(pagesOf(pager)).toEqual(FIRED);
});

test('no alert sees a gap if vmagents take back the removal of their replica label', async () => {
  const servers = [
    server('a', 1, 130),
    server('b', 4, 130),
    server(undefined, 140, 300),
    server('a', 310),
    server('b', 313),
  ];
  const pager = new Pager();
  const interval = `${SCRAPE_INTERVAL}s`;
  const rules = [{ alert: 'Busy', expr: `sum by (cluster) (rate(x[1m])) > ${0.9 * MACHINES}` }];
  const { arrivals } = new Agents(servers);
  const groups = [{ name: 'fleet', interval, rules }];
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager });
  await stage.run(() => stage.passTo(END, SCRAPE_INTERVAL / 3));
  expect(pagesOf(pager)).toEqual(['Busy fires']);
});

const ENDED = ['fleet has samples ends', ...FIRED, 'own has samples ends'].toSorted();

test.each(
  testCases(2, [
    ['ci-17', 'a', ENDED],
    ['ci-17', undefined, ENDED],
    ['not-ci-17', 'a', ['TandemClusterSilent fires', ...FIRED]],
    ['not-ci-17', undefined, ['TandemClusterSilent fires', ...FIRED]],
  ]),
)('if ci-.* is ephemeral, the end of %s with the replica %s gives %j', async (cluster, replica, pages) => {
  const pager = new Pager();
  const stage = stageOf([server(replica, 1, 100, cluster)], pager, { ephemeral_clusters: ['ci-.*'] });
  await stage.run(async () => {
    await stage.passTo(300, SCRAPE_INTERVAL);
    const isShown = (await stage.metrics.render()).includes(`silent_seconds{user="anonymous",cluster="${cluster}"}`);
    expect(isShown).toBe(pages !== ENDED);
    expect((await stage.metrics.render()).includes('incomplete_evaluations_total{')).toBe(pages !== ENDED);
  });
  expect(pagesOf(pager)).toEqual(pages);
});
