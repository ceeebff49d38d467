// What the events of a bad day cost, in counts that do not depend on the machine. `bench -- events` has the times.

import { expect, test } from '@jest/globals';
import { createMetrics } from '@tandem/runtime/telemetry';

import { type Delivery, deliveryOf, type Fleet, fleetRecords } from '../play/fleet.ts';
import { createInstance, SETTINGS, T0, TOPICS, waitFor } from '../support/pipeline.ts';
import { ScriptedLeases } from '../support/scripted-leases.ts';
import { SimulatedLog, SimulatedStorage, type TestRecord } from '../support/simulated-log.ts';

const EVENT_AT = 200;
/** The log grows by this many seconds at a time, and the metrics are read after each step. */
const STEP = 4;
const SERIES = 1200;

const HEALTHY: Fleet = {
  seconds: 300,
  clusters: 1,
  pods: 24,
  series: 50,
  batch: 120,
  shards: 1,
  fate: () => 'scraped',
};
const isBetween = (at: number, from: number, until = Infinity): boolean =>
  at > EVENT_AT + from && at < EVENT_AT + until;
const FAILOVER: Fleet = {
  ...HEALTHY,
  fate: (replica, _, at) => (replica === 'a' && at > EVENT_AT ? 'stopped' : 'scraped'),
};
interface Cost {
  readonly delivery: Delivery;
  /** The bytes that were read again, as the seconds in which the healthy pairs send that many. */
  readonly rereadSeconds: number;
  /** The greatest value of each metric. */
  readonly peakOf: (metric: string) => number;
  /** The most samples that one tick or record has added. */
  readonly burst: number;
  readonly degraded: readonly string[];
}

/** @param restartsAt the times at which another instance takes over, which are multiples of the step */
async function costOf(fleet: Fleet, restartsAt: readonly number[] = [], step = STEP): Promise<Cost> {
  const records = fleetRecords(fleet);
  const between = (from: number, until: number): readonly TestRecord[] =>
    records.filter(({ timestampMs }) => timestampMs >= T0 + 1000 * from && timestampMs < T0 + 1000 * until);
  const storage = new SimulatedStorage();
  const settings = { ...SETTINGS, replayWindowMs: 120_000 };
  const pages: string[] = [];
  const degraded: string[] = [];
  let at = 0;
  for (const until of [...restartsAt, fleet.seconds]) {
    const log = new SimulatedLog(storage);
    const metrics = createMetrics({ version: 'test', processMetrics: false });
    const service = createInstance({ log, leases: new ScriptedLeases(), settings, metrics });
    await service.start(new AbortController().signal);
    for (; at < until; at += step) {
      storage.append(TOPICS.samples, 0, between(at, at + step));
      await waitFor(() => log.errors.length > 0 || storage.drained(TOPICS.samples), 'the records to be committed');
      expect(log.errors).toEqual([]);
      if (at >= EVENT_AT) pages.push(await metrics.render());
    }
    degraded.push(...service.status().degraded);
    await service.stop();
  }
  const peakOf = (metric: string): number =>
    Math.max(...pages.map((page) => Number(new RegExp(`^tandem_dedup_${metric} (.*)`, 'mu').exec(page)?.[1])));
  const bytesPerSecond = between(100, 160).reduce((sum, { value }) => sum + (value?.length ?? 0), 0) / 60;
  const rereadSeconds = peakOf('reread_bytes_total') / bytesPerSecond;
  return { delivery: deliveryOf(storage, fleet), rereadSeconds, peakOf, burst: burstOf(storage), degraded };
}

function burstOf(storage: SimulatedStorage): number {
  const byCause = new Map<string, number>();
  for (const { fill, samples } of storage.records(TOPICS.deduped).map(({ headers }) => headers)) {
    if (fill !== undefined) byCause.set(fill, (byCause.get(fill) ?? 0) + Number(samples));
  }
  return Math.max(0, ...byCause.values());
}

const WHOLE: Delivery = { gaps: 0, doubles: 0, current: SERIES };

test.each<[string, Partial<Fleet>, number]>([
  ['the elected replica dies', FAILOVER, SERIES],
  ['the elected replica dies, and both have three queues', { ...FAILOVER, shards: 3, batch: 60 }, SERIES],
  ['one replica of each of six clusters dies', { ...FAILOVER, clusters: 6, pods: 10, series: 20, batch: 40 }, SERIES],
  [
    'the replicas restart one after the other',
    {
      fate: (replica, _, at) =>
        (replica === 'a' ? isBetween(at, 0, 20) : isBetween(at, 60, 68)) ? 'stopped' : 'scraped',
    },
    SERIES,
  ],
  ['a third of the pods fail', { fate: (_, pod, at) => (pod % 3 === 0 && at > EVENT_AT ? 'failed' : 'scraped') }, 808],
  [
    'all pods are replaced',
    { pods: 48, fate: (_, pod, at) => (pod < 24 === isBetween(at, pod % 24) ? 'absent' : 'scraped') },
    SERIES,
  ],
])('if %s, dedup reads little again', async (_, event, current) => {
  const { delivery, rereadSeconds } = await costOf({ ...HEALTHY, ...event });
  expect(delivery).toEqual({ ...WHOLE, current });
  expect(rereadSeconds).toBeLessThan(200);
});

test.each(['a', 'b'])('after an outage, no sample waits if the backlog of %s comes faster', async (faster) => {
  // No request arrives from 100 s to 200 s. The faster replica has caught up at 220 s, and the other at 278 s.
  const arrival = (replica: string, at: number): number =>
    at < 100 ? at : Math.max(at, replica === faster ? 200 + (at - 100) / 6 : 207 + (at - 100) / 2.5);
  const { delivery, peakOf } = await costOf({ ...HEALTHY, arrival });
  expect(delivery).toEqual(WHOLE);
  expect(peakOf('waiting_samples')).toBe(0);
});

test.each<[string, Fleet['fate']]>([
  ['both replicas are well', () => 'scraped'],
  ['both have lost the same pods for a while', (_, pod, at) => (pod % 3 === 0 && at > 100 ? 'failed' : 'scraped')],
])('if %s, no record is read again', async (_, fate) => {
  const [early, late] = await Promise.all([204, 300].map((seconds) => costOf({ ...HEALTHY, seconds, fate })));
  expect(late?.rereadSeconds).toBe(early?.rereadSeconds);
  expect(late?.rereadSeconds).toBeLessThan(15);
});

test('a restart reads the log as often for six clusters as for one', async () => {
  const one = await costOf(HEALTHY, [EVENT_AT]);
  const six = await costOf({ ...HEALTHY, clusters: 6, pods: 10, series: 20, batch: 40 }, [EVENT_AT]);
  expect(six.delivery).toEqual(WHOLE);
  expect(Math.max(one.rereadSeconds, six.rereadSeconds)).toBeLessThan(2.5 * EVENT_AT);
});

test('what a failover adds to a large cluster is spread over several ticks', async () => {
  const large = { ...FAILOVER, seconds: 264, pods: 100, series: 500, batch: 2000 };
  const { delivery, burst } = await costOf(large);
  expect(delivery).toEqual({ ...WHOLE, current: 50_000 });
  expect(burst).toBeLessThan(40_000);
});
