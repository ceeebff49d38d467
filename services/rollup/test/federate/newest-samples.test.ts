import { expect, test } from '@jest/globals';
import type { LogRecord } from '@tandem/log';
import { FEDERATED_KIND, HEADER } from '@tandem/records';

import { NewestSamples } from '../../src/federate/newest-samples.ts';
import { bodyRecord } from '../body-record.ts';
import { seriesOf } from './federated.ts';

const LOOKBACK_MS = 300_000;

function recordOf(job: string, timeMs: number): LogRecord {
  const place = { topic: 'rollups', partition: 0, receivedAtMs: timeMs };
  const { key, value, headers = {} } = bodyRecord([seriesOf({ __name__: 'up', job }, [[timeMs, 1]])], place);
  return { offset: 0, timestampMs: timeMs, key, value, headers };
}

test('series that are silent for the lookback go, and make room for others', async () => {
  let nowMs = LOOKBACK_MS;
  let refused = 0;
  const samples = new NewestSamples({
    lookbackMs: LOOKBACK_MS,
    maxSeries: 2,
    maxDecodedBytes: 1 << 20,
    now: () => nowMs,
    observer: {
      refused: (samples) => (refused += samples),
      unreadable: (problem) => {
        throw new Error(problem);
      },
    },
  });
  const jobs = (): readonly (string | undefined)[] =>
    [...(samples.of('anonymous').get('up') ?? [])].map(({ labels }) => labels[0]?.value);
  samples.addRecord(recordOf('a', 1));
  samples.addRecord(recordOf('b', nowMs));
  samples.addRecord(recordOf('c', nowMs));
  await samples.evict();
  expect([jobs(), refused]).toEqual([['a', 'b'], 1]);

  nowMs += 2;
  await samples.evict();
  samples.addRecord(recordOf('c', nowMs));
  expect([jobs(), refused]).toEqual([['b', 'c'], 1]);

  nowMs += LOOKBACK_MS + 1;
  await samples.evict();
  expect([samples.size, samples.of('anonymous').size]).toEqual([0, 0]);
});

test('an eviction works in steps, and reaches every series', async () => {
  const series = Array.from({ length: 5000 }, (_, job) => seriesOf({ __name__: 'up', job: String(job) }, [[1, 1]]));
  const { key, value, headers = {} } = bodyRecord(series, { topic: 'rollups', partition: 0, receivedAtMs: 1 });
  let nowMs = 1;
  const samples = new NewestSamples({
    lookbackMs: LOOKBACK_MS,
    maxSeries: series.length,
    maxDecodedBytes: 1 << 20,
    now: () => nowMs,
    observer: { refused: () => undefined, unreadable: () => undefined },
  });
  samples.addRecord({ offset: 0, timestampMs: 1, key, value, headers });
  nowMs += LOOKBACK_MS + 1;
  const evicting = samples.evict();
  expect(samples.size).toBeGreaterThan(0);
  await evicting;
  expect(samples.size).toBe(0);
});

test('a recorded series counts instead of a sent one with its labels, while it goes on', () => {
  let nowMs = 0;
  const samples = new NewestSamples({
    lookbackMs: LOOKBACK_MS,
    maxSeries: 1,
    maxDecodedBytes: 1 << 20,
    now: () => nowMs,
    observer: { refused: () => undefined, unreadable: () => undefined },
  });
  const sent = { [HEADER.kind]: FEDERATED_KIND };
  const withheld = { ...sent, [HEADER.withheld]: '1' };
  const served = (timeMs: number, value: number | 'stale', more: LogRecord['headers'] = {}): unknown => {
    nowMs = timeMs;
    const place = { topic: 'rollups', partition: 0, receivedAtMs: timeMs };
    const record = bodyRecord([seriesOf({ __name__: 'x' }, [[timeMs, value]])], place);
    const headers = { ...record.headers, ...more };
    samples.addRecord({ offset: 0, timestampMs: timeMs, key: record.key, value: record.value, headers });
    const [series] = samples.of('anonymous').get('x') ?? [];
    return series && samples.valueOf(series)?.value;
  };
  expect(served(1000, 1, sent)).toBe(1);
  expect(served(1000, 2)).toBe(2);
  expect(served(2000, 3, sent)).toBe(2);
  expect(served(3000, 'stale', sent)).toBe(2);
  expect(served(4000, 4, withheld)).toBe(4);
  expect(served(5000, 'stale')).toBeUndefined();
  expect(served(6000, 5, sent)).toBe(5);
  expect(served(7000, 6)).toBe(6);
  expect(served(7000 + LOOKBACK_MS, 7, sent)).toBe(7);
});
