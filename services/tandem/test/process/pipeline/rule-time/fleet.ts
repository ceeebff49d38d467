// Three clusters in two tenants, whose rules know only the time: each sample's value is the second of its scrape.
import type { Random } from '@tandem/testing';

import { Pager, type Post } from './pager.ts';
import { batched, targets } from './pairs.ts';
import { type Queue, requestsOf } from './senders.ts';
import { type Points, Stage } from './stage.ts';

export const END = 720;
const STEP = 3;
const INTERVAL = '15s';

/** These never hold in a cluster, whatever happens to its link. */
const FALSE = [
  { alert: 'FalseAbsent', expr: 'absent(x)' },
  { alert: 'FalseSilence', expr: 'absent_over_time(x[1m])' },
  { alert: 'FalseIdle', expr: '(sum(rate(x[1m])) or vector(0)) == 0', for: '45s' },
];
const GROUPS = [
  {
    name: 'own records',
    rules: [
      { record: 'own_sum', expr: 'sum(x)' },
      { record: 'own_count', expr: 'sum(count_over_time(x[3h]))' },
    ],
  },
  {
    name: 'own alerts',
    rules: [
      ...FALSE,
      { alert: 'Watchdog', expr: 'vector(1)' },
      { alert: 'Noisy', expr: 'count(ALERTS{alertname=~".*Always"}) > 0' },
      { alert: 'Always', expr: 'count(x) > 0' },
      { alert: 'Wave', expr: 'max(x) % 120 > 60', for: '15s' },
      { alert: 'Pods', expr: 'count(pod) > 1' },
    ],
  },
  { name: 'own readers', rules: [{ alert: 'Recorded', expr: 'max_over_time(own_sum[1m]) % 400 > 200' }] },
  {
    name: 'fleet',
    rules: [
      { record: 'clusters', expr: 'count(count by (cluster) (x))' },
      { alert: 'FleetWave', expr: 'max by (cluster) (x) % 120 > 60' },
      { alert: 'LackingAge', expr: 'time() - min(timestamp(x)) > 60' },
      { alert: 'FleetAlways', expr: 'clusters == 2' },
      {
        alert: 'LackingGone',
        expr: 'absent_over_time(only[1m]) and on () clusters > 1',
      },
    ],
  },
  { name: 'fleet records', rules: [{ record: 'total', expr: 'sum(rate(x[1m]))' }] },
  {
    name: 'fleet readers',
    rules: [
      { alert: 'LackingDip', expr: 'last_over_time(total[1m]) < 3 and on () clusters > 1', for: '1m' },
      { alert: 'LackingShare', expr: 'count(own_sum) < 2 and on () clusters > 1' },
    ],
  },
].map((group) => ({ ...group, interval: INTERVAL }));

/** When a scrape of the cluster `edge` reaches Tandem, if ever. */
export type Link = (scraped: number) => number;

export interface World {
  readonly partitions: Readonly<Record<'edge' | 'prod' | 'shop', number>>;
  readonly offsets: readonly number[];
  readonly podEnds: number;
  readonly restartAt: number | undefined;
  readonly from: number;
  readonly until: number;
  readonly speed: number;
}

export function worldOf(random: Random): World {
  const from = random.between(100, 150);
  return {
    partitions: { edge: 0, prod: random.between(0, 1), shop: random.between(0, 2) },
    offsets: [random.between(0, 6), random.between(7, 13)],
    podEnds: random.between(150, 400),
    restartAt: random.chance(0.7) ? STEP * random.between(60, 200) : undefined,
    from,
    until: from + random.between(40, 330),
    speed: random.pick([4, 10, 1000]),
  };
}

export const TROUBLES: Readonly<Record<string, (world: World) => Link>> = {
  'is cut off, and then sends its backlog':
    ({ from, until, speed }) =>
    (at) =>
      at < from ? at : Math.max(at, until + (at - from) / speed),
  'is down for a while':
    ({ from, until }) =>
    (at) =>
      at < from || at >= until ? at : Infinity,
  dies:
    ({ from }) =>
    (at) =>
      at < from ? at : Infinity,
};

export interface Outcome {
  readonly posts: readonly Post[];
  readonly pages: readonly Post[];
  readonly deduped: ReadonlyMap<string, Points>;
  readonly recorded: ReadonlyMap<string, Points>;
}

export async function play(world: World, link: Link = (at) => at): Promise<Outcome> {
  const { partitions, offsets, podEnds, restartAt } = world;
  const queues = (['edge', 'prod', 'shop'] as const).flatMap((cluster) =>
    ['a', 'b'].map((replica): Queue => ({
      cluster,
      replica,
      partition: partitions[cluster],
      until: END + 60,
      ...(cluster === 'shop' && { tenant: 'other' }),
      targets: [
        ...targets('x', 15, ...offsets),
        ...targets('pod', 15, 2),
        { metric: 'pod', every: 15, offset: 3, absent: [podEnds, Infinity], isRemoved: true },
        ...(cluster === 'edge' ? targets('only', 15, 5) : []),
      ],
      arrival: (at) => batched(cluster === 'edge' ? link(at) : at),
    })),
  );
  const pager = new Pager();
  const requests = requestsOf(queues).filter(({ at }) => at < Infinity);
  const stage = new Stage({ rules: {}, groups: GROUPS, interval: INTERVAL, requests, pager });
  let deduped: Outcome['deduped'] = new Map();
  let recorded: Outcome['recorded'] = new Map();
  await stage.run(async () => {
    if (restartAt !== undefined) await stage.passTo(restartAt, STEP).then(() => stage.restartAt(restartAt));
    await stage.passTo(END, STEP);
    deduped = await stage.read('deduped');
    recorded = await stage.read('rollups');
  });
  return { posts: pager.posts, pages: pager.pages, deduped, recorded };
}
