import { beforeAll, describe, expect, test } from '@jest/globals';
import type { SeriesInput } from '@tandem/remote-write';
import { spanAt } from '@tandem/rules/parts';
import { delay, Random, testSeed, until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, type RecordedValues, SETTINGS, START_MS } from './pipeline.ts';

const HOUR = 60 * MINUTE;
const MINUTES = 14 * 60;
const FUNCTIONS = `rate increase delta irate idelta changes resets sum_over_time avg_over_time min_over_time
  max_over_time count_over_time last_over_time present_over_time stddev_over_time deriv`.split(/\s+/u);

const RULES = {
  groups: [
    {
      name: 'raw',
      interval: '7m',
      rules: [
        ...FUNCTIONS.map((name) => ({ record: `${name}:9h`, expr: `${name}(requests_total[9h])` })),
        { record: 'predicted', expr: 'predict_linear(requests_total[5h], 600)' },
        { record: 'earlier', expr: 'requests_total offset 3h' },
        { record: 'earlier:increase', expr: 'increase(requests_total[5h7m] offset 100m)' },
        { record: 'median', expr: 'quantile_over_time(0.5, requests_total[3h])' },
      ],
    },
    {
      name: 'recorded',
      interval: '2m',
      rules: [
        { record: 'job:rate', expr: 'sum by (job) (rate(requests_total[5m]))' },
        { record: 'job:rate:avg', expr: 'avg_over_time(job:rate[10h])' },
        { record: 'job:rate:peak', expr: 'max_over_time(sum by (job) (rate(requests_total[5m]))[6h:5m])' },
        { record: 'evaluations', expr: '(sum(evaluations) + 1) or vector(1)' },
      ],
    },
  ],
};

/** Returns a counter's samples by minute, with resets, gaps that begin with a stale marker, and maybe an early end. */
function counterOf(random: Random): readonly SeriesInput['samples'][] {
  const first = random.between(-100, 200);
  const last = random.between(300, 2 * MINUTES);
  const scale = random.next() < 0.5 ? 1 : 0.1;
  let total = 0;
  let gapUntil = 0;
  return Array.from({ length: MINUTES }, (_, minute) => {
    const timestampMs = START_MS + minute * MINUTE + (random.next() < 0.5 ? MINUTE : random.between(1, 999));
    if (minute < first || minute > last || minute < gapUntil) return [];
    if (random.next() < 0.005) {
      gapUntil = minute + random.between(1, 120);
      return [{ timestampMs, value: 0, stale: true }];
    }
    total = (random.next() < 0.01 ? 0 : total) + random.between(0, 9);
    return [{ timestampMs, value: total * scale }];
  });
}

type Disturbance = (pipeline: Pipeline, minute: number) => Promise<void> | void;

function seededCounters(): readonly ReturnType<typeof counterOf>[] {
  const random = new Random(testSeed());
  return Array.from({ length: 2 * PARTITIONS }, () => counterOf(random));
}

/**
 * Windows in memory use Prometheus' formula for a prediction, which loses digits if a few samples lie close together,
 * hours before the evaluation. So the test accepts a prediction that matches either it or a textbook regression.
 */
function withExactPredictions(expected: RecordedValues, actual: RecordedValues): RecordedValues {
  const counters = seededCounters().map((counter) => counter.flat());
  const predict = (minute: number, instance: number): number => {
    const points = (counters[instance] ?? [])
      .filter(({ stale }) => stale !== true)
      .map(({ timestampMs, value }) => ({ x: timestampMs - START_MS - minute * MINUTE, y: value }))
      .filter(({ x }) => x > -5 * HOUR && x <= 0);
    const mean = (of: (point: { x: number; y: number }) => number): number =>
      points.reduce((sum, point) => sum + of(point), 0) / points.length;
    const [meanX, meanY] = [mean(({ x }) => x), mean(({ y }) => y)];
    const slope = mean(({ x, y }) => (x - meanX) * (y - meanY)) / mean(({ x }) => (x - meanX) ** 2);
    return meanY + slope * (600_000 - meanX);
  };
  return new Map(
    Array.from(expected, ([key, values]) => {
      const [, minute, instance] = /^(\d+) __name__ predicted instance (\d+)/u.exec(key) ?? [];
      const exact = predict(Number(minute), Number(instance));
      const ours = Number(actual.get(key)?.[0]);
      return [key, Math.abs(ours - exact) < Math.abs(ours - Number(values[0])) ? [exact] : values];
    }),
  );
}

async function run(maxWindowMs: number, disturb?: Disturbance): Promise<Pipeline> {
  const counters = seededCounters();
  const pipeline = new Pipeline(RULES);
  pipeline.change(RULES, maxWindowMs);
  try {
    await pipeline.startInstance();
    for (let minute = 0; minute < MINUTES; minute++) {
      await disturb?.(pipeline, minute);
      pipeline.nowMs = START_MS + (minute + 1) * MINUTE;
      await scrape(pipeline, counters, minute);
      if (minute % 60 === 59 && !pipeline.isChanging) await pipeline.untilRecorded(pipeline.nowMs);
    }
    await pipeline.untilRecorded(pipeline.nowMs);
  } finally {
    await pipeline.endAll();
  }
  return pipeline;
}

async function scrape(
  pipeline: Pipeline,
  counters: readonly ReturnType<typeof counterOf>[],
  minute: number,
): Promise<void> {
  const series = counters.map((samples, instance) => ({
    labels: Object.entries({ __name__: 'requests_total', instance: String(instance), job: `j${instance % 2}` }).map(
      ([name, value]) => ({ name, value }),
    ),
    samples: samples[minute] ?? [],
  }));
  const up = { labels: [{ name: '__name__', value: 'up' }], samples: [{ timestampMs: pipeline.nowMs, value: 1 }] };
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const own = series.filter(({ samples }, instance) => instance % PARTITIONS === partition && samples.length > 0);
    await pipeline.write(partition, [up, ...own]);
    await pipeline.watermark(partition, pipeline.nowMs);
  }
}

/** Lists the results that are missing, repeated, or differ by more than a relative tolerance. */
function differences(actual: RecordedValues, expected: RecordedValues, tolerance: number): readonly string[] {
  return [...new Set([...actual.keys(), ...expected.keys()])].flatMap((key) => {
    const ours = actual.get(key) ?? [];
    const [theirs] = expected.get(key) ?? [];
    const [value] = ours;
    // Slopes can cancel to almost nothing, so their error is relative to the samples.
    const scale = /deriv|predicted/u.test(key) ? 1000 : 0;
    const isClose =
      typeof value === 'number' &&
      typeof theirs === 'number' &&
      Math.abs(value - theirs) <= tolerance * Math.max(scale, Math.abs(theirs));
    return ours.length === 1 && (isClose || Object.is(value, theirs)) ? [] : [`${key}: ${ours.join()} ≠ ${theirs}`];
  });
}

describe('windows that are kept in the log', () => {
  let inLog: Pipeline;
  beforeAll(async () => {
    inLog = await run(HOUR);
  });

  test('give the numbers of windows in memory, and expire', async () => {
    const inMemory = await run(24 * HOUR);
    expect(inLog.recorded().size).toBeGreaterThan(10_000);
    const expected = withExactPredictions(inMemory.recorded(), inLog.recorded());
    expect(differences(inLog.recorded(), expected, 1e-12).slice(0, 9)).toEqual([]);
    const index = (pipeline: Pipeline) =>
      pipeline.storage
        .partition('window-index', 0)
        .records.filter(({ key }) => !new TextDecoder().decode(key ?? undefined).startsWith('saved/'));
    expect(index(inMemory)).toEqual([]);
    expect(index(inLog).some(({ value }) => value === null)).toBe(true);
  });

  test('give each number once and unchanged when instances are killed and partitions move', async () => {
    const random = new Random(testSeed() + 1);
    const disturbed = await run(HOUR, async (pipeline) => {
      if (random.next() > 0.05) return;
      if (pipeline.instances === 1 || random.next() < 0.3) await pipeline.startInstance();
      if (pipeline.instances > 2 || random.next() < 0.7) await pipeline.endInstance('killed');
    });
    expect(differences(disturbed.recorded(), inLog.recorded(), 0).slice(0, 9)).toEqual([]);
  });

  test('outlast a reload that changes the other rules of their groups', async () => {
    const added = { record: 'added', expr: 'sum(increase(requests_total[4h]))' };
    const changed = {
      groups: RULES.groups.map((group, at) => ({
        ...group,
        rules: [{ ...added, record: `added${at}` }, ...group.rules],
      })),
    };
    const reloaded = await run(HOUR, async (pipeline, minute) => {
      if (minute === 8 * 60) {
        pipeline.change(changed);
        pipeline.reload();
      }
      // The sources take up new rules on a timer, so the samples must not outrun them.
      if (pipeline.isChanging) await delay(20);
    });
    const recorded = [...reloaded.recorded()];
    expect(recorded.some(([key]) => key.includes('added0'))).toBe(true);
    // A series that ends at the switch gets its stale marker 1 ms earlier, in case another partition continues it.
    const toMinute = (key: string): string => key.replace(/^\S+/u, (minute) => String(Math.round(Number(minute))));
    const unchanged = new Map(
      recorded
        .filter(([key]) => !key.includes('added'))
        .map(([key, values]) => [values[0] === 'stale' ? toMinute(key) : key, values]),
    );
    expect(differences(unchanged, inLog.recorded(), 0).slice(0, 9)).toEqual([]);
  });

  test('have all samples if the only group runs every few days', async () => {
    const pipeline = new Pipeline(countOver('7d', '4d'));
    try {
      await pipeline.startInstance();
      await scrapeHours(pipeline, 9 * 24);
    } finally {
      await pipeline.endAll();
    }
    const results = [...pipeline.recorded()].map(([key, [value]]) => [Number.parseInt(key, 10) / 60, value] as const);
    expect(results.length).toBeGreaterThan(1);
    expect(results).toEqual(results.map(([hours]) => [hours, Math.min(Math.floor(hours), 7 * 24)]));
  });

  test('lose no sample although rules have followed a clock that was half a day ahead', async () => {
    const pipeline = new Pipeline(countOver('1d', '1h'));
    try {
      await pipeline.startInstance();
      await scrapeHours(pipeline, 30);
      await pipeline.endInstance('stopped');
      pipeline.nowMs += 12 * HOUR;
      await pipeline.startInstance({ idleAfterMs: 0, usedIdleAfterMs: 0 });
      await pipeline.untilRecorded(pipeline.nowMs - SETTINGS.watermarkDelayMs);
      await pipeline.endInstance('stopped');
      pipeline.nowMs -= 12 * HOUR;
      await scrapeHour(pipeline);
      await pipeline.startInstance();
      const isPresent = async (): Promise<boolean> =>
        (await pipeline.metrics.render()).match(/^tandem_rollup_ahead_seconds\S+ 0$/gmu)?.length === PARTITIONS;
      await until(isPresent, { what: 'the sources to go back' });
      await scrapeHours(pipeline, 7);
    } finally {
      await pipeline.endAll();
    }
    const results = [...pipeline.recorded()].filter(([key]) => Number.parseInt(key, 10) > 31 * 60);
    const repeated = results.filter(([, values]) => values.length > 1);
    expect(repeated.map(([, values]) => values.at(-1))).toEqual(Array.from({ length: 7 }, () => 24));
  });

  test('keep a summary as long as its samples after a window has been shortened', async () => {
    const pipeline = new Pipeline(countOver('7d', '1h'));
    try {
      await pipeline.startInstance();
      await scrapeHours(pipeline, 4);
      await pipeline.endInstance('stopped');
      pipeline.change(countOver('2h', '1h'));
      await pipeline.startInstance();
      await scrapeHours(pipeline, 12);
    } finally {
      await pipeline.endAll();
    }
    const keys = pipeline.storage
      .partition('window-index', 0)
      .records.flatMap(({ key, value }) => (key === null || value === null ? [] : [new TextDecoder().decode(key)]));
    // The old rule wrote these samples, and the new one their summary. If that expired, each seal would write it again.
    const keyAt = (level: number): string => `source/0/0/rollup/${level}/${spanAt(level, START_MS + 2 * HOUR).fromMs}`;
    expect(keys).toEqual(expect.arrayContaining([keyAt(0), keyAt(1)]));
  });

  test('lose their oldest parts while they do not fit, and say how much they lack even after a restart', async () => {
    const pipeline = new Pipeline(countOver('24h', '1h'));
    const stored = (): readonly string[] => {
      const { records } = pipeline.storage.partition('windows', 0);
      const newest = new Map(records.map(({ key, value }) => [new TextDecoder().decode(key ?? undefined), value]));
      return [...newest].flatMap(([key, value]) =>
        value !== null && /^(?!saved).*\/rollup\/0\//u.test(key) ? [key] : [],
      );
    };
    const valueOf = async (name: string): Promise<number> =>
      (await pipeline.metrics.read([name])).get(name)?.reduce((sum, { value }) => sum + value, 0) ?? NaN;
    const lackingHours = async (): Promise<number> =>
      (await valueOf('tandem_rollup_long_window_trimmed_seconds')) / 3600;
    try {
      await pipeline.startInstance();
      await scrapeHours(pipeline, 24);
      const before = stored();
      expect(await lackingHours()).toBe(0);
      pipeline.areWindowsOverfull = () => stored().length > 10;
      await until(() => stored().length <= 10, { what: 'the parts to fit' });
      expect(stored()).toEqual(before.slice(-10));
      pipeline.areWindowsOverfull = () => false;
      await pipeline.endInstance('stopped');
      await pipeline.startInstance();
      await scrapeHours(pipeline, 2);
      expect(Math.round(await lackingHours())).toBe(before.length - 10 - 2);
      await scrapeHours(pipeline, 14);
      expect([await lackingHours(), await valueOf('tandem_rollup_unreadable_records_total')]).toEqual([0, 0]);
    } finally {
      await pipeline.endAll();
    }
    const counts = [...pipeline.recorded().values()].flat().slice(-16).map(Number);
    expect([(counts[0] ?? NaN) < 18, counts.at(-1)]).toEqual([true, 24]);
  });

  test('lose their oldest parts above a size limit', async () => {
    const pipeline = new Pipeline(countOver('24h', '1h'));
    const liveBytes = (): number => {
      const records = Array.from(
        { length: PARTITIONS },
        (_, at) => pipeline.storage.partition('windows', at).records,
      ).flat();
      const newest = new Map(records.map(({ key, value }) => [String(key), value?.length ?? 0]));
      return [...newest.values()].reduce((sum, bytes) => sum + bytes, 0);
    };
    try {
      await pipeline.startInstance();
      await scrapeHours(pipeline, 12);
      await pipeline.endInstance('stopped');
      const windowsMaxBytes = liveBytes() / 2;
      await pipeline.startInstance({ windowsMaxBytes });
      await until(() => liveBytes() <= windowsMaxBytes, { what: 'the parts to fit' });
      await scrapeHours(pipeline, 1);
      expect(liveBytes()).toBeGreaterThan(windowsMaxBytes / 2);
    } finally {
      await pipeline.endAll();
    }
    expect(Number([...pipeline.recorded().values()].flat().at(-1))).toBeLessThan(10);
  });
});

function countOver(range: string, interval: string): unknown {
  return { groups: [{ name: 'g', interval, rules: [{ record: 'samples', expr: `count_over_time(up[${range}])` }] }] };
}

async function scrapeHours(pipeline: Pipeline, hours: number): Promise<void> {
  for (let hour = 0; hour < hours; hour++) await scrapeHour(pipeline);
  await pipeline.untilRecorded(pipeline.nowMs);
}

async function scrapeHour(pipeline: Pipeline): Promise<void> {
  pipeline.nowMs += HOUR;
  const samples = [{ timestampMs: pipeline.nowMs, value: 1 }];
  await pipeline.write(0, [{ labels: [{ name: '__name__', value: 'up' }], samples }]);
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
}
