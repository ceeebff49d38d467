import { afterEach, describe, expect, test } from '@jest/globals';
import { barrierRecord, clusterRecord, HEADER, rejectRecord, shardKey } from '@tandem/records';

import { recordOf, SETTINGS, T0, TOPICS, watermarksOf } from '../support/pipeline.ts';
import {
  createHarness,
  NEIGHBOUR,
  partitionOfShard,
  PARTITIONS,
  shardRecordOf,
  SHARDS,
  SPREAD_SETTINGS,
  type SpreadHarness,
  startHarness,
  stopHarnesses,
  toAllShards,
} from './spread-harness.ts';

afterEach(stopHarnesses);

/** Sends samples and heartbeats from each replica every 5 s. `untilS` is exclusive. */
async function run(harness: SpreadHarness, fromS: number, untilS: number, replicas: readonly string[]): Promise<void> {
  for (let at = fromS; at < untilS; at += 5) {
    for (const replica of replicas) {
      harness.send(...toAllShards(replica, at));
      harness.heartbeat({ at: at + 1, replica });
    }
  }
  await harness.settle();
}

describe('a spread cluster', () => {
  test('has one election and a barrier in every shard', async () => {
    const harness = await startHarness();
    await run(harness, 0, 20, ['a', 'b']);
    expect(harness.elections).toEqual([
      expect.objectContaining({ tenant: 't', cluster: 'c', epoch: 1, replica: 'a', reason: 'first-seen' }),
    ]);
    for (const shard of SHARDS) {
      expect(harness.barriers(shard)).toEqual([
        expect.objectContaining({ shard, epoch: 1, replica: 'a', reason: 'first-seen', previousReplica: null }),
      ]);
    }
    const [cluster, ...others] = harness.service.status().clusters;
    expect(others).toEqual([]);
    expect(cluster).toMatchObject({ tenant: 't', cluster: 'c', epoch: 1, shards: 4, elected: { replica: 'a' } });
    expect(harness.leases.leases.get('t/c')).toMatchObject({ replica: 'a', epoch: 1 });
  });

  test('keeps samples that arrive before its first election', async () => {
    const harness = await startHarness();
    harness.send(...toAllShards('b', 0), ...toAllShards('a', 0), ...toAllShards('a', 5));
    await harness.settle();
    for (const shard of SHARDS) expect(harness.emitted(shard)).toEqual([]);
    expect(await harness.metrics.render()).toMatch(/tandem_dedup_dropped_samples_total\{reason="unelected"\} 12/);
    harness.heartbeat({ at: 6, replica: 'a' }, { at: 6, replica: 'b' });
    harness.send(...toAllShards('a', 10));
    await harness.settle();
    for (const shard of SHARDS) expect(harness.emitted(shard)).toEqual([`s${shard}@0`, `s${shard}@5`, `s${shard}@10`]);
  });

  test('continues in every shard where the previous replica stopped', async () => {
    const harness = await startHarness();
    await run(harness, 0, 30, ['a', 'b']);
    await run(harness, 30, 90, ['b']);
    expect(harness.elections.map(({ epoch, replica, reason }) => [epoch, replica, reason])).toEqual([
      [1, 'a', 'first-seen'],
      [2, 'b', 'failover'],
    ]);
    const expected = Array.from({ length: 18 }, (_, i) => i * 5);
    for (const shard of SHARDS) {
      expect(harness.barriers(shard).map(({ epoch, replica }) => [epoch, replica])).toEqual([
        [1, 'a'],
        [2, 'b'],
      ]);
      expect(harness.emitted(shard)).toEqual(expected.map((at) => `s${shard}@${at}`));
    }
  });

  test('has the same output across crashes', async () => {
    const harness = await startHarness();
    harness.send(...toAllShards('a', 0));
    await harness.start();
    await run(harness, 5, 30, ['a', 'b']);
    await harness.start();
    await run(harness, 30, 60, ['b']);
    await harness.start();
    await run(harness, 60, 90, ['b']);
    expect(harness.elections.map(({ epoch, replica }) => [epoch, replica])).toEqual([
      [1, 'a'],
      [2, 'b'],
    ]);
    for (const shard of SHARDS) {
      expect(harness.emitted(shard)).toEqual(Array.from({ length: 18 }, (_, i) => `s${shard}@${i * 5}`));
    }
  });

  test('ignores a barrier from a past epoch', async () => {
    const harness = await startHarness();
    await run(harness, 0, 20, ['a', 'b']);
    const [barrier] = harness.barriers(0);
    if (barrier === undefined) throw new Error('no barrier');
    const zombie = { ...barrier, replica: 'b' };
    const key = shardKey('t', 'c', 0);
    for (const epoch of [0, 1]) {
      const record = { timestampMs: T0 + 20_000, key, ...barrierRecord.encode({ ...zombie, epoch }) };
      harness.storage.append(TOPICS.samples, partitionOfShard(0), [record]);
    }
    await run(harness, 20, 40, ['a', 'b']);
    expect(harness.emitted(0)).toEqual(Array.from({ length: 8 }, (_, i) => `s0@${i * 5}`));
  });

  test('releases its slot when idle and resumes from the returning replica’s first record', async () => {
    const elections = { ...SETTINGS.elections, idleTimeoutMs: 60_000 };
    const harness = await startHarness({ ...SPREAD_SETTINGS, elections });
    await run(harness, 0, 20, ['a']);
    harness.heartbeat({ at: 200, replica: 'x', cluster: NEIGHBOUR });
    await harness.settle();
    expect(harness.barriers(2).at(-1)).toMatchObject({ epoch: 1, replica: null, reason: 'idle' });
    expect(harness.service.status().clusters[0]?.elected).toBeUndefined();
    harness.send(...toAllShards('b', 300), ...toAllShards('a', 301));
    await harness.settle();
    harness.heartbeat({ at: 302, replica: 'b' });
    harness.send(...toAllShards('b', 305), ...toAllShards('b', 310));
    await harness.settle();
    expect(harness.elections.at(-1)).toMatchObject({ epoch: 2, replica: 'b', reason: 'first-seen' });
    for (const shard of SHARDS) {
      const before = [0, 5, 10, 15].map((at) => `s${shard}@${at}`);
      expect(harness.emitted(shard)).toEqual([...before, ...[300, 305, 310].map((at) => `s${shard}@${at}`)]);
    }
  });

  test.each(['after a long silence', 'when it is retired'])(
    'is forgotten in all shards %s, and returns with a higher epoch',
    async (when) => {
      const elections = { ...SETTINGS.elections, idleTimeoutMs: 60_000, forgetAfterMs: 180_000 };
      const isRetired = when === 'when it is retired';
      const harness = await startHarness(isRetired ? SPREAD_SETTINGS : { ...SPREAD_SETTINGS, elections });
      await run(harness, 0, 20, ['a']);
      if (isRetired) harness.command(260, 'retire', null);
      else for (const at of [200, 260]) harness.heartbeat({ at, replica: 'x', cluster: NEIGHBOUR });
      await harness.settle();
      expect(harness.barriers(2).at(-1)).toMatchObject({ epoch: 1, replica: null, reason: 'forgotten' });
      expect(harness.service.status().clusters).toEqual([]);
      for (const shard of SHARDS) {
        const written = harness.storage.records(TOPICS.clusters, partitionOfShard(shard));
        const key = Buffer.from(shardKey('t', 'c', shard));
        expect(written.findLast((record) => key.equals(record.key ?? key))?.value).toBeNull();
        const forRules = harness.storage.records(TOPICS.deduped, partitionOfShard(shard));
        expect(forRules.some(({ headers }) => headers['retired'] === 't/c')).toBe(isRetired);
      }
      // The next owner must recover this from the stored state.
      await harness.start();
      harness.send(...toAllShards('b', 300));
      harness.heartbeat({ at: 301, replica: 'b' });
      harness.send(...toAllShards('b', 305));
      await harness.settle();
      expect(harness.elections.at(-1)).toMatchObject({ epoch: 2, replica: 'b', reason: 'first-seen' });
      for (const shard of SHARDS) {
        const before = [0, 5, 10, 15].map((at) => `s${shard}@${at}`);
        expect(harness.emitted(shard)).toEqual([...before, `s${shard}@300`, `s${shard}@305`]);
      }
    },
  );

  test('applies an operator command in all shards', async () => {
    const harness = await startHarness();
    await run(harness, 0, 20, ['a', 'b']);
    harness.command(21, 'pin', 'b');
    await harness.settle();
    await run(harness, 25, 40, ['a', 'b']);
    expect(harness.elections.at(-1)).toMatchObject({
      epoch: 2,
      replica: 'b',
      reason: 'operator',
      previousReplica: 'a',
    });
    expect(harness.service.status().clusters[0]?.elected).toMatchObject({ replica: 'b', pinned: true });
    for (const shard of SHARDS) {
      expect(harness.emitted(shard)).toEqual([0, 5, 10, 15, 25, 30, 35].map((at) => `s${shard}@${at}`));
    }
  });

  test('sends a barrier to new shards, which lose no samples', async () => {
    const harness = await startHarness();
    const two = SHARDS.slice(0, 2);
    const some = (replica: string, at: number) => toAllShards(replica, at).filter(({ shard }) => shard < 2);
    harness.send(...some('a', 0));
    harness.heartbeat({ at: 1, replica: 'a', shards: 2 });
    await harness.settle();
    expect(two.map((shard) => harness.barriers(shard).length)).toEqual([1, 1]);
    harness.send(...toAllShards('a', 5));
    await harness.settle();
    expect(harness.emitted(3)).toEqual([]);
    harness.heartbeat({ at: 6, replica: 'a', shards: 4 }, { at: 7, replica: 'b', shards: 2 });
    await harness.settle();
    harness.send(...toAllShards('a', 10));
    await harness.settle();
    expect(harness.elections).toHaveLength(1);
    expect(harness.barriers(3)).toEqual([expect.objectContaining({ epoch: 1, replica: 'a', reason: 'shards' })]);
    expect(harness.emitted(0)).toEqual(['s0@0', 's0@5', 's0@10']);
    expect(harness.emitted(3)).toEqual(['s3@5', 's3@10']);
    expect(harness.service.status().clusters[0]?.shards).toBe(4);
  });

  test('does not reuse epochs from before it was spread', async () => {
    const unspread = await startHarness(SETTINGS);
    const home = unspread.storage;
    const records = [0, 5].map((at) => recordOf({ at, replica: 'a', samples: [['x', at]] }));
    const partition = 1;
    home.append(TOPICS.samples, partition, records);
    await unspread.settle();
    const harness = createHarness();
    for (const record of home.records(TOPICS.clusters, partition)) {
      for (let p = 0; p < PARTITIONS; p++) harness.storage.append(TOPICS.clusters, p, [record]);
    }
    await harness.start();
    await run(harness, 10, 20, ['a']);
    expect(harness.elections).toEqual([expect.objectContaining({ epoch: 2, reason: 'first-seen' })]);
  });
});

describe('edge cases', () => {
  test('a heartbeat from an unlisted cluster is counted and causes no election', async () => {
    const harness = await startHarness();
    harness.heartbeat({ at: 1, replica: 'a', cluster: 'unlisted' });
    await harness.settle();
    expect(harness.elections).toEqual([]);
    expect(await harness.metrics.render()).toContain('tandem_dedup_void_heartbeats_total 1');
  });

  test('unreadable barriers and heartbeats are rejected and processing continues', async () => {
    const harness = await startHarness();
    const bad = { timestampMs: T0, key: shardKey('t', 'c', 0), value: Buffer.from('bad') };
    harness.storage.append(TOPICS.samples, partitionOfShard(0), [{ ...bad, headers: { [HEADER.kind]: 'barrier' } }]);
    harness.storage.append(TOPICS.heartbeats, 0, [{ ...bad, headers: {} }]);
    harness.heartbeat({ at: 1, replica: 'a', shards: 1000 });
    await run(harness, 5, 10, ['a']);
    const rejects = Array.from({ length: PARTITIONS }, (_, p) => harness.storage.records(TOPICS.rejects, p)).flat();
    const reasons = rejects.map((record) => {
      const decoded = rejectRecord.decode(record);
      return decoded.ok ? [decoded.value.reason, decoded.value.sourceTopic] : [];
    });
    expect(reasons.sort()).toEqual([
      ['bad-barrier', 'samples'],
      ['bad-heartbeat', 'heartbeats'],
      ['bad-heartbeat', 'heartbeats'],
    ]);
    expect(harness.emitted(0)).toEqual(['s0@5']);
  });

  test('shards that wait too long for an election are reported', async () => {
    const harness = await startHarness();
    harness.send(...toAllShards('a', 0), ...toAllShards('a', 29));
    await harness.settle();
    expect(harness.service.status().degraded).toEqual([]);
    harness.send(...toAllShards('a', 31));
    await harness.settle();
    expect(harness.service.status().degraded).toEqual([expect.stringContaining('4 shards of spread clusters wait')]);
    expect(await harness.metrics.render()).toContain('tandem_dedup_waiting_shards 4');
    harness.heartbeat({ at: 32, replica: 'a' });
    await harness.settle();
    expect(harness.service.status().degraded).toEqual([]);
  });

  test('a shard without series does not hold back the watermark of its neighbours after a restart', async () => {
    const harness = await startHarness();
    const partition = partitionOfShard(1);
    const send = async (fromS: number, untilS: number): Promise<void> => {
      for (let at = fromS; at < untilS; at += 5) {
        harness.send({ at, replica: 'a', shard: 0, samples: [['s0', at]] });
        harness.heartbeat({ at: at + 1, replica: 'a' });
        const neighbour = recordOf({ at, cluster: 'plain', replica: 'a', samples: [['up', at]] });
        harness.storage.append(TOPICS.samples, partition, [neighbour]);
      }
      await harness.settle();
    };
    await send(0, 100);
    await harness.start();
    await send(100, 150);
    // The delay is 70 s.
    expect(watermarksOf(harness.storage, partition).at(-1)).toBeGreaterThanOrEqual(70);
  });

  test('a cluster is stored under one key, separately from its shards', async () => {
    const harness = await startHarness();
    await run(harness, 0, 10, ['a']);
    const records = Array.from({ length: PARTITIONS }, (_, p) => harness.storage.records(TOPICS.clusters, p)).flat();
    const own = records.filter((record) => clusterRecord.decode(record).ok);
    expect(new Set(own.map(({ key }) => Buffer.from(key ?? []).toString()))).toEqual(new Set(['t/c']));
    expect(shardRecordOf({ at: 0, shard: 1, replica: 'a', samples: [['x', 0]] }).headers[HEADER.shard]).toBe('1');
  });
});
