import { describe, expect, test } from '@jest/globals';

import { MINUTE, PARTITIONS, Pipeline, planOf, START_MS } from '../pipeline.ts';
import { minuteOf, snapshotsIn } from './alerting-pipeline.ts';

/** The first watermark trails the first sample, so evaluations fall due for minutes in which nothing was sent yet. */
const FIRST_SAMPLE_MS = START_MS + 3 * MINUTE - 1000;

describe.each([
  ['for each tenant', undefined],
  ['for each cluster', 'g'],
])('in a group that runs %s', (_, perCluster) => {
  test.each([
    'absent(up{job="api"})',
    'absent_over_time(up[5m])',
    'vector(1) unless on () up',
    '(count(up) or vector(0)) == 0',
  ])('nothing is recorded and %s does not alert before the first sample', async (expr) => {
    const rules = [
      { alert: 'Gone', expr },
      { record: 'up:sum', expr: 'sum(up) or vector(0)' },
    ];
    const pipeline = new Pipeline({ groups: [] });
    pipeline.groups = planOf({ groups: [{ name: 'g', rules }] }, undefined, perCluster);
    await pipeline.startInstance();
    try {
      pipeline.nowMs = FIRST_SAMPLE_MS;
      const labels = Object.entries({ __name__: 'up', cluster: 'eu', job: 'api' }).map(([name, value]) => ({
        name,
        value,
      }));
      await pipeline.write(0, [{ labels, samples: [{ timestampMs: FIRST_SAMPLE_MS, value: 1 }] }], 'anonymous', 'eu');
      for (const minute of [0, 3]) {
        pipeline.nowMs = Math.max(pipeline.nowMs, START_MS + minute * MINUTE);
        for (let partition = 0; partition < PARTITIONS; partition++)
          await pipeline.watermark(partition, START_MS + minute * MINUTE);
      }
      await pipeline.untilRecorded(START_MS + 3 * MINUTE);
    } finally {
      await pipeline.endAll();
    }
    const alerting = snapshotsIn(pipeline).filter(({ rules: all }) => all.some(({ alerts }) => alerts.length > 0));
    const sums = [...pipeline.recorded()].filter(([key]) => key.includes('up:sum'));
    expect(alerting.map(({ timeMs }) => minuteOf(timeMs))).toEqual([]);
    expect(sums).toEqual([[expect.stringMatching(/^3 /u), [1]]]);
  });
});
