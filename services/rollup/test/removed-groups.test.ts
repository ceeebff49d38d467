import { afterEach, expect, test } from '@jest/globals';
import { until } from '@tandem/testing';

import { readSeries } from '../src/offline/unit-tests/notation.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const JOBS = ['api', 'db', 'batch'];
const SUM = { record: 'job:load:sum', expr: 'sum by (job) (load)' };
const STEADY = { name: 'steady', rules: [{ record: 'load:max', expr: 'max(load)' }] };
const OTHER = { name: 'other', rules: [{ record: 'load:min', expr: 'min(load)' }] };

let pipeline: Pipeline;
afterEach(() => pipeline.endAll());

/** Sends `load` before each minute, and lets half of that minute pass. */
async function runMinutes(...minutes: readonly number[]): Promise<void> {
  for (const timeMs of minutes.map((minute) => START_MS + minute * MINUTE)) {
    pipeline.nowMs = Math.max(pipeline.nowMs, timeMs + MINUTE / 2);
    const samples = [{ timestampMs: timeMs - 1000, value: 1 }];
    await pipeline.write(
      0,
      JOBS.map((job) => ({ labels: readSeries(`load{job="${job}"}`), samples })),
    );
    for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, timeMs);
    await pipeline.untilRecorded(timeMs);
  }
}

async function runWith(...rules: readonly object[]): Promise<void> {
  pipeline = new Pipeline({ groups: [STEADY, { name: 'removed', rules }] });
  await pipeline.startInstance();
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, START_MS);
  await runMinutes(1, 2);
}

function reload(...groups: readonly object[]): void {
  pipeline.change({ groups });
  pipeline.reload();
}

async function restart(...groups: readonly object[]): Promise<void> {
  await pipeline.endInstance('stopped');
  pipeline.change({ groups });
  await pipeline.startInstance();
}

/**
 * Lists for each job the samples that rollup has written of a metric, as `minute: value`. Minutes are rounded, so a
 * stale marker 1 ms before minute 3 reads `3.0: stale`.
 */
function stored(metric: string): readonly (readonly string[])[] {
  return JOBS.map((job) =>
    [...pipeline.recorded()]
      .filter(([key]) => key.includes(` ${metric} `) && key.includes(`job ${job} `))
      .sort(([a], [b]) => Number.parseFloat(a) - Number.parseFloat(b))
      .map(([key, values]) => `${Number.parseFloat(key).toFixed(1)}: ${values.join()}`),
  );
}

/** Holds back the partials, and returns once every merge partition has asked for them. Call the result to go on. */
async function withoutPartials(begin: () => Promise<void> | void): Promise<() => void> {
  const { read } = pipeline;
  const waiting = new Set<number>();
  pipeline.read = (log, request) => {
    if (request.topic !== 'partials') return read(log, request);
    waiting.add(request.partition);
    return read(log, { ...request, topic: 'samples', from: 0 });
  };
  await begin();
  await until(() => waiting.size === PARTITIONS, { what: 'the merge partitions' });
  return () => {
    pipeline.read = read;
  };
}

const REMOVED = { name: 'removed', rules: [SUM] };

test.each<[string, () => Promise<void> | void]>([
  ['by a reload', () => reload(STEADY)],
  ['by a restart', () => restart(STEADY)],
  [
    'right after a start',
    async () => {
      (await withoutPartials(() => restart(STEADY, REMOVED)))();
      reload(STEADY);
    },
  ],
  [
    'right after another reload',
    async () => {
      (await withoutPartials(() => reload(STEADY, REMOVED, OTHER)))();
      reload(STEADY);
    },
  ],
])('the series of a group that is removed %s end once, at its next evaluation', async (_, remove) => {
  await runWith(SUM);
  await remove();
  await until(() => stored(SUM.record).every(({ length }) => length === 3), { what: 'the markers' });
  await restart(STEADY);
  await runMinutes(3, 4);
  expect(stored(SUM.record)).toEqual(JOBS.map(() => ['1.0: 1', '2.0: 1', '3.0: stale']));
});

test('the alerts of a removed group end once', async () => {
  await runWith({ alert: 'Loaded', expr: 'load' });
  await restart(STEADY);
  await runMinutes(3);
  expect(stored('ALERTS')).toEqual(JOBS.map(() => ['1.0: 1', '2.0: 1', '3.0: stale']));
});

test.each([
  ['the same rules', [SUM]],
  ['a rule that reads their history', [SUM, { record: 'before', expr: 'job:load:sum offset 1m' }]],
])('the series of a group that is renamed with %s go on', async (_, rules) => {
  await runWith(SUM);
  await restart(STEADY, { name: 'renamed', rules });
  await runMinutes(3);
  expect(stored(SUM.record)).toEqual(JOBS.map(() => ['1.0: 1', '2.0: 1', '3.0: 1']));
});

test.each([
  ['moves to another group', [{ ...STEADY, rules: [...STEADY.rules, SUM] }]],
  ['loses a label in another group', [STEADY, { name: 'added', rules: [SUM] }]],
])('the series of a rule that %s end just before its next result', async (_, groups) => {
  await runWith({ ...SUM, labels: { team: 'infra' } });
  await restart(...groups);
  await runMinutes(3);
  expect(stored(SUM.record)).toEqual(JOBS.map(() => ['1.0: 1', '2.0: 1', '3.0: stale', '3.0: 1']));
});

test('the markers of a group that is far behind come before its results if it is put back', async () => {
  await runWith(SUM);
  pipeline.nowMs += 4 * MINUTE;
  reload(STEADY);
  await until(() => stored(SUM.record).every(({ length }) => length === 3), { what: 'the markers' });
  expect(stored(SUM.record)).toEqual(JOBS.map(() => ['1.0: 1', '2.0: 1', '3.0: stale']));
});
