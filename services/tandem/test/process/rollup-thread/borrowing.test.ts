import { once } from 'node:events';
import { MessageChannel } from 'node:worker_threads';

import { afterEach, beforeEach, expect, test } from '@jest/globals';
import { type Claim, LogError, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { rollupSettings } from '@tandem/rollup/setup';
import { counter, createMetrics, gauge, NO_LOGGER } from '@tandem/runtime/telemetry';
import { until } from '@tandem/testing';
import { topicOptions } from '@tandem/topics/setup';

import { borrowLog, lendLog, type LogBorrower, type LogOwner } from '../../../src/process/threads/shared-log.ts';
import { BorrowedMetrics, lendTelemetry, type TelemetryOwner } from '../../../src/process/threads/shared-telemetry.ts';
import { Bridge } from '../../../src/process/threads/bridge.ts';
import { configFromText } from '../../../src/setup/config/load.ts';

const CONFIG = configFromText('{ stream: { partitions: 1 }, rollup: { rule_files: [rules.yml] } }');
const { deduped: INPUT, partials: OUTPUT } = rollupSettings(CONFIG).topics;

let channel: MessageChannel;
let main: Bridge<LogBorrower>;
let thread: Bridge<LogOwner & TelemetryOwner>;
let log: MemoryLog;

beforeEach(async () => {
  channel = new MessageChannel();
  main = new Bridge(channel.port1);
  thread = new Bridge(channel.port2);
  log = new MemoryLog(new MemoryLogStorage(() => 0));
  await log.createTopics(topicSettings(topicOptions(CONFIG)));
  lendLog(log, main, new AbortController().signal);
});
afterEach(async () => {
  await log.close();
  channel.port1.close();
});

test('a borrowed claim commits outputs with its offset, and is fenced once it has ended', async () => {
  const borrowed = borrowLog(thread);
  await log.append([{ topic: INPUT, partition: 0, key: null, value: Uint8Array.of(1) }]);
  let held: Claim | undefined;
  const onClaim = (claim: Claim): Promise<void> => {
    held = claim;
    return new Promise((resolve) => claim.signal.addEventListener('abort', () => resolve()));
  };
  const membership = await borrowed.join({ group: 'g', topics: [INPUT], onClaim });
  await until(() => held !== undefined, { what: 'a claim' });
  const buffer = Uint8Array.of(5, 6, 7);
  await held?.commit(1, [{ topic: OUTPUT, partition: 0, key: null, value: buffer.subarray(1), headers: { a: 'b' } }]);

  const read: unknown[] = [];
  for await (const { records } of borrowed.read({ topic: OUTPUT, partition: 0, from: 0, until: 1 }))
    read.push(...records.map(({ value, headers }) => [[...(value ?? [])], { ...headers }]));
  expect([read, [...buffer], await borrowed.committed('g', INPUT, 0)]).toEqual([[[[6, 7], { a: 'b' }]], [5, 6, 7], 1]);

  await membership.leave();
  const refusal = await held?.commit(1).catch((error: unknown) => error);
  expect([held?.signal.aborted, refusal instanceof LogError && refusal.reason]).toEqual([true, 'fenced']);
});

test('transient bytes leave the thread with their commit, and when their reader moves on', async () => {
  const borrowed = borrowLog(thread);
  const value = Uint8Array.of(5, 6, 7);
  const onClaim = async (claim: Claim): Promise<void> => {
    await claim.commit(0, [{ topic: OUTPUT, partition: 0, key: null, value, isTransient: true }]);
    await once(claim.signal, 'abort');
  };
  await borrowed.join({ group: 'g', topics: [INPUT], onClaim });
  const seen: unknown[] = [];
  for (const isTransient of [true, false]) {
    let kept: Uint8Array | null | undefined;
    for await (const { records } of borrowed.read({ topic: OUTPUT, partition: 0, from: 0, until: 1, isTransient })) {
      kept = records[0]?.value;
      seen.push([...(kept ?? [])]);
    }
    seen.push(kept?.length);
  }
  expect([value.length, ...seen]).toEqual([0, [5, 6, 7], 0, [5, 6, 7], 3]);
});

test('a replay has its next batch on the way while it works on one, and gets each record once', async () => {
  const values = [1, 2, 3].map((byte) => new Uint8Array(100).fill(byte));
  await log.append(values.map((value) => ({ topic: INPUT, partition: 0, key: null, value })));
  let lent = 0;
  const read = log.read.bind(log);
  log.read = async function* (request) {
    for await (const batch of read(request)) {
      lent++;
      yield batch;
    }
  };
  const request = { topic: INPUT, partition: 0, from: 0, until: 3, maxBatchBytes: 100, isTransient: true };
  const seen: unknown[] = [];
  for await (const { records } of borrowLog(thread).read(request)) {
    await until(() => lent === Math.min(3, seen.length + 2), { what: 'the next batch' });
    seen.push(records[0]?.value?.slice());
  }
  expect(seen).toEqual(values);
});

test('a borrowed read that waits for records ends with its signal', async () => {
  const ending = new AbortController();
  const batches = borrowLog(thread).read({ topic: INPUT, partition: 0, from: 0, signal: ending.signal });
  const next = batches[Symbol.asyncIterator]().next();
  await thread.call('partitions', INPUT);
  ending.abort();
  expect((await next).done).toBe(true);
});

test('changes to borrowed metrics arrive in their order, and before a later call', async () => {
  const metrics = createMetrics({ version: 'test', processMetrics: false });
  lendTelemetry(NO_LOGGER, metrics, main);
  const { total, level } = new BorrowedMetrics(thread).instruments({
    total: counter({ name: 'tandem_a_total', help: 'A.', labels: [] }),
    level: gauge({ name: 'tandem_b', help: 'B.', labels: ['state'] }),
  });
  total.inc();
  total.inc(2);
  for (const state of ['kept', 'removed', 'again']) level.set({ state }, 5);
  await thread.call('partitions', INPUT);
  level.dec({ state: 'kept' });
  for (const state of ['removed', 'again']) level.remove({ state });
  level.inc({ state: 'again' });
  await thread.call('partitions', INPUT);
  expect((await metrics.render()).match(/^tandem_(?:a_total|b\{).*/gmu)).toEqual([
    'tandem_a_total 3',
    'tandem_b{state="kept"} 4',
    'tandem_b{state="again"} 1',
  ]);
});
