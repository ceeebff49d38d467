// Each sample's value is the second of its scrape. The cluster `edge` sends its last samples at second 100.
import { beforeAll, describe, expect, test } from '@jest/globals';
import { testCases } from '@tandem/testing';

import { Pager } from './pager.ts';
import { batched, pair, targets } from './pairs.ts';
import { type Queue, requestsOf, START_MS } from './senders.ts';
import { type Points, Stage } from './stage.ts';

const END = 480;
const INTERVAL = '15s';
/** The seconds since the start. The first evaluation comes before any sample. */
const NOW = `vector(time() - ${START_MS / 1000})`;

type Row = readonly [what: string, expr: string, told: string];

const dying = (at: number): number => (at <= 100 ? batched(at) : Infinity);
const EDGE = pair('edge', 0, [...targets('x', 10, 0), ...targets('of_edge', 10, 0)], dying);

interface Played {
  /** Returns what the pager was told about the alert of a row. */
  readonly story: (what: string) => string;
  readonly recorded: ReadonlyMap<string, Points>;
}

async function play(queues: readonly Queue[], rows: readonly Row[]): Promise<Played> {
  const nameOf = (what: string): string => `Row${rows.findIndex(([own]) => own === what)}`;
  const rules = [
    { record: 'rates', expr: 'count(rate(x[1m]))' },
    ...rows.map(([what, expr]) => ({ alert: nameOf(what), expr })),
  ];
  const requests = requestsOf(queues.map((queue) => ({ ...queue, until: END + 30 }))).filter(({ at }) => at < Infinity);
  const pager = new Pager();
  const groups = [{ name: 'fleet', interval: INTERVAL, rules }];
  const stage = new Stage({ rules: {}, groups, interval: INTERVAL, requests, pager });
  let recorded: Played['recorded'] = new Map();
  await stage.run(async () => {
    await stage.passTo(END, 5);
    recorded = await stage.read('rollups');
  });
  const story = (what: string): string =>
    pager.pages
      .filter(({ name }) => name === nameOf(what))
      .map(({ isFiring }) => (isFiring ? 'firing' : 'resolved'))
      .join(', ');
  return { story, recorded };
}

describe.each(testCases(1, [0, 1]))('while one cluster is dead and another sends into partition %d', (partition) => {
  const rows: readonly Row[] = [
    ['fires by what is left of all clusters', 'min(x and rate(x[1m])) > 150', 'firing'],
    ['fires because the live cluster has no such value', `absent(x < 200) and on () ${NOW} > 60`, 'firing'],
    ['fires and ends after the death', 'count(rate(x[1m])) < 2 and on () max(x) < 300 > 120', 'firing, resolved'],
    ['ends with the series of the live cluster', 'count(of_prod < 200) > 0', 'firing, resolved'],
    ['is about the dead cluster alone, and fires', 'count(of_edge) > 0', 'firing'],
    ['may lack only the dead cluster to go on', 'count(rate(x[1m])) == 2', 'firing'],
    ['would fire because the dead cluster is absent', `absent_over_time(of_edge[1m]) and on () ${NOW} > 60`, ''],
    ['would fire because its last sample ages', 'time() - max(timestamp(of_edge)) > 60', ''],
  ];
  let played: Played;
  beforeAll(async () => {
    const prod = pair('prod', partition, [...targets('x', 10, 0), ...targets('of_prod', 10, 0)], batched);
    played = await play([...EDGE, ...prod], rows);
  }, 120_000);

  test.each(rows)('an alert that %s', (what, _expr, told) => {
    expect(played.story(what)).toBe(told);
  });

  test('a rule in the same group records what the raw series give', () => {
    const points = [...(played.recorded.get('rates') ?? [])].filter(([at]) => at >= 30 && at <= END - 30);
    expect(points.length).toBeGreaterThan(20);
    expect(points).toEqual(points.map(([at]) => [at, at < 150 ? 2 : 1]));
  });
});

test('the alerts about a cluster that sends ever later begin and end', async () => {
  const rows: readonly Row[] = [
    ['fires', 'of_edge > 200', 'firing'],
    ['fires and ends', 'max(of_edge) > 170 < 230', 'firing, resolved'],
    ['would fire because its windows are empty', `absent_over_time(of_edge[30s]) and on () ${NOW} > 60`, ''],
  ];
  const lagging = (at: number): number => batched(at <= 100 ? at : at + (at - 100) / 2);
  const edge = pair('edge', 0, targets('of_edge', 10, 0), lagging);
  const { story } = await play([...edge, ...pair('prod', 0, targets('x', 10, 0), batched)], rows);
  expect(rows.map(([what]) => story(what))).toEqual(rows.map(([, , told]) => told));
}, 120_000);

test.each(
  testCases<readonly [string, (at: number) => number]>(1, [
    ['twice', (at) => at + Math.max(0, at - 100)],
    ['four times', (at) => Math.max(at, Math.min(400, at + 3 * (at - 100)))],
  ]),
)(
  'a link that takes %s as long resolves no alert on recorded series or a subquery',
  async (_, link) => {
    const rate = 'sum by (cluster) (rate(of_edge[1m]))';
    const recorded = 'avg_over_time(cluster_rate[1m]) > 0.5';
    const steps = `min_over_time(${rate}[1m:15s])`;
    const oldest = 'min_over_time(max by (cluster) (of_edge)[1m:15s])';
    const groups = [
      { name: 'before', rules: [{ alert: 'InEarlierGroup', expr: recorded }] },
      {
        name: 'mixed',
        rules: [
          { record: 'cluster_rate', expr: rate },
          { alert: 'InSameGroup', expr: recorded },
        ],
      },
      { name: 'after', rules: [{ alert: 'InLaterGroup', expr: recorded }] },
      { name: 'steps', rules: [{ alert: 'OnSubquery', expr: `${steps} > 0.5` }] },
      { name: 'values', rules: [{ alert: 'OnValues', expr: `${oldest} > 0` }] },
      {
        name: 'same steps',
        rules: [
          { record: 'from_steps', expr: steps },
          { record: 'oldest_step', expr: oldest },
        ],
      },
      { name: 'other steps', rules: [{ alert: 'OnOwnSubquery', expr: `min_over_time(${rate}[1m:30s]) > 0.5` }] },
    ].map((group) => ({ ...group, interval: INTERVAL }));
    const edge = pair('edge', 0, targets('of_edge', 10, 0), (at) => batched(link(at)));
    const requests = requestsOf([...edge, ...pair('prod', 0, targets('x', 10, 0), batched)]);
    const pager = new Pager();
    const stage = new Stage({ rules: {}, groups, interval: INTERVAL, requests, pager });
    await stage.run(async () => {
      await stage.passTo(END, 5);
      const results = await stage.read('rollups');
      const pointsOf = (name: string): readonly (readonly [at: number, value: number])[] =>
        [...(results.get(`${name} edge`) ?? [])].filter(([at]) => at >= 120);
      expect(pointsOf('from_steps').length).toBeGreaterThan(5);
      for (const [, value] of pointsOf('cluster_rate')) expect(value).toBeCloseTo(1);
      for (const [, value] of pointsOf('from_steps')) expect(value).toBeCloseTo(1);
      // Each sample's value is its time, so a step that was taken from older samples would show.
      for (const [at, value] of pointsOf('oldest_step')) expect(value).toBeGreaterThan(at - 45 - 10);
    });
    const told = pager.pages.filter(({ name }) => !name.startsWith('Tandem'));
    expect(told.map(({ name, isFiring }) => `${name} ${isFiring ? 'firing' : 'resolved'}`).toSorted()).toEqual([
      'InEarlierGroup firing',
      'InLaterGroup firing',
      'InSameGroup firing',
      'OnOwnSubquery firing',
      'OnSubquery firing',
      'OnValues firing',
    ]);
  },
  120_000,
);

test("while a tenant's only cluster is dead, the alerts that read its recorded series stay as they were", async () => {
  const rows: readonly Row[] = [
    ['fires', 'max_over_time(rates[1m]) > 0', 'firing'],
    ['would fire', `absent_over_time(rates[1m]) and on () ${NOW} > 60`, ''],
    ['reads nothing', `${NOW} > 200`, 'firing'],
  ];
  const { story } = await play(EDGE, rows);
  expect(rows.map(([what]) => story(what))).toEqual(rows.map(([, , told]) => told));
}, 120_000);

test.each([
  ['', undefined],
  [', also after a restart', 330],
])(
  'the alerts of a retired cluster end with its series, and no other begins%s',
  async (_, restartAt) => {
    const groups = [
      { name: 'fleet', rules: [{ alert: 'Across', expr: 'count by (cluster) (of_edge) > 0' }] },
      { name: 'totals', rules: [{ record: 'total', expr: 'sum(x)' }] },
      {
        name: 'own',
        rules: [
          { alert: 'Own', expr: 'count(of_edge) > 0' },
          { alert: 'Silent', expr: `absent_over_time(x[1m]) and on () ${NOW} > 60` },
        ],
      },
    ].map((group) => ({ ...group, interval: INTERVAL }));
    const queues = [...EDGE, ...pair('prod', 0, targets('x', 10, 0), batched)];
    const requests = requestsOf(queues.map((queue) => ({ ...queue, until: 600 }))).filter(({ at }) => at < Infinity);
    const pager = new Pager();
    const stage = new Stage({ rules: {}, groups, interval: INTERVAL, requests, pager });
    await stage.run(async () => {
      await stage.passTo(300, 5);
      await stage.retire('edge', 0);
      if (restartAt !== undefined) await stage.passTo(restartAt, 5).then(() => stage.restartAt(restartAt));
      await stage.passTo(360, 5);
      await stage.untilRecorded('totals', 345);
      await stage.passTo(570, 5);
    });
    const told = pager.pages.filter(({ name }) => !name.startsWith('Tandem'));
    expect(told.map(({ name, isFiring }) => `${name} ${isFiring ? 'firing' : 'resolved'}`).toSorted()).toEqual([
      'Across firing',
      'Across resolved',
      'Own firing',
      'Own resolved',
    ]);
  },
  120_000,
);
