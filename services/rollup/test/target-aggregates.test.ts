import { afterEach, expect, test } from '@jest/globals';
import type { AggregateEntry } from '@tandem/aggregates/entries';
import { planAggregates } from '@tandem/aggregates/targets';
import { emptyLike, fromMessage, toMessage } from '@tandem/prometheus/histogram';
import { type AggregatePeriod, isAggregates, readHeader } from '@tandem/records';
import type { SampleReader, SeriesInput } from '@tandem/remote-write';
import { toLabels } from '@tandem/rules/test/prometheus/recording';
import { Random, testRuns, testSeed, until, untilPasses } from '@tandem/testing';

import { readBody } from '../src/records/read-body.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const WITHOUT_POD: AggregateEntry = { match: ['{job="web"}'], without: ['pod'], gauges: 'sum' };

let pipeline: Pipeline;
afterEach(() => pipeline.endAll());

function configure(entries: readonly AggregateEntry[], intervalMs = MINUTE): void {
  const clusters = { general: 'cluster', ofTenants: [] };
  const planned = planAggregates({ target: 'store', entries, intervalMs, clusters });
  pipeline.groups = entries.length === 0 ? [] : [planned];
}

function periods(): readonly AggregatePeriod[] {
  return readHeader(pipeline.storage.partition('rollups', 0).records.at(-1)?.headers, 'aggregated') ?? [];
}

/** The first period begins at minute 0. */
async function start(entries: readonly AggregateEntry[]): Promise<void> {
  pipeline = new Pipeline({ groups: [] });
  pipeline.nowMs = START_MS - 2 * MINUTE;
  configure(entries);
  await pipeline.startInstance();
  for (const minute of [-2, -1]) await pass(minute);
  await until(() => periods().length > 0, { what: 'the announcement' });
  await pass(0);
}

async function pass(minute: number): Promise<void> {
  pipeline.nowMs = START_MS + minute * MINUTE;
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
}

async function complete(minute: number): Promise<void> {
  await pass(minute);
  await pipeline.untilRecorded(pipeline.nowMs);
}

function sample(name: string, labels: Record<string, string>, minute: number, value: number | 'stale'): SeriesInput {
  const point = { timestampMs: START_MS + minute * MINUTE, value: Number(value), stale: value === 'stale' };
  return { labels: toLabels({ __name__: name, job: 'web', ...labels }), samples: [point] };
}

/** Returns the values of a metric's only aggregate, by minute. */
function valuesOf(name: string): Record<string, unknown> {
  const all = [...pipeline.recorded(isAggregates)].filter(([key]) => key.includes(` ${name} `));
  return Object.fromEntries(
    all.map(([key, values]) => [key.split(' ')[0] ?? '', values.length === 1 ? values[0] : values]),
  );
}

/** The time just after a minute, as {@link valuesOf} gives it. */
function after(minute: number): number {
  return (minute * MINUTE + 1) / MINUTE;
}

const SEEDS = Array.from({ length: testRuns(4) }, (_, run) => testSeed() + run);

test.each(SEEDS)(
  'a total grows by what its counters grow, through restarts, churn and kills (seed %d)',
  async (seed) => {
    const random = new Random(seed);
    await start([WITHOUT_POD]);
    const pods = new Map<number, number | undefined>([0, 1, 2, 3].map((pod) => [pod, undefined]));
    const expected: Record<string, number> = { [after(0)]: 0 };
    let total = 0;
    let nextPod = pods.size;
    for (let minute = 1; minute <= 12; minute++) {
      for (const at of [minute - 0.75, minute - 0.25]) {
        for (const [pod, last] of [...pods]) {
          const fate = random.next();
          const growth = 1 + Math.floor(random.next() * 9);
          const hasRestarted = last !== undefined && last > 10 && fate < 0.1;
          const value = last === undefined ? 5000 : hasRestarted ? growth : last + growth;
          const ends = last !== undefined && fate > 0.92;
          await pipeline.write(pod % PARTITIONS, [
            sample('hits_total', { pod: `p${pod}` }, at, ends ? 'stale' : value),
          ]);
          if (ends) pods.delete(pod);
          pods.set(ends ? nextPod++ : pod, ends ? undefined : value);
          if (last !== undefined && !ends) total += growth;
        }
      }
      expected[minute] = total;
      if (random.next() < 0.3) {
        await pipeline.endInstance('killed');
        await pipeline.startInstance();
      }
      await complete(minute);
    }
    expect(valuesOf('hits_total')).toEqual(expected);
    expect(pipeline.recorded().size).toBe(0);
  },
);

test('after lost samples a total begins anew, since the store may have a higher one than the log', async () => {
  await start([WITHOUT_POD]);
  const scrapeIn = async (minutes: readonly number[]): Promise<void> => {
    for (const minute of minutes) {
      await pipeline.write(0, [sample('hits_total', { pod: 'a' }, minute - 0.5, 10 * minute)]);
      await complete(minute);
    }
  };
  await scrapeIn([1, 2]);
  pipeline.nowMs = START_MS + 6 * MINUTE;
  await pipeline.lose(0, START_MS + 2 * MINUTE);
  await scrapeIn([7, 8, 9]);
  expect(valuesOf('hits_total')).toEqual({ [after(0)]: 0, 1: 0, 2: 10, [after(7)]: 0, 8: 10, 9: 20 });
});

test('a sample that misses its evaluation counts in the next one', async () => {
  await start([WITHOUT_POD]);
  const write = (minute: number, value: number): Promise<void> =>
    pipeline.write(0, [sample('hits_total', { pod: 'a' }, minute, value)]);
  await write(0.2, 10);
  await write(0.5, 11);
  await complete(1);
  await write(0.8, 15);
  await write(1.5, 16);
  await complete(2);
  expect(valuesOf('hits_total')).toEqual({ [after(0)]: 0, 1: 1, 2: 6 });
});

test('the first samples of a series count, however many evaluations they have missed', async () => {
  await start([WITHOUT_POD]);
  const write = (pod: string, minute: number, value: number): Promise<void> =>
    pipeline.write(0, [sample('hits_total', { pod }, minute, value)]);
  await write('a', 0.5, 10);
  for (const minute of [1, 2]) await complete(minute);
  await write('b', 0.5, 20);
  await write('b', 1.5, 23);
  await write('b', 2.5, 24);
  await complete(3);
  expect(valuesOf('hits_total')).toEqual({ [after(0)]: 0, 1: 0, 2: 0, 3: 4 });
});

const WITH_OTHER = [WITHOUT_POD, { ...WITHOUT_POD, match: ['other'] }];
const ONLY_OTHER = [{ ...WITHOUT_POD, match: ['other'] }];
const CHANGES = [
  ['keeps an entry', [WITHOUT_POD], WITH_OTHER],
  ['adds an entry', ONLY_OTHER, WITH_OTHER],
  ['removes an entry', WITH_OTHER, ONLY_OTHER],
  ['removes all entries', [WITHOUT_POD], []],
] as const;

/** Waits for whichever version records a minute. */
async function completeAny(minute: number): Promise<void> {
  await pass(minute);
  const hasPassed = async (): Promise<boolean> =>
    pipeline.reports[0]?.length === 0 ||
    (await pipeline.progress()).every((groups) => [...groups.values()].includes(pipeline.nowMs));
  await until(hasPassed, { what: `minute ${minute}` });
}

async function change(how: string, entries: readonly AggregateEntry[], intervalMs?: number): Promise<void> {
  configure(entries, intervalMs);
  if (how === 'reload') pipeline.reload();
  else await pipeline.endInstance('killed').then(() => pipeline.startInstance());
  await untilSourcesHaveLooked();
}

/** Sources look for other rules at each tick of their own. */
async function untilSourcesHaveLooked(): Promise<void> {
  const checks = pipeline.idleChecks;
  await until(() => pipeline.idleChecks > checks + 10 * PARTITIONS, { what: 'the sources' });
}

/** Adds up an aggregate's growth as `increase` does, which takes a lower value for a counter reset. */
function increaseOf(name: string): number {
  const values = Object.entries(valuesOf(name))
    .sort(([a], [b]) => Number(a) - Number(b))
    .flatMap(([, value]) => (value === 'stale' ? [] : Number(value)));
  return values.reduce((sum, value, at) => {
    const before = values[at - 1] ?? value;
    return sum + (value < before ? value : value - before);
  }, 0);
}

/** Sends a counter's sample half a minute before a minute, and returns the growth that forward leaves out. */
async function sendBefore(minute: number): Promise<number> {
  // Forward has only what is in the log when a sample comes.
  const timeMs = START_MS + (minute - 0.5) * MINUTE;
  const period = periods().findLast(({ fromMs, isOpen, lastMs }) => fromMs < timeMs && (isOpen || timeMs <= lastMs));
  await pipeline.write(0, [sample('hits_total', { pod: 'a' }, minute - 0.5, 1000 + 100 * minute)]);
  return period?.entries.some(({ match }) => match[0] !== 'other') ? 100 : 0;
}

const WAYS_OF_CHANGES = ['reload', 'restart'].flatMap((how) => CHANGES.map((each) => [how, ...each] as const));

test.each(WAYS_OF_CHANGES)(
  'when a %s %s, the aggregates have the growth of just those samples that the log says to leave out',
  async (how, _, before, entries) => {
    await start(before);
    await sendBefore(0);
    let leftOut = 0;
    for (let minute = 1; minute <= 9; minute++) {
      leftOut += await sendBefore(minute);
      await completeAny(minute);
      if (minute === 2) await change(how, entries);
    }
    await untilPasses(
      'the old version to end',
      () => expect(periods().map(({ isOpen }) => isOpen)).toEqual([false, entries.length > 0]),
      5,
    );
    expect(pipeline.reports[0]).toHaveLength(Math.min(1, entries.length));
    expect(leftOut).toBeGreaterThan(0);
    expect(increaseOf('hits_total')).toBe(leftOut);
  },
);

test.each(WAYS_OF_CHANGES)(
  'when a %s %s and another takes that back in the first interval, each sample still counts once',
  async (how, _, before, entries) => {
    await start(before);
    await sendBefore(0);
    await change(how, entries);
    let leftOut = 0;
    let isBack = false;
    for (let minute = 1; minute <= 12; minute++) {
      leftOut += await sendBefore(minute);
      if (!isBack && periods()[1]?.fromMs === pipeline.nowMs) {
        await change(how, before);
        isBack = true;
      }
      await completeAny(minute);
      await untilSourcesHaveLooked();
    }
    expect([isBack, increaseOf('hits_total')]).toEqual([true, leftOut]);
    expect(periods().flatMap((period) => (period.isOpen ? period.entries : []))).toEqual(before);
  },
);

test('a change that only one instance has seen does not keep it from going back', async () => {
  await start([WITHOUT_POD]);
  await pipeline.startInstance();
  for (const entries of [WITH_OTHER, [WITHOUT_POD]]) {
    configure(entries);
    let instance = 0;
    pipeline.reload(() => instance++ === 0);
  }
  await complete(1);
  await until(() => !pipeline.isChanging, { what: 'the old entries' });
  expect(periods().map(({ entries }) => entries)).toEqual([[WITHOUT_POD]]);
});

test('a period that is announced just after one instance has gone back stops no aggregates', async () => {
  await start([WITHOUT_POD]);
  await pipeline.startInstance();
  await change('reload', WITH_OTHER);
  const hasSent = (): boolean =>
    pipeline.storage.partition('partials', 0).records.some(({ key }) => String(Buffer.from(key ?? [])).includes(id));
  const id = pipeline.groups[0]?.id ?? '';
  // The last source completes the new version's first evaluation only once the second instance has dropped it.
  let minute = 0;
  for (;;) {
    pipeline.nowMs = START_MS + ++minute * MINUTE;
    for (const partition of [1, 2]) await pipeline.watermark(partition, pipeline.nowMs);
    await untilSourcesHaveLooked();
    if (hasSent()) break;
    await completeAny(minute);
  }
  configure([WITHOUT_POD]);
  let instance = 0;
  pipeline.reload(() => instance++ === 1);
  await untilSourcesHaveLooked();
  await completeAny(minute);
  expect(periods()).toHaveLength(2);
  await change('reload', [WITHOUT_POD]);
  for (let later = 1; later <= 10; later++) await pass(minute + later).then(untilSourcesHaveLooked);
  await pipeline.untilRecorded(pipeline.nowMs);
});

test('a longer interval counts each sample once, and writes no time of a total after a later one', async () => {
  await start([WITHOUT_POD]);
  await change('reload', [WITHOUT_POD], 3 * MINUTE);
  const endMs = Math.ceil(START_MS / (3 * MINUTE) + 5) * 3 * MINUTE;
  let minute = 0;
  while (pipeline.nowMs < endMs) {
    await pipeline.write(0, [sample('hits_total', { pod: 'a' }, ++minute - 0.5, 100 * minute)]);
    await (pipeline.nowMs < (periods()[1]?.fromMs ?? Infinity) ? completeAny(minute) : pass(minute));
  }
  await pipeline.untilRecorded(endMs);
  const times = [...pipeline.recorded(isAggregates).keys()].map((key) => Number.parseFloat(key));
  expect(times).toEqual(times.toSorted((a, b) => a - b));
  expect(increaseOf('hits_total')).toBe(100 * (minute - 1));
});

test('a sample that misses the last evaluation of a version counts in the next version', async () => {
  await start([WITHOUT_POD]);
  const write = (minute: number): Promise<void> =>
    pipeline.write(0, [sample('hits_total', { pod: 'a' }, minute, 100 * minute)]);
  await change('reload', WITH_OTHER);
  for (let minute = 1; minute <= 7; minute++) {
    if (minute > 1) await write(minute - 1.25);
    await write(minute - 0.75);
    await completeAny(minute);
  }
  expect(periods()).toHaveLength(2);
  expect(increaseOf('hits_total')).toBe(600);
});

test.each([
  ['sum', 8],
  ['avg', 4],
  ['min', 3],
  ['max', 5],
] as const)('gauges are combined by %s, and their aggregate ends with them', async (gauges, expected) => {
  await start([{ ...WITHOUT_POD, gauges }]);
  await pipeline.write(0, [sample('queue', { pod: 'a' }, 0.5, 3), sample('queue', { pod: 'b' }, 0.5, 5)]);
  await pipeline.write(1, [sample('queue', {}, 0.5, 100), sample('queue', { pod: 'c', job: 'other' }, 0.5, 100)]);
  await complete(1);
  await pipeline.write(0, [sample('queue', { pod: 'a' }, 1.5, 'stale'), sample('queue', { pod: 'b' }, 1.5, 'stale')]);
  await complete(2);
  expect(valuesOf('queue')).toEqual({ 1: expected, 2: 'stale' });
});

test('the type of an entry goes before the name of a metric', async () => {
  await start([
    { ...WITHOUT_POD, match: ['threads_count'], type: 'gauge' },
    { ...WITHOUT_POD, type: 'counter' },
  ]);
  for (const [minute, value] of [
    [0.2, 7],
    [0.5, 9],
  ] as const)
    await pipeline.write(
      0,
      ['threads_count', 'faults'].map((name) => sample(name, { pod: 'a' }, minute, value)),
    );
  await complete(1);
  expect([valuesOf('threads_count'), valuesOf('faults')]).toEqual([{ 1: 9 }, { [after(0)]: 0, 1: 2 }]);
});

test.each([
  ['the quantiles of a summary', 'took', { quantile: '0.9' }, 'took: the quantiles of a summary cannot be merged'],
  ['a gauge with the name of a counter', 'threads_count', {}, 'threads_count: it has the name of a counter'],
])('%s are named, while the other series go on', async (_, name, labels, problem) => {
  await start([WITHOUT_POD]);
  for (let step = 1; step < 9; step++)
    await pipeline.write(0, [
      sample(name, { pod: 'a', ...labels }, step / 10, 20 - step),
      sample('queue', { pod: 'a' }, step / 10, 1),
    ]);
  await complete(1);
  expect(pipeline.reports[0]?.[0]?.rules.map(({ lastError }) => lastError)).toEqual([
    undefined,
    expect.stringContaining(problem),
  ]);
  expect([valuesOf('queue'), valuesOf('took')]).toEqual([{ 1: 1 }, {}]);
});

test('a raw series with the labels of an aggregate is named', async () => {
  await start([WITHOUT_POD]);
  await pipeline.write(0, [sample('queue', { pod: 'a' }, 0.5, 1), sample('queue', {}, 0.5, 1)]);
  await complete(1);
  expect(pipeline.reports[0]?.[0]?.rules[1]?.lastError).toContain('queue: an aggregate has the labels of a raw series');
});

test.each(['reload', 'restart'])(
  'after a %s without entries, the aggregates end where the raw series resume',
  async (how) => {
    await start([WITHOUT_POD]);
    await pipeline.write(0, [sample('queue', { pod: 'a' }, 0.5, 3)]);
    await complete(1);
    await change(how, []);
    for (const minute of [2, 3, 4, 5]) await completeAny(minute);
    const last = ((periods()[1]?.fromMs ?? NaN) - START_MS) / MINUTE;
    const kept = Array.from({ length: last }, (_, index) => [index + 1, 3]);
    expect(valuesOf('queue')).toEqual({ ...Object.fromEntries(kept), [after(last)]: 'stale' });
  },
);

test.each([
  ['unknown', [undefined, 2 + 10, 2 + 10 + 1 + 10]],
  ['gauge', [7 + 30, 1 + 40]],
] as const)('native histograms with the hint %s are added up as their kind asks', async (resetHint, expected) => {
  await start([{ ...WITHOUT_POD, gauges: 'max' }]);
  const write = (pod: string, minute: number, count: number): Promise<void> => {
    const buckets = { positive: { indexes: [1], counts: [count] }, count, sum: count, resetHint };
    const message = toMessage({ ...emptyLike({ schema: 0, zeroThreshold: 0, customBounds: [] }), ...buckets });
    const histograms = [{ message, timestampMs: START_MS + minute * MINUTE }];
    return pipeline.write(pod === 'a' ? 0 : 1, [{ ...sample('took', { pod }, minute, 0), samples: [], histograms }]);
  };
  await Promise.all([write('a', 0.2, 5), write('b', 0.2, 20)]);
  await Promise.all([write('a', 0.7, 7), write('b', 0.7, 30)]);
  await complete(1);
  await pipeline.endInstance('killed');
  await pipeline.startInstance();
  await Promise.all([write('a', 1.5, 1), write('b', 1.5, 40)]);
  await complete(2);
  const counts: unknown[] = [];
  const skip = (): void => undefined;
  const histogram: SampleReader['histogram'] = (_series, _timeMs, message) => {
    const read = fromMessage(message);
    counts.push(read.ok ? read.value.positive.counts[0] : read.error);
  };
  for (const record of pipeline.storage.partition('rollups', 0).records.filter(({ headers }) => isAggregates(headers)))
    readBody(record, Infinity, () => ({ series: () => 0, sample: skip, stale: skip, histogram }));
  expect(counts).toEqual(expected);
});
