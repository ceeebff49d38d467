// A value of the label `cluster` that no sender calls itself by is just a label, as in Prometheus.
import { describe, expect, test } from '@jest/globals';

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

test.each([15, 60])(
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
async function storyOf(senders: readonly Agent[]): Promise<readonly string[]> {
  const pager = new Pager();
  const interval = `${SCRAPE_INTERVAL}s`;
  const groups = [{ name: 'fleet', interval, rules: [{ alert: 'Seen', expr: 'count_over_time(x[1m])' }] }];
  const { arrivals } = new Agents([...senders, BYSTANDER]);
  const stage = new Stage({ rules: {}, groups, interval, requests: [], arrivals, pager });
  await stage.run(() => stage.passTo(360, 5));
  return pager.pages.map(({ name, cluster, isFiring }) => `${name} ${cluster} ${isFiring ? 'fires' : 'ends'}`);
}

describe.each([
  ['a pair', ['a', 'b']],
  ['a single Prometheus', [undefined]],
])('if %s has a scrape target with another name', (_, replicas) => {
  /** It scrapes all of its targets at once. The other name's has `up` and `others`. */
  function server(others: readonly string[], removedAt: number, diesAt = Infinity): readonly Agent[] {
    return replicas.map((replica): Agent => {
      const own = replica === undefined ? {} : { __replica__: replica };
      const ofJob = (at: number): Series => (at > removedAt ? [] : scraped(at, { ...DB, ...own }, ['up', ...others]));
      const ofRest = (at: number): Series => scraped(at, { ...PROD, ...own }, ['up', 'x', 'y']);
      return { scrape: (at) => (at > diesAt ? [] : [[...ofJob(at), ...ofRest(at)]]) };
    });
  }

  // Prometheus writes no stale markers if a whole job is removed, or a target during a restart.
  test.each([
    ['few', ['x']],
    ['most', ['x', 'a', 'b', 'c']],
  ])('a job with %s of its series can end without markers, and nobody is paged', async (_size, others) => {
    expect((await storyOf(server(others, 110))).toSorted()).toEqual([
      'Seen db ends',
      'Seen db fires',
      'Seen prod fires',
    ]);
  });

  test.each([
    ['still has it', Infinity],
    ['has had it', 50],
  ])('and %s when it dies, that pages and holds its alerts', async (_when, removedAt) => {
    const ofProd = (await storyOf(server(['x'], removedAt, 140))).filter((page) => page.includes('prod'));
    expect(ofProd).toEqual(['Seen prod fires', 'TandemClusterSilent prod fires']);
  });
});

test('recording rules catch up after a job with another name has ended without markers, and lack nothing', async () => {
  const senders = pair((at, show) => [[...show(PROD, ['up', 'x']), ...(at > 110 ? [] : show(DB, ['up', 'x']))]]);
  const { arrivals } = new Agents([...senders, BYSTANDER]);
  const stage = new Stage({ rules: { total: 'sum(x)' }, interval: `${SCRAPE_INTERVAL}s`, requests: [], arrivals });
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
  ['a vmagent', true, [['a'], ['b']]],
  ['a Prometheus', false, [['a', 'b']]],
])('a pair that dies behind %s that relays another is missed', async (_, isVmagent, requests) => {
  const ofReplica = (at: number, replica: string): Series =>
    (at > 100 ? [PROD] : [PROD, DB]).flatMap((labels) => scraped(at, { ...labels, __replica__: replica }, ['up']));
  const scrape: Agent['scrape'] = (at) =>
    [...requests, ['a']].map((replicas, index) => replicas.flatMap((replica) => ofReplica(at + index / 10, replica)));
  expect(await storyOf([{ isVmagent, scrape }])).toEqual(['TandemClusterSilent db fires']);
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

test.each([15, 60])('a pair that dies is missed beside an agent with other series every %d s', async (every) => {
  const old = pair((at, show) => (at > 140 ? [] : [show(DB, ['up', 'y'])]));
  const agent: Agent = { from: 31, scrape: (at) => ((at - 31) % every === 0 ? [scraped(at, AGENT, ['up'])] : []) };
  expect(await pagesOf('x > 200', [...old, agent])).toEqual([SILENT]);
});
