import { describe, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { TopicLives } from '../../../src/kafka/cluster/topic-lives.ts';
import { type ReadContext, readPartition } from '../../../src/kafka/read/partition-reader.ts';
import type { PartitionResponse } from '../../../src/kafka/wire/fetch.ts';
import { BATCH, encodeBatch } from '../../../src/kafka/wire/record-batch.ts';
import type { RecordBatch } from '../../../src/record.ts';

const OFFSET_OUT_OF_RANGE = 1;
const ORIGIN = { producerId: '7', producerEpoch: 1, baseSequence: 0, transactional: false } as const;
const topic = 'samples';

/** A scripted fetch response with either an error or `count` records. */
interface ScriptedResponse {
  readonly errorCode?: number;
  readonly from?: number;
  readonly count?: number;
  readonly preferredReplica?: number;
}

function responseOf({
  errorCode = 0,
  from = 0,
  count = 0,
  preferredReplica = -1,
}: ScriptedResponse): PartitionResponse {
  const records = Array.from({ length: count }, () => ({ key: null, value: Buffer.alloc(500) }));
  const batches = count === 0 ? Buffer.alloc(0) : encodeBatch(records, ORIGIN);
  if (count > 0) batches.writeBigInt64BE(BigInt(from), BATCH.baseOffset);
  return { errorCode, highWatermark: 100, lastStableOffset: 0, aborted: [], preferredReplica, batches };
}

function contextOf(answers: readonly ScriptedResponse[], start: number, end = 100, asked: string[] = []): ReadContext {
  const left = [...answers];
  return {
    cluster: {
      leadership: () => Promise.resolve({ leader: 0, epoch: 0, replicas: [0], inSync: [0] }),
      lives: new TopicLives(),
      forgetTopic: () => undefined,
    },
    fetcher: {
      fetch: ({ nodeId, rack }) => {
        asked.push(`${nodeId} ${rack}`.trim());
        const next = left.shift();
        return next === undefined ? new Promise<never>(() => undefined) : Promise.resolve(responseOf(next));
      },
    },
    rackFor: () => 'b',
    offsets: { bounds: () => Promise.resolve({ start, end }) },
    onLastingError: (error) => {
      throw error;
    },
    onDamage: () => undefined,
    logger: NO_LOGGER,
    closing: new AbortController().signal,
  };
}

async function readingOf(
  answers: readonly ScriptedResponse[],
  range: { start: number; from: number; end?: number },
): Promise<RecordBatch[]> {
  const batches: RecordBatch[] = [];
  const request = { topic, partition: 0, from: range.from, until: 20, maxBatchBytes: 600 };
  for await (const batch of readPartition(contextOf(answers, range.start, range.end), request)) batches.push(batch);
  return batches;
}

describe('reading a partition', () => {
  test('reports records lost to retention with the next batch', async () => {
    const answers = [{ errorCode: OFFSET_OUT_OF_RANGE }, { from: 17 }, { from: 17, count: 3 }];
    const batches = await readingOf(answers, { start: 17, from: 5 });
    expect(batches.map(({ records, lostFrom }) => [records[0]?.offset, lostFrom])).toEqual([
      [17, 5],
      [18, undefined],
      [19, undefined],
    ]);
  });

  test('keeps its offset when a stale leader reports it as out of range', async () => {
    const answers = [{ errorCode: OFFSET_OUT_OF_RANGE }, { from: 0, count: 20 }];
    const batches = await readingOf(answers, { start: 0, from: 19 });
    expect(batches.map(({ records, lostFrom }) => [records[0]?.offset, lostFrom])).toEqual([[19, undefined]]);
  });

  test.each([
    ['follows the leader to a replica in its rack', {}, [{ preferredReplica: 2 }], ['0 b', '2 b']],
    [
      'returns to the leader, and loses nothing, if that replica lacks the offset',
      {},
      [{ preferredReplica: 2 }, { errorCode: OFFSET_OUT_OF_RANGE }],
      ['0 b', '2 b', '0'],
    ],
    ['asks only the leader if it has to catch up with a barrier', { catchUp: true }, [], ['0']],
  ])('%s', async (_, range, answers: ScriptedResponse[], expected) => {
    const asked: string[] = [];
    const context = contextOf([...answers, { count: 2 }], 1, 100, asked);
    const batches: RecordBatch[] = [];
    for await (const batch of readPartition(context, { topic, partition: 0, from: 0, until: 2, ...range }))
      batches.push(batch);
    expect(batches.map(({ records, lostFrom }) => [records.length, lostFrom])).toEqual([[2, undefined]]);
    expect(asked).toEqual(expected);
  });

  test('tells a reader who asks for it that offsets are missing, even if no record follows them', async () => {
    const request = { topic, partition: 0, from: 0, until: 5, reportsCompaction: true };
    const context = contextOf([{ count: 2 }, { from: 5, count: 1 }], 0);
    const batches: RecordBatch[] = [];
    for await (const batch of readPartition(context, request)) batches.push(batch);
    expect(batches.map(({ records, nextOffset, isCompacted }) => [records.length, nextOffset, isCompacted])).toEqual([
      [2, 2, undefined],
      [0, 5, true],
    ]);
  });

  test('reports a persistent error if the partition really ends before the offset', async () => {
    const reading = readingOf([{ errorCode: OFFSET_OUT_OF_RANGE }], { start: 0, end: 10, from: 19 });
    await expect(reading).rejects.toThrow('from offset 19: the partition ends before that offset');
  });
});
