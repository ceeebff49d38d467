// Rules count a series once only if its recent samples are in one partition, which is where its next ones go.
import { expect, test } from '@jest/globals';
import { type Log, type OutgoingRecord, partitionOf } from '@tandem/log';
import { clusterKey, encodeDedupedHeaders, shardKey, unpairedKey } from '@tandem/records';
import { compress, decode, decompress, encode, shardOfLabels } from '@tandem/remote-write';

import { growPartitions } from '../../src/layout/change-layout.ts';
import { withActiveLayout } from '../../src/setup/active-layout.ts';
import { configOf, newLog, topic } from './layout-fixture.ts';

const TENANT = 'anonymous';

/** An earlier version has scattered these over two partitions. Some have no cluster. */
const SERIES = ['eu', 'us', 'asia', 'a/b', ''].flatMap((cluster) =>
  Array.from({ length: 8 }, (_, index) => ({
    cluster,
    oldPartition: index % 2,
    labels: [
      { name: '__name__', value: 'up' },
      ...(cluster === '' ? [] : [{ name: 'cluster', value: cluster }]),
      { name: 'instance', value: `node-${index}` },
    ],
  })),
);

function outputOf(partition: number): OutgoingRecord {
  const timestampMs = Date.now();
  const own = SERIES.filter(({ oldPartition }) => oldPartition === partition);
  const body = encode(
    'v1',
    own.map(({ labels }) => ({ labels, samples: [{ timestampMs, value: 1 }] })),
  );
  const headers = encodeDedupedHeaders({
    tenant: TENANT,
    protocol: '1.0',
    samples: own.length,
    span: { minTimestampMs: timestampMs, maxTimestampMs: timestampMs },
    receivedAtMs: timestampMs,
    sourcePartition: partition,
    sourceOffset: 0,
  });
  return { topic: topic('deduped'), partition, key: unpairedKey(TENANT, partition), value: compress(body), headers };
}

/** Returns a line for each sample that a reader finds, with its partition. */
async function placesIn(driver: Log): Promise<readonly string[]> {
  const log = withActiveLayout(driver, configOf());
  const places: string[] = [];
  for (let partition = 0; partition < (await log.partitions(topic('deduped'))); partition++) {
    const { start, end } = await log.bounds(topic('deduped'), partition);
    for await (const { records } of log.read({ topic: topic('deduped'), partition, from: start, until: end }))
      places.push(...records.flatMap(({ value }) => namesIn(value)).map((name) => `${name} in ${partition}`));
  }
  return places.toSorted();
}

function namesIn(value: Uint8Array | null): readonly string[] {
  const body = decompress(value ?? new Uint8Array(), Infinity);
  const decoded = body.ok ? decode('v1', body.data) : body;
  if (!decoded.ok) throw new Error(decoded.problem.message);
  return decoded.series.map(({ labels }) => JSON.stringify(labels));
}

/** Says where the series would be if pairs sent them. */
function placesOfPairs(partitions: number, shardsOfEu = 1): readonly string[] {
  return SERIES.map(({ cluster, labels, oldPartition }) => {
    const shard = shardOfLabels(labels, null, { shards: shardsOfEu, by: 'target' });
    const key = cluster === 'eu' && shardsOfEu > 1 ? shardKey(TENANT, cluster, shard) : clusterKey(TENANT, cluster);
    return `${JSON.stringify(labels)} in ${cluster === '' ? oldPartition : partitionOf(key, partitions)}`;
  }).toSorted();
}

test('series without a replica move to their cluster when asked, and then follow it through every change', async () => {
  const log = await newLog();
  await log.append([outputOf(0), outputOf(1)]);
  const signal = new AbortController().signal;
  const change = async (to: Partial<Parameters<typeof growPartitions>[0]>): Promise<readonly string[]> => {
    await growPartitions({ log, config: configOf(), report: () => undefined, signal, quietMs: 10, ...to });
    return placesIn(log);
  };
  const scattered = await placesIn(log);
  expect(await change({ spread: [] })).toEqual(scattered);
  expect(await change({ spread: [], checksAllUnpaired: true })).toEqual(placesOfPairs(2));
  expect(await change({ partitions: 6 })).toEqual(placesOfPairs(6));
  expect(await change({ spread: configOf({ eu: 4 }).stream.spread })).toEqual(placesOfPairs(6, 4));
  expect(await change({ spread: [] })).toEqual(placesOfPairs(6));
});
