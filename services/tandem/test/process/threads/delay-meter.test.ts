import { expect, test } from '@jest/globals';
import { DEDUP_METRICS } from '@tandem/dedup';
import { FORWARD_METRICS } from '@tandem/forward';
import { createMetrics } from '@tandem/runtime/telemetry';

import { DelayMeter } from '../../../src/process/threads/delay-meter.ts';

test('the delays are the mean age of what dedup has lately committed, and the worst lag of each target', async () => {
  const metrics = createMetrics({ version: '1', processMetrics: false });
  const { datedBytes, ageByteSeconds, takingOver, reread } = metrics.instruments(DEDUP_METRICS);
  const { lagSeconds } = metrics.instruments(FORWARD_METRICS);
  const commit = (bytes: number, ageSeconds: number): void => {
    datedBytes.inc(bytes);
    ageByteSeconds.inc(bytes * ageSeconds);
  };
  const meter = new DelayMeter(metrics);
  commit(5000, 1);
  takingOver.inc();
  expect(await meter.read()).toBe('rebuilding');
  takingOver.dec();
  commit(1000, 1);
  reread.inc(1001);
  expect(await meter.read()).toBe('rebuilding');
  reread.inc(1000);
  commit(900, 100);
  commit(100, 0);
  for (const [partition, lag] of [40, 2].entries()) lagSeconds.set({ target: 'vm', topic: 't', partition }, lag);
  expect(await meter.read()).toEqual(new Map(Object.entries({ dedup: 90, 'forward to vm': 40 })));
});
