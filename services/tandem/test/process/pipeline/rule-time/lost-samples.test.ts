// Each sample's value is the second of its scrape. The log lacks what came after second 120.
import { beforeAll, describe, expect, test } from '@jest/globals';

import { Pager } from './pager.ts';
import { atOnce, pair, targets } from './pairs.ts';
import { type Queue, type Request, requestsOf, START_MS } from './senders.ts';
import { type Points, Stage } from './stage.ts';

const BACKUP = 120;
const CRASH = 480;
const RESTORE = 600;
const END = 810;
const EVERY = 30;
const NOW = `vector(time() - ${START_MS / 1000})`;

const RECORDING = [
  { record: 'latest', expr: 'sum(x)' },
  { record: 'window', expr: 'sum(sum_over_time(x[2m]))' },
  { record: 'none', expr: 'absent(x)' },
  { record: 'constant', expr: 'vector(1)' },
];
const GROUPS = [
  { name: 'plain', rules: RECORDING },
  { name: 'own', rules: [{ record: 'own_window', expr: 'sum(sum_over_time(x[2m]))' }] },
  {
    name: 'chain',
    rules: [
      { record: 'inner', expr: 'sum(sum_over_time(x[1m]))' },
      { record: 'outer', expr: 'sum_over_time(inner[1m])' },
    ],
  },
].map((group) => ({ ...group, interval: `${EVERY}s` }));

type Recorded = ReadonlyMap<string, Points>;

function requestsFor(arrival: Queue['arrival'], cluster = 'c', partition = 0): Request[] {
  const queues = pair(cluster, partition, targets('x', 10, 0, 4), arrival);
  return requestsOf(queues.map((queue) => ({ ...queue, until: END + 120 }))).filter(({ at }) => at < Infinity);
}

/** What was scraped from a time on waits in the senders' queues until the restore. The rest after the backup is gone. */
const resending =
  (from: number): Queue['arrival'] =>
  (at) => {
    if (at <= BACKUP || at > RESTORE) return at;
    return at > from ? RESTORE + 1 : Infinity;
  };

async function play(
  requests: readonly Request[],
  event?: (stage: Stage) => Promise<void>,
  groups = GROUPS,
): Promise<Recorded> {
  const sorted = requests.toSorted((a, b) => a.at - b.at);
  const stage = new Stage({ rules: {}, groups, interval: `${EVERY}s`, requests: sorted });
  let recorded: Recorded = new Map();
  await stage.run(async () => {
    await stage.passTo(BACKUP, 10);
    await event?.(stage);
    // Rules stay at the watermark while a cluster is dead.
    await stage.passTo(END + 100, 10);
    for (const { name } of groups) await stage.untilRecorded(name, END);
    recorded = await stage.read('rollups');
  });
  return recorded;
}

let whole: Recorded;
beforeAll(async () => {
  whole = await play([...requestsFor(atOnce), ...requestsFor(atOnce, 'd', 1)]);
});

/** Expects nothing but what a log without any loss gives, and returns the first and last time that each series lacks. */
function gapsIn(recorded: Recorded): Record<string, readonly number[]> {
  for (const [name, points] of recorded) {
    const other = [...points].filter(([at, value]) => at <= END && whole.get(name)?.get(at) !== value);
    expect([name, other]).toEqual([name, []]);
  }
  const gaps = Array.from(whole, ([name, points]) => {
    const lacking = [...points.keys()].filter((at) => at <= END && recorded.get(name)?.has(at) !== true);
    return [name, [...lacking.slice(0, 1), ...lacking.slice(-1)]] as const;
  });
  return Object.fromEntries(gaps.filter(([, times]) => times.length > 0));
}

describe('after a restore', () => {
  const restore = (stage: Stage): Promise<void> => stage.restoreAt(RESTORE);
  const both = (from: number): Request[] => [...requestsFor(resending(from)), ...requestsFor(resending(from), 'd', 1)];

  test('rules leave out the lost time and the windows that reach into it, also through restarts', async () => {
    let metrics: Stage['metrics'] | undefined;
    const recorded = await play(both(CRASH), async (stage) => {
      await restore(stage);
      for (const until of [RESTORE + 10, RESTORE + 60]) {
        await stage.passTo(until, 10);
        await stage.restartAt(until);
      }
      metrics = stage.metrics;
    });
    expect(gapsIn(recorded)).toEqual({
      latest: [120, 540],
      window: [120, 600],
      'own_window c': [120, 600],
      'own_window d': [120, 600],
      inner: [120, 540],
      outer: [120, 600],
    });
    const counted = await metrics?.render();
    expect(counted).toMatch(/^tandem_rollup_rule_evaluations_lost_total\{rule_group=".*;plain"\} [1-9]/mu);
    expect(counted).not.toMatch(/^tandem_rollup_rule_evaluation_failures_total.* [1-9]/mu);
  });

  test('no result lacks if the senders still have all that came after the backup', async () => {
    expect(gapsIn(await play(both(BACKUP), restore))).toEqual({});
  });

  test('a cluster that has lost nothing gets its own results', async () => {
    const requests = [...requestsFor(resending(BACKUP)), ...requestsFor(resending(CRASH), 'd', 1)];
    const gaps = gapsIn(await play(requests, restore));
    expect([gaps['own_window c'], gaps['own_window d'], gaps['window']]).toEqual([undefined, [120, 600], [120, 600]]);
  });

  test('a cluster that does not come back may have sent until then', async () => {
    const dead = requestsFor((at) => (at <= BACKUP ? at : Infinity), 'd', 1);
    const latest =
      (await play([...requestsFor(resending(BACKUP)), ...dead], restore, GROUPS.slice(0, 1))).get('latest') ?? [];
    expect([...latest].map(([at]) => at).find((at) => at > BACKUP)).toBe(RESTORE + 60);
  });

  test('no alert resolves or begins for lack of samples, and a new one is not kept back', async () => {
    const rules = [
      { record: 'hourly', expr: 'sum(count_over_time(x[1h]))' },
      { alert: 'Firing', expr: 'sum(count_over_time(x[5m])) > 16' },
      { alert: 'Absent', expr: `absent(x) and on () ${NOW} > 60` },
      { alert: 'AbsentBefore', expr: `absent(x offset 5m) and on () ${NOW} > 400` },
      { alert: 'Few', expr: `(count(x) or vector(0)) < 2 and on () ${NOW} > 60` },
      { alert: 'New', expr: `last_over_time(hourly[1m]) > 0 and on () ${NOW} >= 690 < 780` },
    ];
    const pager = new Pager();
    const groups = [{ name: 'alerts', interval: `${EVERY}s`, rules }];
    const stage = new Stage({
      rules: {},
      groups,
      interval: `${EVERY}s`,
      requests: requestsFor(resending(RESTORE)),
      pager,
    });
    await stage.run(async () => {
      await stage.passTo(BACKUP, 10);
      await restore(stage);
      await stage.passTo(END, 10);
      const times = [...(await stage.read('rollups')).values()].flatMap((points) => [...points.keys()]);
      expect(times.filter((at) => at > BACKUP && at <= RESTORE)).toEqual([]);
    });
    const pages = pager.pages.map(({ name, isFiring, since }) => `${name} ${isFiring ? since : 'resolved'}`);
    expect(pages).toEqual(['Firing 90', 'New 690', 'New resolved']);
  });
});

test.each(['samples', 'deduped'] as const)('rules leave out what retention has removed from %s', async (id) => {
  const requests = [...requestsFor(atOnce), ...requestsFor(atOnce, 'd', 1)];
  const gaps = gapsIn(await play(requests, (stage) => stage.expireUntil(CRASH, id)));
  expect([gaps['latest']?.[1], gaps['window']?.[1], gaps['constant']]).toEqual([540, 600, undefined]);
});
