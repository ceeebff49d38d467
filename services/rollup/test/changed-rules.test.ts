import { describe, expect, test } from '@jest/globals';
import { until } from '@tandem/testing';

import { decodeCheckpoint } from '../src/stored.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const SUM = { record: 'job:load:sum', expr: 'sum by (job) (load)', labels: { team: 'infra' } };
const JOBS = ['api', 'db', 'batch'];

/** Writes a minute of decreasing load, with one target per job and partition. */
async function load(pipeline: Pipeline, minute: number): Promise<void> {
  const timestampMs = START_MS + minute * MINUTE + 1;
  pipeline.nowMs = timestampMs;
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const series = JOBS.map((job) => ({
      labels: [
        { name: '__name__', value: 'load' },
        { name: 'job', value: job },
      ],
      samples: [{ timestampMs, value: 100 - minute }],
    }));
    await pipeline.write(partition, series);
    await pipeline.watermark(partition, START_MS + (minute + 1) * MINUTE);
  }
}

test('a new rule reads earlier output from any partition', async () => {
  const pipeline = new Pipeline({ groups: [{ name: 'load', rules: [SUM] }] });
  const recorded = (key: string): Promise<unknown> => until(() => pipeline.recorded().has(key), { what: key });
  await pipeline.startInstance();
  try {
    for (let minute = 0; minute < 8; minute++) await load(pipeline, minute);
    for (const job of JOBS) await recorded(`8 __name__ job:load:sum job ${job} team infra `);
    await pipeline.endInstance('stopped');
    const highest = { record: 'load:max', expr: 'max(max_over_time(job:load:sum[5m]))' };
    const counted = { record: 'load:counted', expr: 'sum(count_over_time(job:load:sum[5m]))' };
    const ofJob = { record: 'job:load:max', expr: 'max_over_time(job:load:sum{team="infra"}[5m])' };
    pipeline.change({ groups: [{ name: 'load', rules: [SUM, highest, counted, ofJob] }] });
    await pipeline.startInstance();
    for (let minute = 8; minute < 10; minute++) await load(pipeline, minute);
    await recorded('10 __name__ load:max ');
  } finally {
    await pipeline.endAll();
  }
  const values = pipeline.recorded();
  // The evaluation at minute 9 sees 100 - 8. The oldest one in its window is from minute 5.
  expect(values.get('9 __name__ load:max ')).toEqual([PARTITIONS * (100 - 4)]);
  expect(values.get('9 __name__ load:counted ')).toEqual([5 * JOBS.length]);
  for (const job of JOBS) {
    expect(values.get(`9 __name__ job:load:max job ${job} team infra `)).toEqual([PARTITIONS * (100 - 4)]);
  }
  expect(values.get('10 __name__ load:max ')).toEqual([PARTITIONS * (100 - 5)]);
});

test('the first rules of a running process have full windows from the first value on', async () => {
  const pipeline = new Pipeline({ groups: [] });
  const first = (): string | undefined => [...pipeline.recorded().keys()][0];
  await pipeline.startInstance();
  try {
    for (let minute = 0; minute < 8; minute++) await load(pipeline, minute);
    const counted = { record: 'load:counted', expr: 'sum(count_over_time(load[5m]))' };
    pipeline.change({ groups: [{ name: 'load', rules: [counted] }] });
    pipeline.reload();
    let minute = 8;
    const goOn = async (): Promise<boolean> => {
      await load(pipeline, minute++);
      return first() !== undefined;
    };
    await until(goOn, { what: 'the first value' });
  } finally {
    await pipeline.endAll();
  }
  expect(pipeline.recorded().get(first() ?? '')).toEqual([5 * JOBS.length * PARTITIONS]);
});

test('only series that a changed rule relabels go stale, just before the new ones start', async () => {
  const steady = { record: 'load:sum', expr: 'sum(load)' };
  const pipeline = new Pipeline({ groups: [{ name: 'load', rules: [SUM, steady] }] });
  const first = (text: string): number =>
    Math.min(
      ...[...pipeline.recorded().keys()].filter((key) => key.includes(text)).map((key) => Number.parseFloat(key)),
    );
  await pipeline.startInstance();
  try {
    for (let minute = 0; minute < 12; minute++) {
      if (minute === 6) {
        pipeline.change({ groups: [{ name: 'load', rules: [{ ...SUM, labels: { team: 'core' } }, steady] }] });
        pipeline.reload();
      }
      await load(pipeline, minute);
      await until(() => pipeline.recorded().has(`${minute} __name__ load:sum `) || minute < 3, { what: `${minute}` });
    }
    await until(() => first('team core') < Infinity, { what: 'the new series' });
  } finally {
    await pipeline.endAll();
  }
  const ended = [...pipeline.recorded()].filter(([, values]) => values.includes('stale')).map(([key]) => key);
  const justBefore = first('team core') - 1 / MINUTE;
  expect(ended.toSorted()).toEqual(
    JOBS.toSorted().map((job) => `${justBefore} __name__ job:load:sum job ${job} team infra `),
  );
});

test('a reload that renames a group misses no evaluation of its history, and keeps its alerts where they are', async () => {
  const counted = { record: 'load:counted', expr: 'sum(count_over_time(job:load:sum[2m]))' };
  const rules = [SUM, counted, { alert: 'Loaded', expr: 'sum(load) > 0' }];
  const pipeline = new Pipeline({ groups: [{ name: 'a', rules }] });
  const listed = (): readonly string[] =>
    Array.from({ length: PARTITIONS }, (_, partition) => pipeline.storage.partition('rollups', partition).records)
      .flatMap((records) => records.slice(-1))
      .flatMap((record) => [...decodeCheckpoint(record).snapshotsMs.keys()]);
  let minute = 0;
  await pipeline.startInstance();
  try {
    for (; minute < 10 || pipeline.isChanging; minute++) {
      if (minute === 4 || minute === 5) pipeline.change({ groups: [{ name: `renamed at ${minute}`, rules }] });
      pipeline.reload();
      await load(pipeline, minute);
      const isRecorded = async (): Promise<boolean> =>
        (await pipeline.progress()).every((groups) => [...groups.values()].includes(START_MS + (minute + 1) * MINUTE));
      if (minute > 0) await until(isRecorded, { what: `minute ${minute + 1}`, intervalMs: 2 });
    }
  } finally {
    await pipeline.endAll();
  }
  const values = Array.from({ length: minute - 2 }, (_, at) =>
    pipeline.recorded().get(`${at + 3} __name__ load:counted `),
  );
  expect(values).toEqual(values.map(() => [2 * JOBS.length]));
  expect(listed()).toEqual(['rules.yml;a']);
});

test('a group that changes while its instances are replaced one by one records each evaluation once', async () => {
  const steady = { name: 'steady', rules: [{ record: 'load:sum', expr: 'sum by (job) (load)' }] };
  const counted = { record: 'load:counted', expr: 'sum(count_over_time(load[3m]))' };
  const pipeline = new Pipeline({ groups: [steady, { name: 'load', rules: [counted] }] });
  let minute = 0;
  const loadUntil = async (end: number): Promise<void> => {
    while (minute < end) await load(pipeline, minute++);
    const keys = JOBS.map((job) => `${end} __name__ load:sum job ${job} `);
    await until(() => keys.every((key) => pipeline.recorded().has(key)), { what: `minute ${end}` });
  };
  await pipeline.startInstance();
  try {
    await loadUntil(5);
    await pipeline.untilRecorded(START_MS + 5 * MINUTE);
    pipeline.change({ groups: [steady, { name: 'load', rules: [counted, SUM] }] });
    await pipeline.startInstance();
    await loadUntil(12);
    await pipeline.endInstance('stopped');
    await loadUntil(14);
    await pipeline.untilRecorded(START_MS + 14 * MINUTE);
  } finally {
    await pipeline.endAll();
  }
  const values = Array.from({ length: 11 }, (_, at) => pipeline.recorded().get(`${at + 4} __name__ load:counted `));
  expect(values).toEqual(Array(11).fill([3 * JOBS.length * PARTITIONS]));
});

describe('a group without results at a restart', () => {
  const steady = { name: 'steady', rules: [{ record: 'load:sum', expr: 'sum(load)' }] };
  const added = { name: 'added', rules: [{ record: 'load:max', expr: 'max(load)' }] };

  /** Runs until minute 4, is down until a later one, and returns the minutes of `load:max` up to minute 10. */
  async function minutesOf(before: readonly object[], after: readonly object[], upAt: number): Promise<number[]> {
    const pipeline = new Pipeline({ groups: before });
    try {
      await pipeline.startInstance();
      for (let minute = 0; minute < 4; minute++) await load(pipeline, minute);
      const isRecorded = async (): Promise<boolean> =>
        (await pipeline.progress()).every((groups) => [...groups.values()].includes(START_MS + 4 * MINUTE));
      await until(isRecorded, { what: 'minute 4' });
      await pipeline.endInstance('stopped');
      for (let minute = 4; minute < upAt; minute++) await load(pipeline, minute);
      pipeline.nowMs = START_MS + upAt * MINUTE;
      pipeline.change({ groups: after });
      await pipeline.startInstance();
      for (let minute = upAt; minute < 10; minute++) await load(pipeline, minute);
      await pipeline.untilRecorded(START_MS + 10 * MINUTE);
    } finally {
      await pipeline.endAll();
    }
    return [...pipeline.recorded()].flatMap(([key, values]) =>
      key.includes('load:max') ? values.filter((value) => value !== 'stale').map(() => Number.parseFloat(key)) : [],
    );
  }

  test('has none for the time before it was added', async () => {
    expect(await minutesOf([steady], [steady, added], 8)).toEqual([9, 10]);
  });

  test('continues where it stopped under another name', async () => {
    const renamed = { ...added, name: 'renamed', query_offset: '2m' };
    expect(await minutesOf([added], [renamed], 9)).toEqual([2, 3, 4, 5, 6, 7, 8]);
  });

  test('continues where it stopped under another name, with other rules', async () => {
    const renamed = { name: 'renamed', rules: [SUM, ...added.rules] };
    expect(await minutesOf([added], [renamed], 8)).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  test('continues the rule that it takes over from a group that stays', async () => {
    const both = { ...steady, rules: [...steady.rules, ...added.rules] };
    expect(await minutesOf([both], [steady, added], 8)).toEqual([2, 3, 4, 5, 6, 7, 8, 9, 10]);
  });

  test('does not continue an unrelated group that goes at the same time', async () => {
    expect(await minutesOf([steady], [added], 8)).toEqual([9, 10]);
  });

  test('has those of the outage if it was there before', async () => {
    const waiting = { ...added, query_offset: '4m' };
    expect(await minutesOf([steady, waiting], [steady, waiting], 9)).toEqual(
      expect.arrayContaining([1, 2, 3, 4, 5, 6]),
    );
  });
});
