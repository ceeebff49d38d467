import { expect, test } from '@jest/globals';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const RULES = {
  groups: [
    {
      name: 'constants',
      rules: [
        { record: 'nothing:absent', expr: 'absent(nothing{job="api"})' },
        { record: 'nothing:sum', expr: 'sum(nothing) or vector(0)' },
      ],
    },
  ],
};
const MINUTES = 8;

test('rules that need no series are recorded for as long as the tenant is active', async () => {
  const pipeline = new Pipeline(RULES);
  await pipeline.startInstance();
  for (let minute = 0; minute < MINUTES; minute++) {
    const timestampMs = START_MS + minute * MINUTE + 1;
    pipeline.nowMs = timestampMs;
    const labels = [{ name: '__name__', value: 'something' }];
    if (minute === 0) await pipeline.write(1, [{ labels, samples: [{ timestampMs, value: 1 }] }]);
    for (let partition = 0; partition < PARTITIONS; partition++) {
      await pipeline.watermark(partition, START_MS + (minute + 1) * MINUTE);
    }
  }
  const ended = '6 __name__ nothing:sum ';
  try {
    await until(() => pipeline.recorded().has(ended), { what: 'the end of the series' });
  } finally {
    await pipeline.endAll();
  }
  const recorded = pipeline.recorded();
  // Evaluations start after the first watermark.
  for (let minute = 2; minute < 6; minute++) {
    expect(recorded.get(`${minute} __name__ nothing:absent job api `)).toEqual([1]);
    expect(recorded.get(`${minute} __name__ nothing:sum `)).toEqual([0]);
  }
  expect(recorded.get(ended)).toEqual(['stale']);
});
