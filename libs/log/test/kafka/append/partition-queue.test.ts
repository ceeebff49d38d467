import { describe, expect, test } from '@jest/globals';

import { type Batch, PartitionQueue } from '../../../src/kafka/append/partition-queue.ts';
import { PendingAppend } from '../../../src/kafka/append/pending-append.ts';
import { BrokerError } from '../../../src/kafka/wire/errors.ts';
import { BATCH, decodeBatches, recordBytes } from '../../../src/kafka/wire/record-batch.ts';
import { LogError } from '../../../src/log-error.ts';

const MESSAGE_TOO_LARGE = 10;
const LEADER = 1;

function queueOf(...values: string[]): { queue: PartitionQueue; appends: PendingAppend[] } {
  const queue = new PartitionQueue('t', 0);
  queue.startSequence({ producerId: '7', producerEpoch: 0 });
  const appends = values.map((value) => push(queue, value));
  return { queue, appends };
}

function push(queue: PartitionQueue, value: string, deadline = Infinity): PendingAppend {
  const record = { topic: 't', partition: 0, key: null, value: Buffer.from(value) };
  const pending = new PendingAppend([record], deadline);
  pending.settled.catch(() => undefined);
  queue.push({ record, bytes: recordBytes(record), pending, index: 0 });
  return pending;
}

const values = ({ bytes }: Batch): string[] => decodeBatches(bytes, 0, []).records.map((one) => String(one.value));
const sequence = ({ bytes }: Batch): number => bytes.readInt32BE(BATCH.baseSequence);

describe('PartitionQueue', () => {
  test('assigns offsets in batch order and advances the sequence', async () => {
    const { queue, appends } = queueOf('a', 'b');
    const batch = queue.takeBatch(LEADER);
    expect(values(batch)).toEqual(['a', 'b']);
    queue.answer(batch, { kind: 'written', baseOffset: 41 });
    expect((await Promise.all(appends.map((one) => one.settled))).flat().map((one) => one.offset)).toEqual([41, 42]);
    push(queue, 'c');
    expect(sequence(queue.takeBatch(LEADER))).toBe(2);
  });

  test('retries with identical bytes even after further appends', () => {
    const { queue } = queueOf('a');
    const first = queue.takeBatch(LEADER);
    push(queue, 'b');
    queue.answer(first, { kind: 'failed', error: new Error('lost') });
    const waitMs = queue.retryLater(1000, new Error('lost'));
    expect(queue.sendable(1000, LEADER)).toBe(false);
    expect(queue.sendable(1000 + waitMs, LEADER)).toBe(true);
    expect(queue.takeBatch(LEADER)).toBe(first);
  });

  test('requires a new producer after a rejected batch', async () => {
    const { queue, appends } = queueOf('a');
    queue.takeBatch(LEADER);
    queue.rejectBatch(new LogError('unavailable', 'gone'));
    await expect(appends[0]?.settled).rejects.toThrow('gone');
    expect(queue.needsProducer).toBe(true);
  });

  test('splits an oversized batch, in order, down to a single record', () => {
    const { queue } = queueOf('a', 'b', 'c', 'd');
    const tooLarge = new BrokerError(MESSAGE_TOO_LARGE);
    queue.takeBatch(LEADER);
    expect(queue.split(tooLarge)).toBe(true);
    const half = queue.takeBatch(LEADER);
    expect(values(half).length).toBeLessThan(4);
    expect(sequence(half)).toBe(0);
    let last = half;
    while (queue.split(tooLarge)) last = queue.takeBatch(LEADER);
    expect(values(last)).toEqual(['a']);
  });

  test('keeps batches below the broker limit', () => {
    const { queue } = queueOf(...Array.from({ length: 5 }, () => 'x'.repeat(400_000)));
    const batch = queue.takeBatch(LEADER);
    expect(values(batch)).toHaveLength(2);
    queue.answer(batch, { kind: 'written', baseOffset: 0 });
    expect(queue.nextBytes).toBeLessThanOrEqual(900_000);
  });

  test('rejects only the unsent records that have timed out', async () => {
    const { queue } = queueOf();
    const late = push(queue, 'late', 10);
    push(queue, 'fresh', 100);
    queue.expireWaiting(50, new LogError('unavailable', 'too late'));
    await expect(late.settled).rejects.toThrow('too late');
    expect(values(queue.takeBatch(LEADER))).toEqual(['fresh']);
  });

  test('does not expire a batch in flight', () => {
    const { queue } = queueOf();
    push(queue, 'a', 10);
    const batch = queue.takeBatch(LEADER);
    expect(queue.expireBatch(50, new LogError('unavailable', 'too late'))).toBe(false);
    queue.answer(batch, { kind: 'failed', error: new Error('lost') });
    expect(queue.expireBatch(50, new LogError('unavailable', 'too late'))).toBe(true);
    expect(queue.isEmpty).toBe(true);
  });
});

describe('several batches of a partition', () => {
  const OUT_OF_ORDER = { kind: 'failed', error: new BrokerError(45) } as const;
  const LOST = { kind: 'failed', error: new Error('lost') } as const;

  /** Returns a queue whose leader has acknowledged a batch, with one batch in flight for each value. */
  function inFlight(...texts: string[]): { queue: PartitionQueue; batches: Batch[]; appends: PendingAppend[] } {
    const { queue } = queueOf('first');
    queue.answer(queue.takeBatch(LEADER), { kind: 'written', baseOffset: 0 });
    const batches: Batch[] = [];
    const appends = texts.map((text) => {
      const pending = push(queue, text, 10);
      expect(queue.sendable(0, LEADER)).toBe(true);
      batches.push(queue.takeBatch(LEADER));
      return pending;
    });
    return { queue, batches, appends };
  }

  test('wait for the first answer of a new producer, because until then the broker takes any sequence number', () => {
    const { queue } = queueOf('a');
    queue.takeBatch(LEADER);
    push(queue, 'b');
    expect(queue.sendable(0, LEADER)).toBe(false);
  });

  test('are at most five, and all go to one broker', () => {
    const four = inFlight('a', 'b', 'c', 'd').queue;
    push(four, 'e');
    expect([four.sendable(0, LEADER), four.sendable(0, LEADER + 1)]).toEqual([true, false]);
    four.takeBatch(LEADER);
    push(four, 'f');
    expect(four.sendable(0, LEADER)).toBe(false);
  });

  test('are sent again in order and unchanged, once all are answered', () => {
    const { queue, batches } = inFlight('a', 'b');
    push(queue, 'c');
    const failures = batches.map((batch, index) => {
      expect(queue.sendable(0, LEADER)).toBe(index === 0);
      return queue.answer(batch, index === 0 ? LOST : OUT_OF_ORDER);
    });
    expect(failures).toEqual([undefined, LOST]);
    const again = [queue.takeBatch(LEADER), queue.takeBatch(LEADER), queue.takeBatch(LEADER)];
    expect(again.map((batch) => [sequence(batch), ...values(batch)].join())).toEqual(['1,a', '2,b', '3,c']);
  });

  test('move to the next producer only if the broker has refused them', async () => {
    const { queue, batches, appends } = inFlight('a', 'b', 'c');
    for (const [index, batch] of batches.entries()) queue.answer(batch, index === 1 ? OUT_OF_ORDER : LOST);
    queue.rejectBatch(new LogError('too-large', 'too large'));
    await expect(appends[0]?.settled).rejects.toMatchObject({ reason: 'too-large' });
    await expect(appends[2]?.settled).rejects.toMatchObject({ reason: 'unavailable' });
    queue.startSequence({ producerId: '8', producerEpoch: 0 });
    expect(values(queue.takeBatch(LEADER))).toEqual(['b']);
  });

  test('time out although a quota keeps them in the socket', async () => {
    const { queue, appends } = inFlight('a', 'b');
    expect(queue.expireBatch(1000, new LogError('unavailable', 'too late'))).toBe(true);
    for (const { settled } of appends) await expect(settled).rejects.toThrow('too late');
  });
});
