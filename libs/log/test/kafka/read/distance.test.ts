import { afterEach, beforeEach, expect, jest, test } from '@jest/globals';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import { TopicLives } from '../../../src/kafka/cluster/topic-lives.ts';
import { type ReadContext, readPartition } from '../../../src/kafka/read/partition-reader.ts';
import { ConnectionLostError } from '../../../src/kafka/wire/connection.ts';
import { BATCH, encodeBatch } from '../../../src/kafka/wire/record-batch.ts';
import type { ReadRequest } from '../../../src/log.ts';

const MIB = 1_048_576;
const SLICE_BYTES = MIB / 4;
const END = 100_000;
const ORIGIN = { producerId: '7', producerEpoch: 1, baseSequence: 0, transactional: false };
/** Sixteen of these make a MiB. */
const STORED = encodeBatch([{ key: null, value: Buffer.alloc(65_400) }], ORIGIN);

let closing: AbortController;

beforeEach(() => {
  closing = new AbortController();
  jest.useFakeTimers();
});
afterEach(() => {
  closing.abort();
  jest.useRealTimers();
});

const pass = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms));
const sum = (sizes: readonly number[]): number => sizes.reduce((a, b) => a + b, 0);

interface Broker extends ReadContext {
  /** The size of each response. */
  readonly sent: number[];
}

/** A response of more than `lineBytes` times out. */
function brokerAt(roundTripMs: number, lineBytes = Infinity): Broker {
  const sent: number[] = [];
  const fetch: ReadContext['fetcher']['fetch'] = async ({ offset, maxBytes }) => {
    await pass(roundTripMs);
    if (maxBytes > lineBytes) throw new ConnectionLostError('no answer');
    const count = Math.max(1, Math.floor(maxBytes / STORED.length));
    const batches = Buffer.alloc(count * STORED.length, STORED);
    for (let i = 0; i < count; i++) batches.writeBigInt64BE(BigInt(offset + i), i * STORED.length + BATCH.baseOffset);
    sent.push(batches.length);
    return { errorCode: 0, highWatermark: END, lastStableOffset: END, aborted: [], preferredReplica: -1, batches };
  };
  const leadership = { leader: 0, epoch: 0, replicas: [0], inSync: [0] };
  const ignore = (): void => undefined;
  return {
    sent,
    cluster: { leadership: () => Promise.resolve(leadership), lives: new TopicLives(), forgetTopic: ignore },
    fetcher: { fetch },
    rackFor: () => '',
    offsets: { bounds: () => Promise.resolve({ start: 0, end: END }) },
    onLastingError: ignore,
    onDamage: ignore,
    logger: NO_LOGGER,
    closing: closing.signal,
  };
}

/** Reads a range in small slices, and expects each record once and in order. */
async function readHistory(broker: Broker, mib: number, sliceMs = 0): Promise<void> {
  const request = { topic: 't', partition: 0, from: 0, until: 16 * mib, maxBatchBytes: SLICE_BYTES };
  const slices: number[][] = [];
  const read = async (): Promise<void> => {
    for await (const { records } of readPartition(broker, request)) {
      slices.push(records.map(({ offset }) => offset));
      if (sliceMs > 0) await pass(sliceMs);
    }
  };
  await Promise.all([read(), jest.runAllTimersAsync()]);
  expect(slices.flat()).toEqual(Array.from({ length: request.until }, (_, offset) => offset));
  expect(Math.max(...slices.map(({ length }) => length))).toBe(4);
}

/** Starts readers that take one batch each and then stall, as forward does while its store is down. */
async function stall(broker: Broker, count: number, more: Partial<ReadRequest> = {}): Promise<void> {
  for (let partition = 0; partition < count; partition++)
    void readPartition(broker, { topic: 't', partition, from: 0, ...more }).next();
  await jest.runAllTimersAsync();
}

test('history comes from a distant broker in few round trips, with little beyond its end', async () => {
  const broker = brokerAt(300);
  await readHistory(broker, 30);
  expect(broker.sent.length).toBeLessThanOrEqual(7);
  expect(sum(broker.sent)).toBeLessThan(31 * MIB);
});

test('a reader of a near broker fetches no more than its batches', async () => {
  const broker = brokerAt(2);
  await readHistory(broker, 4);
  expect(Math.max(...broker.sent)).toBeLessThanOrEqual(SLICE_BYTES);
});

test('a reader that is slower than its distant broker returns to small fetches', async () => {
  const broker = brokerAt(300);
  await readHistory(broker, 4, 1000);
  expect(Math.max(...broker.sent.slice(3))).toBeLessThanOrEqual(SLICE_BYTES);
});

test('a read gets through a line that is too narrow for large fetches', async () => {
  const broker = brokerAt(300, MIB);
  await readHistory(broker, 4);
  expect(broker.sent.length).toBeLessThan(16);
});

test('stalled readers share one budget, leave others a MiB a fetch, and give it back when they are aborted', async () => {
  const stalled = brokerAt(300);
  const stop = new AbortController();
  await stall(stalled, 16, { signal: stop.signal });
  expect(sum(stalled.sent)).toBeLessThanOrEqual((16 * 2 + 24) * MIB);

  const meanwhile = brokerAt(300);
  await readHistory(meanwhile, 8);
  expect(meanwhile.sent).toHaveLength(9);

  stop.abort();
  const afterwards = brokerAt(300);
  await readHistory(afterwards, 8);
  expect(afterwards.sent).toHaveLength(4);
});
