import { describe, expect, test } from '@jest/globals';
import { randomOf } from '@tandem/rules/test/prometheus/series';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, type RecordedValues, START_MS } from './pipeline.ts';

const RULES = {
  groups: [
    {
      name: 'jobs',
      rules: [
        { record: 'job:requests:rate5m', expr: 'sum by (job) (rate(requests_total[5m]))' },
        { record: 'job:requests:share', expr: 'job:requests:rate5m / on () group_left () sum(job:requests:rate5m)' },
        { record: 'job:requests:max', expr: 'max_over_time(job:requests:rate5m[4m])' },
        {
          record: 'requests:kept',
          expr: 'sum(count_over_time(job:requests:max[3m])) + count(job:requests:rate5m offset 2m)',
        },
        { record: 'instance:temperature:max', expr: 'max_over_time(temperature[3m])', labels: { unit: 'celsius' } },
      ],
    },
    { name: 'slow', interval: '2m', rules: [{ record: 'temperature:avg', expr: 'avg(temperature)' }] },
  ],
};
/** These include cumulative outputs, which resume from their last recorded value. */
const AGGREGATIONS = `
- {match: requests_total, interval: 1m, by: [job], outputs: [total, increase]}
- {match: temperature, interval: 2m, without: [instance], staleness_interval: 4m, outputs: [histogram_bucket]}`;
const MINUTES = 14;
/** The rules record 17 series. The aggregations add totals and increases for two jobs, and 24 buckets. */
const LAST_SERIES = 17 + 4 + 24;

/** Writes a minute of 15 s scrapes to each partition. One target stops early and another starts late. */
async function scrape(pipeline: Pipeline, minute: number): Promise<void> {
  for (let partition = 0; partition < PARTITIONS; partition++) {
    for (let quarter = 0; quarter < 4; quarter++) {
      const timestampMs = START_MS + minute * MINUTE + quarter * 15_000 + partition * 1000 + 500;
      pipeline.nowMs = Math.max(pipeline.nowMs, timestampMs);
      const targets = [0, 1, ...(minute < 8 ? [2] : []), ...(minute >= 9 ? [3] : [])];
      const series = targets.flatMap((target) => {
        const labels = [
          { name: 'job', value: ['api', 'db'][target % 2] ?? '' },
          { name: 'instance', value: `${partition}-${target}` },
        ];
        const at = minute * 4 + quarter;
        return [
          {
            labels: [{ name: '__name__', value: 'requests_total' }, ...labels],
            samples: [{ timestampMs, value: at * (target + 1) * 3 }],
          },
          {
            labels: [{ name: '__name__', value: 'temperature' }, ...labels],
            samples: [{ timestampMs, value: (at * 7) % 13 }],
          },
        ];
      });
      await pipeline.write(partition, series);
    }
    await pipeline.watermark(partition, START_MS + (minute + 1) * MINUTE);
  }
}

async function untilRecorded(pipeline: Pipeline, minute: number): Promise<void> {
  await until(() => [...pipeline.recorded().keys()].some((key) => key.startsWith(`${minute} `)), {
    what: `the evaluation of minute ${minute}`,
  });
}

const isLast = (key: string): boolean => key.startsWith(`${MINUTES} `);

/** Returns the recorded values of a run in which `change` starts and stops instances. */
async function run(
  change: (pipeline: Pipeline, minute: number) => Promise<void>,
  isComplete = (keys: readonly string[]) => keys.filter(isLast).length === LAST_SERIES,
): Promise<RecordedValues> {
  const pipeline = new Pipeline(RULES, {}, AGGREGATIONS);
  try {
    for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, START_MS);
    await pipeline.startInstance();
    for (let minute = 0; minute < MINUTES; minute++) {
      await change(pipeline, minute);
      await scrape(pipeline, minute);
      // Some changes happen with a backlog, and others after everything is recorded.
      if (minute % 3 === 2 && pipeline.stalled.size === 0) await untilRecorded(pipeline, minute + 1);
    }
    await until(() => isComplete([...pipeline.recorded().keys()]), { what: 'the last evaluation' });
  } finally {
    await pipeline.endAll();
  }
  return pipeline.recorded();
}

describe('every evaluation is recorded once across restarts, with the value of an undisturbed run', () => {
  const undisturbed = run(() => Promise.resolve());

  test('an undisturbed run records every minute and marks vanished series stale', async () => {
    const values = await undisturbed;
    expect(values.get('10 __name__ job:requests:rate5m job api ')).toHaveLength(1);
    expect(values.get('10 __name__ temperature:avg ')).toHaveLength(1);
    expect(values.has('9 __name__ temperature:avg ')).toBe(false);
    const rates = [8, 9, 10, 11].map((minute) => values.get(`${minute} __name__ job:requests:rate5m job api `)?.[0]);
    expect(values.get('11 __name__ job:requests:max job api ')).toEqual([Math.max(...rates.map(Number))]);
    const ends = [...values].filter(([, [value]]) => value === 'stale').map(([key]) => key);
    expect(ends.filter((key) => key.includes('0-2'))).toEqual([
      '11 __name__ instance:temperature:max instance 0-2 job api unit celsius ',
    ]);
  });

  test.each(Array.from({ length: 12 }, (_, seed) => seed))(
    'instances are started, stopped and killed (seed %i)',
    async (seed) => {
      const random = randomOf(seed);
      let instances = 1;
      const values = await run(async (pipeline) => {
        if (random() < 0.4 && instances < 3) {
          await pipeline.startInstance();
          instances++;
        }
        if (random() < 0.4) {
          if (instances === 1) await pipeline.startInstance();
          else instances--;
          await pipeline.endInstance(random() < 0.5 ? 'stopped' : 'killed');
        }
      });
      expect([...values].filter(([, all]) => all.length !== 1)).toEqual([]);
      expect(Object.fromEntries(values)).toEqual(Object.fromEntries(await undisturbed));
    },
  );

  test('a restarted instance rebuilds its history even if other merge partitions lag', async () => {
    const kept = '__name__ requests:kept ';
    const isRecorded = (minute: number, keys: Iterable<string>): boolean => [...keys].includes(`${minute} ${kept}`);
    const values = await run(
      async (pipeline, minute) => {
        if (minute !== 0 && minute !== 10) return;
        if (minute === 10) {
          await until(() => isRecorded(9, pipeline.recorded().keys()), { what: 'the evaluations before' });
        }
        await pipeline.endInstance('killed');
        for (const place of [1, 2]) pipeline.stalled.add(place);
        await pipeline.startInstance();
      },
      (keys) => isRecorded(MINUTES, keys),
    );
    const ofKept = (all: RecordedValues): unknown =>
      Array.from({ length: MINUTES - 2 }, (_, index) => all.get(`${index + 3} ${kept}`));
    expect(ofKept(values)).toEqual(ofKept(await undisturbed));
  });
});
