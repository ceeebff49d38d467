// What the events of a bad day cost, in counts that do not depend on the machine. `bench -- events` has the times.

import { describe, expect, test } from '@jest/globals';
import { createMetrics } from '@tandem/runtime/telemetry';

import { MERGE_LIMITS } from '../../src/merge-budget.ts';
import type { MergeLimits } from '../../src/settings/settings.ts';
import { type Delivery, deliveryOf, type Fleet, fleetRecords, markersIn } from '../play/fleet.ts';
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
/** The elected replica reaches no pod, so each target needs the table. */
const CUT_OFF: Fleet = {
  ...HEALTHY,
  fate: (replica, _, at) => (replica === 'a' && at > EVENT_AT ? 'failed' : 'scraped'),
};

interface Cost {
  readonly delivery: Delivery;
  /** The bytes that were read again, as the seconds in which the healthy pairs send that many. */
  readonly rereadSeconds: number;
  /** The greatest value of each metric. */
  readonly peakOf: (metric: string) => number;
  /** How many stale markers have waited, and how many the store has got. */
  readonly markers: { readonly held: number; readonly stored: number };
  /** The most samples that one tick or record has emitted after they had waited. */
  readonly burst: number;
  readonly degraded: readonly string[];
}

/** @param restartsAt the times at which another instance takes over, which are multiples of the step */
async function costOf(
  fleet: Fleet,
  limits: Partial<MergeLimits> = {},
  restartsAt: readonly number[] = [],
  step = STEP,
): Promise<Cost> {
  const records = fleetRecords(fleet);
  const between = (from: number, until: number): readonly TestRecord[] =>
    records.filter(({ timestampMs }) => timestampMs >= T0 + 1000 * from && timestampMs < T0 + 1000 * until);
  const storage = new SimulatedStorage();
  const settings = { ...SETTINGS, replayWindowMs: 120_000, mergeLimits: { ...MERGE_LIMITS, ...limits } };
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
  const held = Number(/fill_stale_markers_total\{verdict="held"\} (.*)/u.exec(pages.at(-1) ?? '')?.[1] ?? 0);
  const markers = { held, stored: markersIn(storage) };
  const bytesPerSecond = between(100, 160).reduce((sum, { value }) => sum + (value?.length ?? 0), 0) / 60;
  const rereadSeconds = peakOf('reread_bytes_total') / bytesPerSecond;
  return { delivery: deliveryOf(storage, fleet), rereadSeconds, peakOf, markers, burst: burstOf(storage), degraded };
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
])('if %s, dedup reads little again, and holds a few samples of each series', async (_, event, current) => {
  const { delivery, rereadSeconds, peakOf } = await costOf({ ...HEALTHY, ...event });
  expect(delivery).toEqual({ ...WHOLE, current });
  expect(rereadSeconds).toBeLessThan(200);
  expect(peakOf('merge_held_samples')).toBeLessThan(13 * SERIES);
});

test.each(['a', 'b'])('after an outage, dedup holds no sample if the backlog of %s comes faster', async (faster) => {
  // No request arrives from 100 s to 200 s. The faster replica has caught up at 220 s, and the other at 278 s.
  const arrival = (replica: string, at: number): number =>
    at < 100 ? at : Math.max(at, replica === faster ? 200 + (at - 100) / 6 : 207 + (at - 100) / 2.5);
  const { delivery, peakOf } = await costOf({ ...HEALTHY, arrival });
  expect(delivery).toEqual(WHOLE);
  expect(peakOf('merge_held_samples')).toBe(0);
});

describe('stale markers that come through other queues than their `up`', () => {
  const busy = { ...HEALTHY, seconds: 268, pods: 150, series: 8, batch: 16, shards: 2 };

  test('are rarely held if their pods were removed', async () => {
    const fate: Fleet['fate'] = (_, pod, at) => (pod % 5 === 0 && at > EVENT_AT ? 'absent' : 'scraped');
    const { delivery, markers } = await costOf({ ...busy, fate });
    expect(delivery).toEqual({ ...WHOLE, current: 960 });
    expect(markers.held).toBeLessThan(markers.stored / 10);
  });

  test('are all left out if only the elected replica has run into its timeout', async () => {
    const fate: Fleet['fate'] = (replica, pod, at) =>
      replica === 'a' && pod % 5 === 0 && at > EVENT_AT ? 'timed-out' : 'scraped';
    const { delivery, markers } = await costOf({ ...busy, fate });
    expect(delivery).toEqual(WHOLE);
    expect(markers.stored).toBe(0);
  });
});

test('a restart reads the log as often for six clusters as for one', async () => {
  const one = await costOf(HEALTHY, {}, [EVENT_AT]);
  const six = await costOf({ ...HEALTHY, clusters: 6, pods: 10, series: 20, batch: 40 }, {}, [EVENT_AT]);
  expect(six.delivery).toEqual(WHOLE);
  expect(Math.max(one.rereadSeconds, six.rereadSeconds)).toBeLessThan(2.5 * EVENT_AT);
});

test('the list of records is not much longer in a backlog of an hour than in live traffic', async () => {
  const small = { ...HEALTHY, pods: 2, series: 2, batch: 2 };
  const limits = { streamBytes: 20_000 };
  const live = await costOf({ ...small, seconds: 900 }, limits, [], 100);
  // The backlog arrives at five times the pace of the scrapes, until it has caught up at 3,700 s.
  const arrival = (_: string, at: number): number => (at < 100 ? at : 2980 + (at - 100) / 5);
  const backlog = await costOf({ ...small, seconds: 3700, arrival }, limits, [], 100);
  expect(backlog.delivery).toEqual(live.delivery);
  expect(backlog.peakOf('series_bytes')).toBeLessThan(1.5 * live.peakOf('series_bytes'));
});

test('what a failover owes is spread over several ticks', async () => {
  const { delivery, burst } = await costOf({ ...FAILOVER, batch: 40 }, { tickSamples: 50 });
  expect(delivery).toEqual(WHOLE);
  expect(burst).toBeLessThan(SERIES / 3);
});

describe.each([
  ['in one instance', []],
  ['with a restart every 12 s', [212, 224, 236, 248, 260, 272]],
])('a merge over its budget, %s,', (_, restartsAt) => {
  test('lets the targets take turns, and leaves no gap', async () => {
    const { delivery, peakOf } = await costOf(
      CUT_OFF,
      { streamBytes: 120_000, seriesBytes: 0, sharedBytes: 0 },
      restartsAt,
    );
    expect(delivery).toEqual(WHOLE);
    expect(peakOf('merge_queued_targets')).toBeGreaterThan(0);
    expect(peakOf('merge_held_samples')).toBeLessThan(5 * SERIES);
  });

  test('goes on the plain way if no target fits, and says so', async () => {
    const { delivery, peakOf, degraded } = await costOf(
      FAILOVER,
      { streamBytes: 0, seriesBytes: 0, sharedBytes: 0, tickSamples: 50 },
      restartsAt,
    );
    expect(delivery).toEqual({ ...WHOLE, gaps: expect.any(Number) });
    expect(delivery.gaps).toBeGreaterThan(0);
    expect(peakOf('merge_held_samples')).toBe(0);
    expect(peakOf('unmerged_samples_total')).toBeGreaterThan(0);
    expect(degraded).toContain(
      'cluster "c0" of tenant "t" may have gaps, because its merge was over its memory budget',
    );
  });
});
