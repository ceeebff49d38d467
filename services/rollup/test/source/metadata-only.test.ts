import { expect, test } from '@jest/globals';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, START_MS } from '../pipeline.ts';

const RULES = { groups: [{ name: 'jobs', rules: [{ record: 'up:sum', expr: 'sum(up)' }] }] };
const TIMEOUTS = { idleAfterMs: 10_000, usedIdleAfterMs: 2 * MINUTE };

/**
 * Advances time until an evaluation is recorded. One partition gets samples every minute, and `write` feeds the
 * others.
 */
async function firstValue(write: (pipeline: Pipeline, partition: number) => Promise<void>): Promise<unknown> {
  const pipeline = new Pipeline(RULES, TIMEOUTS);
  await pipeline.startInstance();
  let timeMs = START_MS;
  const passMinute = async (): Promise<unknown> => {
    timeMs += MINUTE;
    pipeline.nowMs = timeMs;
    const up = { labels: [{ name: '__name__', value: 'up' }], samples: [{ timestampMs: timeMs, value: 1 }] };
    await pipeline.write(0, [up]);
    await pipeline.watermark(0, timeMs);
    for (let partition = 1; partition < PARTITIONS; partition++) await write(pipeline, partition);
    pipeline.nowMs += MINUTE / 2;
    return [...pipeline.recorded().values()][0];
  };
  try {
    return await until(passMinute, { what: 'an evaluation' });
  } finally {
    await pipeline.endAll();
  }
}

test('empty partitions do not block evaluations', async () => {
  expect(await firstValue(() => Promise.resolve())).toEqual([1]);
});

test('partitions with only metadata, which Prometheus sends every minute, do not block evaluations', async () => {
  expect(await firstValue((pipeline, partition) => pipeline.write(partition, []))).toEqual([1]);
});
