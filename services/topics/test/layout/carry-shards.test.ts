import { setTimeout as delay } from 'node:timers/promises';

import { expect, test } from '@jest/globals';
import { type LogRecord, type OutgoingRecord, partitionOf } from '@tandem/log';
import { clusterOutput } from '@tandem/pairs/test/ha-log';
import {
  clusterKey,
  clusterRecord,
  encodeDedupedHeaders,
  encodeSamplesHeaders,
  HEADER,
  isBody,
  shardKey,
  shardRecord,
} from '@tandem/records';
import { compress, decode, decompress, encode, split } from '@tandem/remote-write';

import { growPartitions } from '../../src/layout/change-layout.ts';
import { movedElection } from '../../src/layout/populate-layout.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { configOf, newLog, readAll, topic } from './layout-fixture.ts';

const NAME = { tenant: 'anonymous', cluster: 'prod' };
const KEY = clusterKey(NAME.tenant, NAME.cluster);
const PARTITIONS = 2;
const SERIES = Array.from({ length: 16 }, (_, index) => `m${index}`);

/** Builds a body with one sample per series. */
function bodyOf(timestampMs: number, labels: Readonly<Record<string, string>>): Uint8Array {
  const series = SERIES.map((name) => ({
    labels: Object.entries({ __name__: name, cluster: NAME.cluster, ...labels })
      .map(([label, value]) => ({ name: label, value }))
      .sort((a, b) => (a.name < b.name ? -1 : 1)),
    samples: [{ timestampMs, value: 1 }],
  }));
  return compress(encode('v1', series));
}

function recordsOf(timestampMs: number): readonly OutgoingRecord[] {
  const headers = {
    tenant: NAME.tenant,
    pair: { cluster: NAME.cluster, replica: 'a' },
    protocol: '1.0',
    samples: SERIES.length,
    span: { minTimestampMs: timestampMs, maxTimestampMs: timestampMs },
    receivedAtMs: timestampMs,
  } as const;
  const place = { partition: partitionOf(KEY, PARTITIONS), key: KEY };
  return [
    {
      topic: topic('samples'),
      ...place,
      value: bodyOf(timestampMs, { __replica__: 'a' }),
      headers: encodeSamplesHeaders({ ...headers, downTargets: [] }),
    },
    {
      topic: topic('deduped'),
      ...place,
      value: bodyOf(timestampMs, {}),
      headers: encodeDedupedHeaders({ ...headers, epoch: 1, sourcePartition: 0, sourceOffset: 0, watermarkMs: 1 }),
    },
  ];
}

/** Returns the records of one scrape of one target, in four shards. */
function bySeries(timestampMs: number): readonly OutgoingRecord[] {
  const body = decompress(bodyOf(timestampMs, { __replica__: 'a', job: 'node', instance: 'host' }), Infinity);
  const options = { clusterLabel: 'cluster', replicaLabel: '__replica__', partitions: 1 };
  const result = body.ok ? split('v1', body.data, { ...options, shardingOf: () => ({ shards: 4 }) }) : body;
  if (!result.ok) throw new Error(result.problem.message);
  const headers = recordsOf(timestampMs)[0]?.headers;
  return result.groups.map((group) => {
    const shard = group.key.kind === 'pair' ? (group.key.shard ?? 0) : 0;
    const key = shardKey(NAME.tenant, NAME.cluster, shard);
    const place = { topic: topic('samples'), partition: partitionOf(key, PARTITIONS), key };
    return { ...place, value: compress(group.body), headers: { ...headers, [HEADER.shard]: String(shard) } };
  });
}

function seriesIn({ value }: LogRecord): readonly string[] {
  const body = decompress(value ?? new Uint8Array(), 1_000_000);
  const decoded = body.ok ? decode('v1', body.data) : undefined;
  if (decoded?.ok !== true) return [];
  return decoded.series.map(({ labels }) => labels.find(({ name }) => name === '__name__')?.value ?? '');
}

test('spreading a cluster copies its recent samples to the shards without forwarding them again', async () => {
  const config = configOf({ prod: 4 });
  const log = await newLog(PARTITIONS);
  await log.append([...recordsOf(Date.now()), clusterOutput(NAME, partitionOf(KEY, PARTITIONS))]);
  await readAll(log, 'tandem.dedup', [topic('samples')]);
  const signal = new AbortController().signal;
  const { spread } = config.stream;
  await growPartitions({ log, config, spread, report: () => undefined, signal, quietMs: 50 });
  const view = withActiveLayout(log, config);
  for (const id of ['samples', 'deduped'] as const) {
    const found = new Map<string, string>();
    for (let partition = 0; partition < PARTITIONS; partition++) {
      const { start, end } = await view.bounds(topic(id), partition);
      for await (const { records } of view.read({ topic: topic(id), partition, from: start, until: end })) {
        for (const record of records) {
          expect(partitionOf(record.key ?? new Uint8Array(), PARTITIONS)).toBe(partition);
          expect(isBody(record.headers)).toBe(id === 'samples');
          for (const series of seriesIn(record)) {
            expect(found.has(series)).toBe(false);
            found.set(series, record.headers[HEADER.shard] ?? '');
          }
        }
      }
    }
    expect([...found.keys()].sort()).toEqual([...SERIES].sort());
    expect(new Set(found.values())).toEqual(new Set(['0', '1', '2', '3']));
  }
});

test('a cluster that was spread by series has each target in one shard afterwards, scrape after scrape', async () => {
  const config = configOf({ prod: 4 });
  const log = await newLog(PARTITIONS, [{ ...NAME, shards: 4, by: 'series' }]);
  await log.append([clusterOutput({ ...NAME, shards: 4 }, partitionOf(KEY, PARTITIONS))]);
  for (const timestampMs of [1000, 2000, 3000]) {
    await log.append(bySeries(timestampMs));
    // Scrapes differ in log time.
    await delay(3);
  }
  await readAll(log, 'tandem.dedup', [topic('samples')]);
  const signal = new AbortController().signal;
  await growPartitions({ log, config, spread: config.stream.spread, report: () => undefined, signal, quietMs: 50 });
  const view = withActiveLayout(log, config);
  const carried: LogRecord[] = [];
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const { start, end } = await view.bounds(topic('samples'), partition);
    for await (const { records } of view.read({ topic: topic('samples'), partition, from: start, until: end })) {
      carried.push(...records);
    }
  }
  expect(new Set(carried.map(({ headers }) => headers[HEADER.shard])).size).toBe(1);
  const times = carried.flatMap((record) => seriesIn(record).map(() => Number(record.headers[HEADER.minTimestampMs])));
  expect(times).toEqual([1000, 2000, 3000].flatMap((timestampMs) => SERIES.map(() => timestampMs)));
});

test('only a target that was not drained still sees a moved cluster’s old output', async () => {
  const config = configOf({ prod: 4 });
  const log = await newLog(PARTITIONS);
  const partition = partitionOf(KEY, PARTITIONS);
  await log.append([...recordsOf(Date.now()), clusterOutput(NAME, partition)]);
  await readAll(log, 'tandem.forward.store', [topic('deduped')]);
  await log.append(recordsOf(Date.now()).filter((record) => record.topic === topic('deduped')));
  await readAll(log, 'tandem.dedup', [topic('samples')]);
  const signal = new AbortController().signal;
  const { spread } = config.stream;
  await growPartitions({ log, config, spread, report: () => undefined, signal, quietMs: 50 });
  const view = withActiveLayout(log, config);
  expect(await view.committed('tandem.forward.store', topic('deduped'), partition)).toBe(1);
  const { end } = await view.bounds(topic('deduped'), partition);
  const bodiesIn = async (withMoved: boolean): Promise<number> => {
    let bodies = 0;
    const request = { topic: topic('deduped'), partition, from: 1, until: end, withMoved };
    for await (const { records } of view.read(request)) bodies += records.filter((one) => isBody(one.headers)).length;
    return bodies;
  };
  expect([await bodiesIn(true), await bodiesIn(false)]).toEqual([1, 0]);
});

test('spreading a cluster keeps its elected replica, and the shards follow it', () => {
  const {
    key,
    value,
    headers = {},
  } = clusterOutput({ ...NAME, epoch: 3, replica: 'b', electedAtMs: 5, receivedAtMs: 6 });
  const record = { offset: 0, timestampMs: 0, key, value, headers };
  const moved = { ...NAME, before: 1, after: 2, by: 'target', highs: new Map([['b', 7]]) } as const;
  const place = { topic: 'clusters', partitions: 8, beginOf: (id: string) => (id === 'samples' ? 100 : 50) };
  const [cluster, ...shards] = movedElection(record, moved, place) ?? [];
  const asRead = (one: OutgoingRecord | undefined): LogRecord => {
    return { ...record, key: one?.key ?? null, value: one?.value ?? null, headers: one?.headers ?? {} };
  };
  expect(clusterRecord.decode(asRead(cluster))).toMatchObject({
    value: { epoch: 3, replica: 'b', shards: 2, sourceOffset: 49 },
  });
  expect(shards.map((one) => shardRecord.decode(asRead(one)))).toMatchObject(
    [0, 1].map((shard) => ({ value: { shard, epoch: 3, replica: 'b', sourceOffset: 99 } })),
  );
});
