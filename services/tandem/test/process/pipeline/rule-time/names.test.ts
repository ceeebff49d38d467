// A name is a cluster if a URL says so or an `up` bears it, unless `dedup.names` decides. Any other is just a label.
import { describe, expect, test } from '@jest/globals';
import { testCases } from '@tandem/testing';

import { type Agent, Agents, type Labels, SCRAPE_INTERVAL, scraped } from './agents.ts';
import { Pager } from './pager.ts';
import { Stage } from './stage.ts';

const PROD = { cluster: 'prod', job: 'exporter', instance: 'one' };
const DB = { ...PROD, cluster: 'db' };
const AGENT = { cluster: 'db', job: 'node' };
/** Its requests keep the time of all partitions going. */
const BYSTANDER: Agent = { scrape: (at) => [scraped(at, { cluster: 'edge' }, ['up'])] };

type Series = ReturnType<typeof scraped>;
type Show = (labels: Labels, metrics: readonly string[], isStale?: boolean) => Series;

/** Both replicas scrape at 1 s, 16 s and so on. */
function pair(requests: (at: number, show: Show) => readonly Series[]): readonly Agent[] {
  return ['a', 'b'].map((replica) => ({
    scrape: (at) =>
      requests(at, (labels, ...rest) => scraped(at, { ...labels, __replica__: replica }, ...rest)).filter(
        ({ length }) => length > 0,
      ),
  }));
}

/** Returns what people are told within five minutes about a rule that runs in each cluster, and one across them. */
async function pagesOf(expr: string, senders: readonly Agent[], restartsAt?: number): Promise<readonly string[]> {
  const pager = new Pager();
  const interval = `${SCRAPE_INTERVAL}s`;
  const groups = [
    { name: 'own alerts', interval, rules: [{ alert: 'Own', expr }] },
    { name: 'fleet', interval, rules: [{ alert: 'Across', expr }] },
  ];
  const { arrivals } = new Agents([...senders, BYSTANDER]);
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager });
  await stage.run(async () => {
    await stage.passTo(restartsAt ?? 0, SCRAPE_INTERVAL);
    if (restartsAt !== undefined) await stage.restartAt(restartsAt);
    await stage.passTo(300, SCRAPE_INTERVAL);
  });
  return pager.pages.map(({ name, isFiring }) => `${name} ${isFiring ? 'fires' : 'ends'}`).toSorted();
}

const FIRED = ['Across fires', 'Own fires'];
const SILENT = 'TandemClusterSilent fires';
const ENDED = ['Across ends', 'Across fires', 'Own ends', 'Own fires'];

/** It fires in the third minute after the last sample, which only evaluations that go on can see. */
const MISSED = 'count_over_time(x[10m]) unless count_over_time(x[2m])';

test.each<[string, readonly string[], restartsAt: number | undefined]>([
  ['an exporter drops its series', ['x'], undefined],
  ['a scrape target is removed', ['up', 'x'], undefined],
  ['a scrape target is removed just before a restart', ['up', 'x'], 120],
])('rules go on for a name, and nobody calls it silent, if %s', async (_, metrics, restartsAt) => {
  const senders = pair((at, show) => [[...show(PROD, ['up', 'y']), ...(at > 106 ? [] : show(DB, metrics, at > 100))]]);
  expect(await pagesOf(MISSED, senders, restartsAt)).toEqual(FIRED);
});

test.each(testCases(1, [15, 60]))(
  'the alerts of a removed target that was scraped every %d s end soon after its markers',
  async (every) => {
    const lastAt = 121;
    // Prometheus writes the markers two intervals after the last scrape, with the time of the first missing one.
    const markersAt = lastAt + 2 * every;
    const senders = ['a', 'b'].map((replica): Agent => {
      const target = { ...DB, instance: 'two', __replica__: replica };
      const ofTarget = (at: number): Series => {
        if (at === markersAt) return scraped(lastAt + every, target, ['up', 'x'], true);
        return at <= lastAt && (at - 1) % every === 0 ? scraped(at, target, ['up', 'x']) : [];
      };
      return { scrape: (at) => [[...scraped(at, { ...PROD, __replica__: replica }, ['up']), ...ofTarget(at)]] };
    });
    const pager = new Pager();
    const interval = `${SCRAPE_INTERVAL}s`;
    const groups = [
      { name: 'own alerts', interval, rules: [{ alert: 'Own', expr: 'x > 0' }] },
      { name: 'fleet', interval, rules: [{ alert: 'Across', expr: 'x > 0' }] },
    ];
    const { arrivals } = new Agents([...senders, BYSTANDER]);
    const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager });
    await stage.run(() => stage.passTo(markersAt + 60, 5));
    const told = pager.pages.map(({ name, isFiring }) => `${name} ${isFiring ? 'fires' : 'ends'}`);
    expect(told.toSorted()).toEqual(ENDED);
  },
);

/** Returns the pages of six minutes as `name cluster`, for an alert that fires while `x` was seen within a minute. */
async function storyOf(senders: readonly Agent[], dedup: object = {}): Promise<readonly string[]> {
  const pager = new Pager();
  const interval = `${SCRAPE_INTERVAL}s`;
  const groups = [{ name: 'fleet', interval, rules: [{ alert: 'Seen', expr: 'count_over_time(x[1m])' }] }];
  const { arrivals } = new Agents([...senders, BYSTANDER], dedup);
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager, dedup });
  await stage.run(() => stage.passTo(360, 5));
  return pager.pages.map(({ name, cluster, isFiring }) => `${name} ${cluster} ${isFiring ? 'fires' : 'ends'}`);
}

const DB_IS_A_LABEL = { names: { labels: ['db'] } };

describe.each(
  testCases(1, [
    ['a pair', ['a', 'b']],
    ['a single Prometheus', [undefined]],
  ]),
)('if %s has a scrape target with another name', (_, replicas) => {
  /** It scrapes all of its targets at once. The other name's has `up` and `others`. */
  function server(others: readonly string[], removedAt: number, diesAt = Infinity): readonly Agent[] {
    return replicas.map((replica): Agent => {
      const own = replica === undefined ? {} : { __replica__: replica };
      const ofJob = (at: number): Series => (at > removedAt ? [] : scraped(at, { ...DB, ...own }, ['up', ...others]));
      const ofRest = (at: number): Series => scraped(at, { ...PROD, ...own }, ['up', 'x', 'y']);
      return { scrape: (at) => (at > diesAt ? [] : [[...ofJob(at), ...ofRest(at)]]) };
    });
  }

  // Prometheus writes no stale markers if a whole job is removed, so that looks like the death of a relayed site.
  test('a job that ends without markers pages, and its alerts are held', async () => {
    const pages = await storyOf(server(['x'], 110));
    expect(pages.toSorted()).toEqual(['Seen db fires', 'Seen prod fires', 'TandemClusterSilent db fires']);
  });

  test.each([
    ['few', ['x'], DB_IS_A_LABEL],
    ['most', ['x', 'a', 'b', 'c'], { names: { clusters: ['prod|edge'] } }],
  ])('a job with %s of its series ends without a page if its name is only a label', async (_size, others, dedup) => {
    const pages = await storyOf(server(others, 110), dedup);
    expect(pages.toSorted()).toEqual(['Seen db ends', 'Seen db fires', 'Seen prod fires']);
  });

  test('both names page when it dies, whichever has more series, and all alerts are held', async () => {
    const pages = await storyOf(server(['x', 'a', 'b', 'c'], Infinity, 140));
    const silent = ['TandemClusterSilent db fires', 'TandemClusterSilent prod fires'];
    expect(pages.toSorted()).toEqual(['Seen db fires', 'Seen prod fires', ...silent]);
  });

  test('only the cluster pages when it dies, if the other name is a label', async () => {
    const pages = await storyOf(server(['x'], Infinity, 140), DB_IS_A_LABEL);
    expect(pages.filter((page) => !page.startsWith('Seen db'))).toEqual([
      'Seen prod fires',
      'TandemClusterSilent prod fires',
    ]);
  });

  test('rules for each cluster miss nothing in a label, and still see its series', async () => {
    const pager = new Pager();
    const interval = `${SCRAPE_INTERVAL}s`;
    const rules = [
      { alert: 'Lacks', expr: 'absent(y)' },
      { alert: 'Lacked', expr: 'max_over_time(absent(y)[1m:15s])', for: '90s' },
      { alert: 'Has', expr: 'x > 0' },
    ];
    const groups = [{ name: 'own alerts', interval, rules }];
    const dedup = DB_IS_A_LABEL;
    const { arrivals } = new Agents([...server(['x'], Infinity), BYSTANDER], dedup);
    const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager, dedup });
    await stage.run(() => stage.passTo(180, 5));
    const pages = pager.pages.map(({ name, cluster }) => `${name} ${cluster}`);
    expect(pages.toSorted()).toEqual(['Has db', 'Has prod', 'Lacked edge', 'Lacks edge']);
  });

  test.each(testCases(1, ['30m', '2m']))(
    'declaring the name a label ends its page, with the idle timeout %s',
    async (idle) => {
      const pager = new Pager();
      const interval = `${SCRAPE_INTERVAL}s`;
      const groups = [{ name: 'fleet', interval, rules: [{ alert: 'Never', expr: 'x < 0' }] }];
      const dedup = { idle_timeout: idle };
      const { arrivals } = new Agents([...server(['x'], 50), BYSTANDER]);
      const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager, dedup });
      await stage.run(async () => {
        await stage.passTo(210, 5);
        Object.assign(dedup, DB_IS_A_LABEL);
        stage.writeRules(groups, 'rules.yml');
        await stage.restartAt(210);
        await stage.passTo(270, 5);
      });
      expect(pager.pages.at(0)).toMatchObject({ name: 'TandemClusterSilent', cluster: 'db', isFiring: true });
      expect(pager.pages.at(-1)).toMatchObject({ name: 'TandemClusterSilent', cluster: 'db', isFiring: false });
    },
  );

  test.each([
    ['still has it', Infinity],
    ['has had it', 50],
  ])('and %s when it dies, that pages and holds its alerts', async (_when, removedAt) => {
    const ofProd = (await storyOf(server(['x'], removedAt, 140))).filter((page) => page.includes('prod'));
    expect(ofProd).toEqual(['Seen prod fires', 'TandemClusterSilent prod fires']);
  });
});

test('recording rules catch up after the job of a label has ended without markers, and lack nothing', async () => {
  const senders = pair((at, show) => [[...show(PROD, ['up', 'x']), ...(at > 110 ? [] : show(DB, ['up', 'x']))]]);
  const dedup = DB_IS_A_LABEL;
  const { arrivals } = new Agents([...senders, BYSTANDER], dedup);
  const interval = `${SCRAPE_INTERVAL}s`;
  const stage = new Stage({ rules: { total: 'sum(x)' }, interval, requests: [], arrivals, dedup });
  await stage.run(async () => {
    await stage.passTo(330, 5);
    expect(await stage.progressOf('total')).toBeGreaterThanOrEqual(330 - SCRAPE_INTERVAL);
    expect(await stage.metrics.render()).not.toContain('tandem_rollup_incomplete_evaluations_total{');
  });
});

test('no result is called incomplete because the first scrape of a new cluster was on its way', async () => {
  const senders = pair((_, show) => [show(PROD, ['up', 'x'])]);
  const added: Agent = { from: 119, scrape: (at) => [scraped(at, AGENT, ['up', 'x'])], arrival: (at) => at + 5 };
  const { arrivals } = new Agents([...senders, added, BYSTANDER]);
  const stage = new Stage({ rules: { total: 'sum(x)' }, interval: `${SCRAPE_INTERVAL}s`, requests: [], arrivals });
  await stage.run(async () => {
    await stage.passTo(180, 1);
    const metrics = await stage.metrics.render();
    expect(metrics).toMatch(/tandem_rollup_late_samples_total\{.*\} 1/u);
    expect(metrics).not.toContain('tandem_rollup_incomplete_evaluations_total{');
  });
});

test('a pair that dies is missed, although the cluster whose name one of its targets has goes on', async () => {
  const probe = { ...DB, job: 'probe' };
  const watcher = pair((at, show) => (at > 100 ? [] : [[...show(PROD, ['up']), ...show(probe, ['up', 'y'])]]));
  const watched = pair((_, show) => [show(DB, ['up', 'y'])]);
  expect(await storyOf([...watcher, ...watched])).toEqual(['TandemClusterSilent prod fires']);
});

test.each([
  ['its own', [['a'], ['b']]],
  ['shared', [['a', 'b']]],
])('a pair that dies behind a relay is missed, if each replica has %s requests', async (_, requests) => {
  const ofReplica = (at: number, replica: string): Series =>
    (at > 100 ? [PROD] : [PROD, DB]).flatMap((labels) => scraped(at, { ...labels, __replica__: replica }, ['up']));
  const scrape: Agent['scrape'] = (at) =>
    [...requests, ['a']].map((replicas, index) => replicas.flatMap((replica) => ofReplica(at + index / 10, replica)));
  expect(await storyOf([{ scrape }])).toEqual(['TandemClusterSilent db fires']);
});

test.each<[string, Agent, object]>([
  ['its URL', { query: 'cluster=db', scrape: (at) => (at > 100 ? [] : [scraped(at, { job: 'push' }, ['y'])]) }, {}],
  ['the key', { scrape: (at) => (at > 100 ? [] : [scraped(at, AGENT, ['y'])]) }, { names: { clusters: ['db|edge'] } }],
])('a single sender without up is missed if %s calls it a cluster', async (_, sender, dedup) => {
  expect(await storyOf([sender], dedup)).toEqual(['TandemClusterSilent db fires']);
});

test('a listed sender without up is missed although another agent has targets with the same labels', async () => {
  const target = { ...AGENT, instance: 'localhost:9100' };
  const other: Agent = { scrape: (at) => [scraped(at, { ...target, cluster: 'edge' }, ['up'])] };
  const sender: Agent = { scrape: (at) => (at < 30 || at > 100 ? [] : [scraped(at, target, ['y'])]) };
  const dedup = { names: { clusters: ['db|edge'] } };
  expect(await storyOf([other, sender], dedup)).toEqual(['TandemClusterSilent db fires']);
});

test('a dead agent is missed although another sends more series with its name than with its own', async () => {
  const agent: Agent = { scrape: (at) => (at > 100 ? [] : [scraped(at, AGENT, ['up'])]) };
  const watcher: Agent = {
    scrape: (at) => [scraped(at, PROD, ['up']), [...scraped(at, PROD, ['y']), ...scraped(at, DB, ['a', 'b', 'c'])]],
  };
  expect(await storyOf([agent, watcher])).toEqual(['TandemClusterSilent db fires']);
});

test('a dead agent is missed behind a relay that also has series without a cluster', async () => {
  const relay: Agent = {
    scrape: (at) => [[...scraped(at, { job: 'self' }, ['up']), ...(at > 100 ? [] : scraped(at, AGENT, ['up', 'x']))]],
  };
  expect(await storyOf([relay])).toEqual(['Seen db fires', 'TandemClusterSilent db fires']);
});

test('no evaluation is said to lack the samples of a name whose exporter was removed', async () => {
  const senders = pair((at, show) => [[...show(PROD, ['up']), ...(at > 106 ? [] : show(DB, ['up', 'x'], at > 100))]]);
  const interval = `${SCRAPE_INTERVAL}s`;
  const groups = [{ name: 'fleet', interval, rules: [{ alert: 'Across', expr: 'x > 0' }] }];
  const { arrivals } = new Agents([...senders, BYSTANDER]);
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager: new Pager() });
  await stage.run(async () => {
    await stage.passTo(240, SCRAPE_INTERVAL);
    expect(await stage.metrics.render()).not.toContain('tandem_rollup_incomplete_evaluations_total{');
  });
});

test('a name is silent, and keeps its alerts, if only one of its two scrape targets has ended with markers', async () => {
  const senders = pair((at, show) => [
    show(PROD, ['up']),
    at > 106 ? [] : [...show(DB, ['up', 'x']), ...show({ ...DB, instance: 'two' }, ['up'], at > 100)],
  ]);
  expect(await pagesOf('count_over_time(x[1m])', senders)).toEqual([...FIRED, SILENT]);
});

test('rules go on for an exporter whose first series looked like those of a cluster', async () => {
  const senders = pair((at, show) => [[...(at < 40 ? [] : show(PROD, ['up', 'y'])), ...show(DB, ['x'])]]);
  expect(await pagesOf('x > 150 < 220', senders)).toEqual(ENDED);
});

test('an agent still pages when a pair dies that has scraped series with its name', async () => {
  const watcher = pair((at, show) => (at > 100 ? [] : [[...show(PROD, ['up', 'y']), ...show(DB, ['y'])]]));
  const agent: Agent = { scrape: (at) => [scraped(at, AGENT, ['up', 'x'])] };
  expect(await pagesOf('x > 200', [...watcher, agent])).toEqual([...FIRED, SILENT]);
});

test.each([
  ['goes on if an agent replaces its pair', 116, FIRED],
  ['is silent if its pair dies beside an agent', 1, [SILENT]],
])('a cluster %s', async (_, from, pages) => {
  const old = pair((at, show) => (at > 100 ? [] : [show(DB, ['up', 'y'])]));
  const agent: Agent = { from, scrape: (at) => [scraped(at, AGENT, ['up', 'x'])] };
  expect(await pagesOf('x > 200', [...old, agent])).toEqual(expect.arrayContaining(pages));
});

test.each(testCases(1, [15, 60]))(
  'a pair that dies is missed beside an agent with other series every %d s',
  async (every) => {
    const old = pair((at, show) => (at > 140 ? [] : [show(DB, ['up', 'y'])]));
    const agent: Agent = { from: 31, scrape: (at) => ((at - 31) % every === 0 ? [scraped(at, AGENT, ['up'])] : []) };
    expect(await pagesOf('x > 200', [...old, agent])).toEqual([SILENT]);
  },
);
