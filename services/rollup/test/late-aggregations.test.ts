import { expect, test } from '@jest/globals';

import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const labels = [{ name: '__name__', value: 'requests' }];

/**
 * A counter gains 10 in each minute. Its sender stalls for minutes 3 to 6, and delivers them in two parts with an
 * evaluation between. Returns the output after ten minutes.
 */
async function afterStall(output: string, options: string): Promise<unknown> {
  const entry = `- { interval: 1m, outputs: [${output}], ignore_first_sample_interval: 0s, ${options} }`;
  const pipeline = new Pipeline({ groups: [] }, {}, entry);
  const deliveries = [[], [1], [2], [], [], [], [3, 4], [5, 6, 7], [8], [9], [10]];
  try {
    await pipeline.startInstance();
    for (const [minute, scrapes] of deliveries.entries()) {
      pipeline.nowMs = START_MS + minute * MINUTE;
      const samples = scrapes.map((at) => ({ timestampMs: START_MS + at * MINUTE - 1, value: 10 * at }));
      if (samples.length > 0) await pipeline.write(0, [{ labels, samples }]);
      for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
    }
    await pipeline.untilRecorded(pipeline.nowMs);
  } finally {
    await pipeline.endAll();
  }
  const last = [...pipeline.recorded()].filter(([key]) => key.startsWith('10 '));
  return last.reduce((total, [, [value]]) => total + Number(value), 0);
}

test.each([
  ['total', 'staleness_interval: 10m', 100],
  ['total', 'staleness_interval: 2m', 100],
  ['total_prometheus', 'staleness_interval: 10m', 90],
  ['sum_samples_total', 'staleness_interval: 10m', 550],
  ['histogram_bucket', 'staleness_interval: 10m', 10],
  ['total', 'staleness_interval: 10m, ignore_old_samples: true', 60],
  ['increase', 'staleness_interval: 10m', 10],
])('after a stalled sender, %s with %s is %d', async (output, options, expected) => {
  expect(await afterStall(output, options)).toBe(expected);
});
