import { describe, expect, it } from '@jest/globals';
import { LogError, type OutgoingRecord, partitionOf, type Position, type RecordAppender } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { fingerprintOf, rolesOf, shardOf } from '@tandem/prometheus/series';
import { decodeSamplesHeaders, type Heartbeat, heartbeatRecord, shardKey } from '@tandem/records';
import { decode, decompress, type Protocol } from '@tandem/remote-write';
import { Supervisor } from '@tandem/runtime/lifecycle';
import type { HttpRequest } from '@tandem/runtime/server';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { VirtualClock } from '@tandem/testing';

import { createIngest } from '../../src/ingest.ts';
import { INGEST_METRICS } from '../../src/metrics.ts';
import { planRequest } from '../../src/plan/plan.ts';
import type { Plan } from '../../src/plan/records.ts';
import { HEARTBEAT_INTERVAL_MS, Heartbeats, MAX_TALLIES } from '../../src/heartbeats.ts';
import { body, SENDER, type SeriesSpec, SETTINGS, T0 } from '../requests.ts';

const SPREAD = [{ tenant: 't', cluster: 'big', shards: 4 }];
const PLAN_SETTINGS = { ...SETTINGS, spread: SPREAD };

function seriesOf(replica: string, count = 40): readonly SeriesSpec[] {
  return Array.from({ length: count }, (_, index) => ({
    cluster: 'big',
    replica,
    name: `m${index}`,
    timestampMs: T0 + index,
  }));
}

function planned(specs: readonly SeriesSpec[], protocol: Protocol, receivedAtMs = T0 + 100): Plan {
  const plan = planRequest({ protocol, ...SENDER, body: body(specs, protocol), receivedAtMs }, PLAN_SETTINGS);
  if (!plan.ok) throw new Error(plan.message);
  return plan;
}

/** Names of the series of each record, by the shard in its header. */
function namesByShard({ records }: Plan, protocol: Protocol): ReadonlyMap<number, readonly string[]> {
  const found = new Map<number, readonly string[]>();
  for (const { headers = {}, value } of records) {
    const decoded = decodeSamplesHeaders(headers);
    const inflated = decompress(value ?? new Uint8Array(), 1 << 24);
    const request = inflated.ok ? decode(protocol, inflated.data) : inflated;
    if (!decoded.ok || !request.ok) throw new Error('unreadable');
    const names = request.series.map(({ labels }) => labels.find(({ name }) => name === '__name__')?.value ?? '');
    found.set(decoded.headers.shard ?? -1, names);
  }
  return found;
}

describe.each(['v1', 'v2'] as const)('a %s request of a spread cluster', (protocol) => {
  it('becomes one record per shard, keyed and partitioned by shard', () => {
    const { records, untouched } = planned(seriesOf('a'), protocol);
    expect(untouched).toBe(false);
    for (const { headers, key, partition } of records) {
      const expected = shardKey('t', 'big', Number(headers?.['shard']));
      expect(key).toEqual(expected);
      expect(partition).toBe(partitionOf(expected, SETTINGS.partitions));
    }
    expect(new Set(records.map(({ headers }) => headers?.['shard'])).size).toBe(4);
  });

  it('keeps each target with its reports, and each result of a rule, in one shard if it is spread by target', () => {
    const scraped = ['up', 'scrape_samples_scraped', 'load', 'requests_total'];
    const specs = Array.from({ length: 20 }, (_, at) => ({ job: 'node', instance: `host${at}` })).flatMap((labels) =>
      [...scraped, 'instance:load:max'].map((name) => ({ cluster: 'big', replica: 'a', name, labels })),
    );
    const spread = [{ tenant: 't', cluster: 'big', shards: 4, by: 'target' as const }];
    const request = { protocol, ...SENDER, body: body(specs, protocol), receivedAtMs: T0 };
    const plan = planRequest(request, { ...SETTINGS, spread });
    if (!plan.ok) throw new Error(plan.message);
    const shards = [...namesByShard(plan, protocol)].sort(([a], [b]) => a - b).map(([, names]) => names);
    const counts = (name: string): number[] => shards.map((names) => names.filter((each) => each === name).length);
    // Stored records depend on these numbers.
    for (const name of scraped) expect(counts(name)).toEqual([7, 6, 2, 5]);
    expect(counts('instance:load:max').filter((count) => count > 0)).toEqual([20]);
  });

  it('is sharded by fingerprint identically for both replicas', () => {
    const ofA = namesByShard(planned(seriesOf('a'), protocol), protocol);
    const ofB = namesByShard(planned(seriesOf('b'), protocol), protocol);
    expect([...ofB].sort()).toEqual([...ofA].sort());
    for (const [shard, names] of ofA) {
      for (const name of names) {
        const labels = [
          { name: '__name__', value: name },
          { name: 'cluster', value: 'big' },
        ];
        expect(shardOf(fingerprintOf(labels), 4)).toBe(shard);
      }
    }
    expect([...ofA.values()].flat().sort()).toEqual(
      seriesOf('a')
        .map(({ name }) => name)
        .sort(),
    );
  });

  const UP = { cluster: 'big', replica: 'a', name: 'up', labels: { job: 'node', instance: 'h:1' }, value: 0 };

  it('lists the down targets of a replica in every shard', () => {
    const { records } = planned([UP, ...seriesOf('a'), ...seriesOf('b')], protocol);
    const named = records.map(({ headers }) => [headers?.['replica'], headers?.['down-targets']]);
    const [target] = planned([UP], protocol).records.map(({ headers }) => headers?.['down-targets']);
    expect(target).toMatch(/^[0-9a-f]{16}$/);
    expect(new Set(named.map(([replica, down]) => `${replica} ${down}`))).toEqual(
      new Set([`a ${target}`, 'b undefined']),
    );
    expect(named).toHaveLength(8);
  });

  it('lists down targets only once in a shard that needs several records', () => {
    const padding = 'x'.repeat(2000);
    const large = seriesOf('a', 60).map((spec, i) => ({ ...spec, labels: { padding: `${i}${padding}${i * 7919}` } }));
    const settings = { ...PLAN_SETTINGS, maxRecordBytes: 2000 };
    const plan = planRequest({ protocol, ...SENDER, body: body([UP, ...large], protocol), receivedAtMs: T0 }, settings);
    const records = plan.ok ? plan.records : [];
    const naming = records.filter(({ headers }) => headers?.['down-targets'] !== undefined);
    expect(records.length).toBeGreaterThan(4);
    expect(naming.map(({ headers }) => headers?.['shard']).sort()).toEqual(['0', '1', '2', '3']);
  });

  it('does not shard the other clusters in the request', () => {
    const { records } = planned([...seriesOf('a', 3), { cluster: 'small', replica: 'a' }], protocol);
    const small = records.filter(({ key }) => Buffer.from(key ?? []).toString() === 't/small');
    expect(small).toHaveLength(1);
    expect(small[0]?.headers?.['shard']).toBeUndefined();
  });
});

/** A fake log that stores records, fails, or does both. */
class RecordingLog implements RecordAppender {
  readonly records: OutgoingRecord[] = [];
  failing = false;
  /** Reports a failure after storing the records. */
  losesAck = false;

  partitions(): Promise<number> {
    return Promise.resolve(SETTINGS.partitions);
  }

  append(records: readonly OutgoingRecord[]): Promise<readonly Position[]> {
    if (this.failing) return Promise.reject(new LogError('unavailable', 'cannot append'));
    this.records.push(...records);
    if (this.losesAck) return Promise.reject(new LogError('unavailable', 'cannot tell whether it is appended'));
    return Promise.resolve([]);
  }

  get heartbeats(): readonly Heartbeat[] {
    return this.records.map(({ value, headers = {} }) => {
      const decoded = heartbeatRecord.decode({ value, headers });
      if (!decoded.ok) throw new Error(decoded.problem);
      return decoded.value;
    });
  }
}

interface Setup {
  readonly log: RecordingLog;
  readonly clock: VirtualClock;
  readonly heartbeats: Heartbeats;
  readonly metrics: Metrics;
  /** Advances one second and waits for the flush. */
  readonly tick: () => Promise<void>;
}

function setup(): Setup {
  const log = new RecordingLog();
  const clock = new VirtualClock(T0);
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  const heartbeats = new Heartbeats({
    log,
    settings: PLAN_SETTINGS,
    metrics: metrics.instruments(INGEST_METRICS),
    logger: NO_LOGGER,
    supervisor: new Supervisor({ logger: NO_LOGGER, metrics, clock }),
  });
  heartbeats.start();
  const tick = async (): Promise<void> => {
    clock.advance(HEARTBEAT_INTERVAL_MS);
    // The next flush is scheduled once this one finishes.
    while (clock.pending === 0) await Promise.resolve();
  };
  return { log, clock, heartbeats, metrics, tick };
}

describe('a request of a spread cluster', () => {
  it.each([
    ['reported in a heartbeat once appended', false, 204, 1],
    ['not reported if the append fails', true, 503, 0],
  ])('is %s', async (_, failing, status, heartbeats) => {
    const log = new RecordingLog();
    const clock = new VirtualClock(T0);
    const ingest = createIngest({
      reader: new MemoryLog(new MemoryLogStorage()),
      log,
      settings: { ...SETTINGS, defaultTenant: 't', spread: SPREAD },
      metrics: createMetrics({ version: 'test', processMetrics: false }),
      logger: NO_LOGGER,
      clock,
      now: () => T0,
    });
    log.failing = failing;
    const answer = await ingest.routes[0]?.handler(requestOf(body(seriesOf('a'), 'v1')));
    expect(answer?.status).toBe(status);
    log.failing = false;
    const [component] = ingest.components;
    await component?.stop();
    expect(log.records.filter(({ topic }) => topic === SETTINGS.heartbeatsTopic)).toHaveLength(heartbeats);
  });

  it('says in each shard and in its heartbeat that its name is declared a label', async () => {
    const { log, heartbeats, tick } = setup();
    const roleOf = rolesOf({ clusters: [], labels: ['big'] });
    const request = { protocol: 'v1', ...SENDER, body: body(seriesOf('a'), 'v1'), receivedAtMs: T0 } as const;
    const plan = planRequest(request, { ...PLAN_SETTINGS, roleOf });
    if (!plan.ok) throw new Error(plan.message);
    heartbeats.observe(plan.parts);
    await tick();
    expect([...plan.records, ...log.records].map(({ headers }) => headers?.['label'])).toEqual(Array(5).fill('true'));
  });
});

function requestOf(bytes: Uint8Array): HttpRequest {
  return {
    method: 'POST',
    path: '/api/v1/write',
    params: {},
    query: new URLSearchParams(),
    headers: { 'content-type': 'application/x-protobuf', 'content-encoding': 'snappy' },
    remoteAddress: '127.0.0.1',
    signal: new AbortController().signal,
    readBody: () => Promise.resolve({ outcome: 'read', bytes: Buffer.from(bytes) }),
  };
}

describe('heartbeats', () => {
  it('report the totals of each replica and shard once a second', async () => {
    const { heartbeats, log, tick } = setup();
    heartbeats.observe(planned(seriesOf('a'), 'v1', T0 + 100).parts);
    heartbeats.observe(planned(seriesOf('a'), 'v2', T0 + 300).parts);
    heartbeats.observe(planned(seriesOf('b', 8), 'v1', T0 + 200).parts);
    expect(log.records).toEqual([]);
    await tick();
    const [ofA, ofB, ...others] = log.heartbeats;
    expect(others).toEqual([]);
    expect(ofA).toMatchObject({
      tenant: 't',
      cluster: 'big',
      replica: 'a',
      shards: 4,
      samples: 80,
      minTimestampMs: T0,
      maxTimestampMs: T0 + 39,
      receivedFromMs: T0 + 100,
      receivedUntilMs: T0 + 300,
    });
    expect(ofA?.perShard.map(({ shard }) => shard)).toEqual([0, 1, 2, 3]);
    expect(ofA?.perShard.reduce((sum, { samples }) => sum + samples, 0)).toBe(80);
    expect(ofB).toMatchObject({ replica: 'b', samples: 8 });
    const key = Buffer.from('t/big');
    expect(log.records.map((record) => [Buffer.from(record.key ?? []), record.partition])).toEqual([
      [key, partitionOf(key, SETTINGS.partitions)],
      [key, partitionOf(key, SETTINGS.partitions)],
    ]);
  });

  it('count down targets per shard', async () => {
    const { heartbeats, log, tick } = setup();
    const up = { cluster: 'big', replica: 'a', name: 'up', labels: { job: 'node', instance: 'h:1' }, value: 0 };
    heartbeats.observe(planned([up], 'v1').parts);
    await tick();
    expect(log.heartbeats[0]?.perShard).toEqual([expect.objectContaining({ samples: 1, downTargets: 1 })]);
  });

  it('are not sent for ordinary or idle clusters', async () => {
    const { heartbeats, log, tick } = setup();
    heartbeats.observe(planned([{ cluster: 'small', replica: 'a' }], 'v1').parts);
    await tick();
    await tick();
    expect(log.records).toEqual([]);
  });

  it('are retried on the next flush after a failure', async () => {
    const { heartbeats, log, tick } = setup();
    log.failing = true;
    heartbeats.observe(planned(seriesOf('a'), 'v1', T0).parts);
    await tick();
    log.failing = false;
    heartbeats.observe(planned(seriesOf('a', 8), 'v1', T0 + 1500).parts);
    await tick();
    expect(log.heartbeats).toEqual([
      expect.objectContaining({ samples: 40, receivedFromMs: T0, receivedUntilMs: T0 }),
      expect.objectContaining({ samples: 8, receivedFromMs: T0 + 1500 }),
    ]);
  });

  it('are resent unchanged and first after an ambiguous failure', async () => {
    const { heartbeats, log, tick } = setup();
    heartbeats.observe(planned(seriesOf('a'), 'v1', T0).parts);
    log.losesAck = true;
    await tick();
    log.losesAck = false;
    heartbeats.observe(planned(seriesOf('a', 8), 'v1', T0 + 1500).parts);
    await tick();
    const [first, again, next] = log.records;
    expect(log.records).toHaveLength(3);
    expect(again).toEqual(first);
    expect(log.heartbeats.map(({ samples }) => samples)).toEqual([40, 40, 8]);
    expect(next).not.toEqual(again);
  });

  it('cover a limited number of replicas per second', async () => {
    const { heartbeats, log, tick, metrics } = setup();
    for (let replica = 0; replica <= MAX_TALLIES; replica++) {
      heartbeats.observe(planned(seriesOf(`r${replica}`, 1), 'v1').parts);
    }
    await tick();
    expect(log.records).toHaveLength(MAX_TALLIES);
    expect(await metrics.render()).toContain('tandem_ingest_heartbeats_total{outcome="dropped"} 1');
  });

  it('are flushed on stop', async () => {
    const { heartbeats, log, clock } = setup();
    heartbeats.observe(planned(seriesOf('a'), 'v1').parts);
    await heartbeats.stop();
    expect(log.heartbeats).toHaveLength(1);
    expect(clock.pending).toBe(0);
  });
});
