import { afterEach, expect, test } from '@jest/globals';
import { readSeries } from '@tandem/promql/notation';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const JOBS = ['api', 'db', 'batch'];
const SUM = { record: 'job:load:sum', expr: 'sum by (job) (load)' };
const STEADY = { name: 'steady', rules: [{ record: 'load:max', expr: 'max(load)' }] };
const OTHER = { name: 'other', rules: [{ record: 'load:min', expr: 'min(load)' }] };

let pipeline: Pipeline;
afterEach(() => pipeline.endAll());

/** Sends `load` before a minute, and lets half of that minute pass. */
async function send(minute: number): Promise<void> {
  const timeMs = START_MS + minute * MINUTE;
  pipeline.nowMs = Math.max(pipeline.nowMs, timeMs + MINUTE / 2);
  const samples = [{ timestampMs: timeMs - 1000, value: 1 }];
  await pipeline.write(
    0,
    JOBS.map((job) => ({ labels: readSeries(`load{job="${job}"}`), samples })),
  );
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, timeMs);
}

async function runMinutes(...minutes: readonly number[]): Promise<void> {
  for (const minute of minutes) {
    await send(minute);
    await pipeline.untilRecorded(START_MS + minute * MINUTE);
  }
}

async function startWith(...rules: readonly object[]): Promise<void> {
  pipeline = new Pipeline({ groups: [STEADY, { name: 'removed', rules }] });
  await pipeline.startInstance();
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, START_MS);
}

async function runWith(...rules: readonly object[]): Promise<void> {
  await startWith(...rules);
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

/** Lists the stale markers of `SUM` that no result follows within a millisecond. */
function hidden(): readonly string[] {
  return stored(SUM.record).flatMap((samples) =>
    samples.filter((sample) => sample.endsWith('stale') && !samples.includes(sample.replace('stale', '1'))),
  );
}

test('the series of a rule that moves are not hidden if its group has run only once', async () => {
  await startWith(SUM);
  await runMinutes(1);
  await restart({ ...STEADY, rules: [...STEADY.rules, SUM] });
  await until(() => stored(SUM.record).every(({ length }) => length === 2), { what: 'the markers' });
  await runMinutes(2);
  expect(hidden()).toEqual([]);
});

test.each<[string, (...groups: readonly object[]) => Promise<void> | void]>([
  ['restart', restart],
  ['reload', reload],
])('the series of a rule that moves to a slower group are not hidden at a %s', async (_, change) => {
  const slow = { ...OTHER, interval: '3m' };
  await startWith(SUM);
  await restart(STEADY, REMOVED, slow);
  for (let minute = 1; minute <= 12; minute++) {
    if (minute === 5) {
      await change(STEADY, { ...slow, rules: [...slow.rules, SUM] });
      const checks = pipeline.idleChecks;
      await until(() => pipeline.idleChecks > checks + 10 * PARTITIONS, { what: 'the sources', intervalMs: 5 });
    }
    await send(minute);
    const isRecorded = async (): Promise<boolean> =>
      (await pipeline.progress()).every((groups) => Math.max(...groups.values()) === START_MS + minute * MINUTE);
    await until(isRecorded, { what: `minute ${minute}`, intervalMs: 2 });
  }
  expect(hidden()).toEqual([]);
});

test('the markers of a group that is far behind come before its results if it is put back', async () => {
  await runWith(SUM);
  pipeline.nowMs += 4 * MINUTE;
  reload(STEADY);
  await until(() => stored(SUM.record).every(({ length }) => length === 3), { what: 'the markers' });
  expect(stored(SUM.record)).toEqual(JOBS.map(() => ['1.0: 1', '2.0: 1', '3.0: stale']));
});
