import { describe, expect, test } from '@jest/globals';
import { encodeWatermark, withoutWatermark } from '@tandem/records';
import { until } from '@tandem/testing';

import { MINUTE, Pipeline, START_MS } from '../pipeline.ts';

const RULES = { groups: [{ name: 'load', rules: [{ record: 'load:sum', expr: 'sum(load)' }] }] };
/** An unused partition times out sooner than one that has gone idle. */
const TIMEOUTS = { idleAfterMs: 10_000, usedIdleAfterMs: 3 * MINUTE, watermarkDelayMs: 0 };

async function load(pipeline: Pipeline, partition: number, minute: number): Promise<void> {
  const timestampMs = START_MS + minute * MINUTE + 1;
  pipeline.nowMs = timestampMs;
  const labels = [{ name: '__name__', value: 'load' }];
  await pipeline.write(partition, [{ labels, samples: [{ timestampMs, value: 1 + partition }] }]);
  await pipeline.watermark(partition, START_MS + (minute + 1) * MINUTE);
}

describe('an idle partition', () => {
  test('is not waited for if it was never used, and otherwise for as long as dedup waits', async () => {
    const pipeline = new Pipeline(RULES, TIMEOUTS);
    const isRecorded = (minute: number): boolean => pipeline.recorded().has(`${minute} __name__ load:sum `);
    let minute = 0;
    try {
      await pipeline.startInstance();
      // Only the wall clock advances the third partition.
      const goOn = async (): Promise<boolean> => {
        for (const partition of [0, 1]) await load(pipeline, partition, minute);
        minute++;
        pipeline.nowMs = START_MS + minute * MINUTE;
        return pipeline.recorded().size > 0;
      };
      await until(goOn, { what: 'an evaluation' });
      await load(pipeline, 0, minute);
      await until(() => isRecorded(minute), { what: 'the last evaluation' });
      pipeline.nowMs = START_MS + (minute + 2) * MINUTE;
      await load(pipeline, 0, minute + 1);
      const { idleChecks } = pipeline;
      await until(() => pipeline.idleChecks > idleChecks + 3, { what: 'a look at silent partitions' });
      expect(isRecorded(minute + 1)).toBe(false);
      // A clock that jumps shows an outage of Tandem, which is no silence.
      pipeline.nowMs = START_MS + (minute + 5) * MINUTE;
      const { idleChecks: beforeJump } = pipeline;
      await until(() => pipeline.idleChecks > beforeJump + 9, { what: 'a look after the jump' });
      expect(isRecorded(minute + 1)).toBe(false);
      const passTime = (): boolean => {
        pipeline.nowMs += 10_000;
        return isRecorded(minute + 1);
      };
      await until(passTime, { what: 'the evaluation after the silence', intervalMs: 5 });
    } finally {
      await pipeline.endAll();
    }
    expect(pipeline.recorded().get(`${minute} __name__ load:sum `)).toEqual([3]);
  });

  test('is not waited for if it has inherited only watermarks from an earlier layout', async () => {
    const pipeline = new Pipeline(RULES, { ...TIMEOUTS, usedIdleAfterMs: Infinity });
    const headers = withoutWatermark(encodeWatermark(START_MS));
    pipeline.storage.append([{ topic: 'deduped', partition: 2, key: null, value: null, headers }]);
    let minute = 0;
    const goOn = async (): Promise<boolean> => {
      for (const partition of [0, 1]) await load(pipeline, partition, minute);
      minute++;
      return pipeline.recorded().size > 0;
    };
    try {
      await pipeline.startInstance();
      await until(goOn, { what: 'an evaluation' });
    } finally {
      await pipeline.endAll();
    }
    expect([...pipeline.recorded().values()][0]).toEqual([3]);
  });
});
