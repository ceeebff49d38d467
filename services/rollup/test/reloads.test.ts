import { describe, expect, test } from '@jest/globals';
import { randomOf } from '@tandem/rules/test/prometheus/series';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, type RecordedValues, START_MS } from './pipeline.ts';

const INSTANCES = 3;
const MINUTES = 20;
/** The minute by which every instance has reloaded. */
const ALL_READ = 12;
const JOBS = ['api', 'db', 'batch'];
/** Each job has a load and a version series, and there is one overall maximum. */
const SERIES = 7;
const STEADY = [
  { record: 'job:load:sum', expr: 'sum by (job) (sum_over_time(load[5m]))' },
  { record: 'load:max', expr: 'max(max_over_time(job:load:sum[4m]))' },
];
/** The changed group records its version number for each job. */
const versionOf = (version: number, settings: object = {}): unknown => ({
  groups: [
    { name: 'steady', rules: STEADY },
    {
      name: 'changed',
      ...settings,
      rules: [
        { record: 'job:version', expr: `max by (job) (max_over_time(load[${version + 3}m])) * 0 + ${version}` },
        { record: `job:only${version}`, expr: 'count by (job) (load)' },
      ],
    },
  ],
});

async function load(pipeline: Pipeline, minute: number): Promise<void> {
  const timestampMs = START_MS + minute * MINUTE + 1;
  pipeline.nowMs = timestampMs;
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const series = JOBS.map((job) => ({
      labels: [
        { name: '__name__', value: 'load' },
        { name: 'job', value: job },
      ],
      samples: [{ timestampMs, value: (minute * 7 + partition * 3) % 11 }],
    }));
    await pipeline.write(partition, series);
    await pipeline.watermark(partition, START_MS + (minute + 1) * MINUTE);
  }
}

/** Counts a minute's series, except those specific to one version. */
function countOf(values: RecordedValues, minute: number): number {
  return [...values.keys()].filter((key) => key.startsWith(`${minute} `) && !key.includes('only')).length;
}

/** Runs three instances while `change` reloads rules. With `isInStep`, it waits for each minute to be recorded. */
async function run(
  change: (pipeline: Pipeline, minute: number) => Promise<void> | undefined,
  isInStep = true,
): Promise<RecordedValues> {
  const pipeline = new Pipeline(versionOf(1));
  const recorded = (minute: number): Promise<unknown> =>
    until(() => countOf(pipeline.recorded(), minute) === SERIES, { what: `minute ${minute}` });
  try {
    for (let instance = 0; instance < INSTANCES; instance++) await pipeline.startInstance();
    for (let minute = 0; minute < MINUTES || (pipeline.isChanging && minute < 2 * MINUTES); minute++) {
      await change(pipeline, minute);
      await load(pipeline, minute);
      if (minute > 1 && (isInStep || minute >= MINUTES - 1)) await recorded(minute + 1);
    }
  } finally {
    await pipeline.endAll();
  }
  return pipeline.recorded();
}

/** Returns the output of the unchanged group. */
const ofSteady = (values: RecordedValues): unknown =>
  Object.fromEntries([...values].filter(([key]) => Number.parseInt(key, 10) <= MINUTES && !/version|only/u.test(key)));

describe('reloaded rules', () => {
  const undisturbed = run(() => undefined);

  test.each(Array.from({ length: 12 }, (_, seed) => seed))(
    'take effect at the same evaluation in all partitions and leave other groups alone (seed %i)',
    async (seed) => {
      const random = randomOf(seed);
      const values = await run(
        async (pipeline, minute) => {
          // A third of the runs also rename the group.
          if (minute === 4) pipeline.change(versionOf(2, seed % 3 === 0 ? { name: 'renamed' } : {}));
          if (minute >= 4) pipeline.reload(() => minute === ALL_READ || random() < 0.2);
          if (random() < 0.1 && pipeline.instances > 1)
            await pipeline.endInstance(random() < 0.5 ? 'stopped' : 'killed');
        },
        seed % 2 === 0,
      );
      expect(ofSteady(values)).toEqual(ofSteady(await undisturbed));
      const last = Math.max(...[...values.keys()].map((key) => Number.parseInt(key, 10)));
      const versions = Array.from({ length: last - 2 }, (_, index) =>
        JOBS.map((job) => values.get(`${index + 3} __name__ job:version job ${job} `)),
      );
      // Each time is recorded once, and by the same version for jobs in different partitions.
      const taken = versions.findIndex(([first]) => first?.[0] === 2);
      expect(taken).toBeGreaterThan(0);
      expect(versions).toEqual(versions.map((_, index) => JOBS.map(() => [index < taken ? 1 : 2])));
      // The removed rule's series go stale at the switch.
      for (const job of JOBS) {
        const gone = versions.map((_, index) => values.get(`${index + 3} __name__ job:only1 job ${job} `)?.join());
        expect(gone).toEqual(gone.map((__, index) => (index < taken ? '3' : index === taken ? 'stale' : undefined)));
      }
    },
  );

  test.each([
    ['0s', '3m'],
    ['3m', '0s'],
  ])('miss nothing when query_offset changes from %s to %s', async (before, now) => {
    const pipeline = new Pipeline(versionOf(1, { query_offset: before }));
    const isRecorded = (minute: number): boolean => pipeline.recorded().has(`${minute} __name__ job:version job db `);
    let last = 0;
    try {
      await pipeline.startInstance();
      for (let minute = 0; minute < MINUTES || (pipeline.isChanging && minute < 2 * MINUTES); minute++) {
        if (minute === 6) pipeline.change(versionOf(2, { query_offset: now }));
        pipeline.reload();
        await load(pipeline, minute);
        last = minute - 2;
        if (minute > 4) await until(() => isRecorded(last), { what: `minute ${last}` });
      }
    } finally {
      await pipeline.endAll();
    }
    const versions = Array.from({ length: last - 2 }, (_, index) =>
      pipeline.recorded().get(`${index + 3} __name__ job:version job db `),
    );
    const taken = versions.findIndex((one) => one?.[0] === 2);
    expect(taken).toBeGreaterThan(0);
    expect(versions).toEqual(versions.map((_, index) => [index < taken ? 1 : 2]));
  });

  test('drop the series and gauges of removed groups, and releasing a partition drops its gauges', async () => {
    const pipeline = new Pipeline(versionOf(1));
    const gauges = async (): Promise<readonly string[]> =>
      (await pipeline.metrics.render()).split('\n').filter((line) => /_last_evaluation_|_lag_records\{/u.test(line));
    const has = async (text: string): Promise<boolean> => (await gauges()).some((line) => line.includes(text));
    try {
      await pipeline.startInstance();
      for (let minute = 0; minute < 4; minute++) await load(pipeline, minute);
      await until(async () => (await has('changed')) && (await has('steady')), { what: 'both groups' });
      pipeline.change({ groups: [{ name: 'steady', rules: STEADY }] });
      pipeline.reload();
      await until(async () => !(await has('changed')), { what: 'the end of one' });
      const ends = (): unknown => [...pipeline.recorded()].filter(([, [value]]) => value === 'stale').length;
      await until(() => ends() === 2 * JOBS.length, { what: 'the end of its series' });
    } finally {
      await pipeline.endAll();
    }
    expect((await gauges()).filter((line) => !line.startsWith('#'))).toEqual([]);
  });
});
