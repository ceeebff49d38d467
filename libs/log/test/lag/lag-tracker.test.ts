import { Readable } from 'node:stream';

import { expect, test } from '@jest/globals';

import type { RecordReader } from '../../src/index.ts';
import { type Lag, LagTracker } from '../../src/lag/lag-tracker.ts';

const { signal } = new AbortController();
const claim = { topic: 't', partition: 0, position: 0, signal, commit: () => Promise.resolve() };

/** Measures the lag a minute after the consumer stopped one offset short of the end. */
function lagAfterMinute(bounds: RecordReader['bounds']): Promise<Lag> {
  let nowMs = 0;
  const tracker = new LagTracker({ bounds, read: () => Readable.from([]) }, claim, () => nowMs);
  tracker.advance({ next: 4, end: 5, timestampMs: 0 });
  nowMs = 60_000;
  return tracker.measure();
}

test('a trailing transaction marker is not a backlog', async () => {
  expect(await lagAfterMinute(() => Promise.resolve({ start: 0, end: 5 }))).toEqual({ records: 0, seconds: 0 });
});

test('the last known backlog keeps ageing while the log fails or hangs', async () => {
  expect(await lagAfterMinute(() => Promise.reject(new Error('down')))).toEqual({ records: 1, seconds: 60 });
  expect(await lagAfterMinute(() => new Promise(() => undefined))).toEqual({ records: 1, seconds: 60 });
});

test('a backlog that cannot be read ages from when it was noticed', async () => {
  let nowMs = 0;
  const read = (): Readable => new Readable({ read: () => undefined });
  const tracker = new LagTracker({ bounds: () => Promise.resolve({ start: 0, end: 5 }), read }, claim, () => nowMs);
  nowMs = 10_000;
  await tracker.measure();
  nowMs = 70_000;
  expect(await tracker.measure()).toEqual({ records: 5, seconds: 60 });
});

test('an idle partition is asked for its end every 15 s, however often it is measured', async () => {
  let nowMs = 0;
  const askedAtMs: number[] = [];
  const bounds: RecordReader['bounds'] = () => {
    askedAtMs.push(nowMs);
    return Promise.resolve({ start: 0, end: 0 });
  };
  const tracker = new LagTracker({ bounds, read: () => Readable.from([]) }, claim, () => nowMs);
  for (; nowMs < 40_000; nowMs += 1000) await tracker.measure();
  expect(askedAtMs).toEqual([5000, 20_000, 35_000]);
});
