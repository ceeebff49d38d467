import { describe, expect, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { type ReadContext, readPartition } from '../../../src/kafka/read/partition-reader.ts';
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
}

function payloadOf({ errorCode = 0, from = 0, count = 0 }: ScriptedResponse): Buffer {
  const records = Array.from({ length: count }, () => ({ key: null, value: Buffer.alloc(500) }));
  const batches = count === 0 ? Buffer.alloc(0) : encodeBatch(records, ORIGIN);
  if (count > 0) batches.writeBigInt64BE(BigInt(from), BATCH.baseOffset);
  const name = Buffer.from(topic);
  const head = Buffer.alloc(16 + name.length + 46);
  // Throttle time, error and session; one topic of one partition.
  let at = head.writeInt32BE(1, 10);
  at = head.writeInt16BE(name.length, at);
  at += name.copy(head, at);
  at = head.writeInt32BE(1, at);
  at = head.writeInt16BE(errorCode, at + 4);
  at = head.writeBigInt64BE(100n, at);
  // Last stable offset, start of the log, no aborted transactions, no preferred replica.
  at = head.writeInt32BE(-1, at + 20);
  head.writeInt32BE(batches.length, at);
  return Buffer.concat([head, batches]);
}

function contextOf(answers: readonly ScriptedResponse[], start: number, end = 100): ReadContext {
  const left = [...answers];
  return {
    cluster: {
      leadership: () => Promise.resolve({ leader: 0, epoch: 0, replicas: [0], inSync: [0] }),
      forgetTopic: () => undefined,
    },
    connections: {
      isSaturated: () => false,
      use: () => {
        const next = left.shift();
        return next === undefined ? new Promise<Buffer>(() => undefined) : Promise.resolve(payloadOf(next));
      },
    },
    offsets: { bounds: () => Promise.resolve({ start, end }) },
    onLastingError: (error) => {
      throw error;
    },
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

  test('reports a persistent error if the partition really ends before the offset', async () => {
    const reading = readingOf([{ errorCode: OFFSET_OUT_OF_RANGE }], { start: 0, end: 10, from: 19 });
    await expect(reading).rejects.toThrow('from offset 19: the partition ends before that offset');
  });
});
