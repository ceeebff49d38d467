import { describe, expect, test } from '@jest/globals';

import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const JOBS = ['a', 'b', 'c', 'd', 'e', 'f'];

const groupOf = (name: string, rules: Readonly<Record<string, string>>) => ({
  name,
  rules: Object.entries(rules).map(([record, expr]) => ({ record, expr })),
});

/** Runs the minutes after the pipeline's time. If it is scraped, each job has a `load` of 1 in each of them. */
async function runUntil(pipeline: Pipeline, lastMinute: number, isScraped = true): Promise<void> {
  while (pipeline.nowMs < START_MS + lastMinute * MINUTE) {
    pipeline.nowMs += MINUTE;
    const series = JOBS.map((job) => ({
      labels: Object.entries({ __name__: 'load', job }).map(([name, value]) => ({ name, value })),
      samples: [{ timestampMs: pipeline.nowMs, value: 1 }],
    }));
    if (isScraped) await pipeline.write(1, series);
    for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
  }
  await pipeline.untilRecorded(pipeline.nowMs);
}

async function restart(pipeline: Pipeline, rules?: unknown): Promise<void> {
  await pipeline.endInstance('stopped');
  if (rules !== undefined) pipeline.change(rules);
  await pipeline.startInstance();
}

describe('a tenant that stops sending', () => {
  const rules = groupOf('g', {
    total: 'sum(load)',
    budget: 'vector(2)',
    average: 'avg_over_time(total[2h])',
    burn: 'average / budget',
    peak: 'max_over_time(sum(load)[20m:1m])',
    unread: 'absent(total offset 1m)',
    ping: '(sum(pong) + 1) or vector(1)',
    pong: 'sum(ping)',
  });

  test('keeps the results of windows over recorded series until those are empty, and then has none', async () => {
    const pipeline = new Pipeline({ groups: [rules] });
    try {
      await pipeline.startInstance();
      await runUntil(pipeline, 10);
      await runUntil(pipeline, 100, false);
      await restart(pipeline);
      await runUntil(pipeline, 140, false);
    } finally {
      await pipeline.endAll();
    }
    const recorded = pipeline.recorded();
    const resultsOf = (name: string, ...minutes: readonly number[]) =>
      minutes.flatMap((minute) => recorded.get(`${minute} __name__ ${name} `) ?? []);
    // The lookback keeps `total` until minute 14.
    expect(resultsOf('average', 15, 101, 133, 134)).toEqual([6, 6, 6, 'stale']);
    expect(resultsOf('burn', 15, 101, 133, 134)).toEqual([3, 3, 3, 'stale']);
    expect(resultsOf('peak', 15, 33, 34)).toEqual([6, 6, 'stale']);
    expect(['budget', 'ping', 'pong'].flatMap((name) => resultsOf(name, 15))).toEqual(['stale', 'stale', 'stale']);
    expect([...recorded.keys()].filter((key) => Number.parseInt(key, 10) > 134)).toEqual([]);
  });
});

test('a range has every result of a rule that left the primary partition and came back', async () => {
  const writer = groupOf('writer', { total: 'sum by (job) (load)' });
  const both = { groups: [writer, groupOf('reader', { results: 'count_over_time(total[30m])' })] };
  const pipeline = new Pipeline(both);
  try {
    await pipeline.startInstance();
    await runUntil(pipeline, 10);
    await restart(pipeline, { groups: [writer] });
    await runUntil(pipeline, 15);
    await restart(pipeline, both);
    await runUntil(pipeline, 20);
  } finally {
    await pipeline.endAll();
  }
  const recorded = pipeline.recorded();
  // Evaluations start after the first watermark.
  expect(JOBS.map((job) => recorded.get(`20 __name__ results job ${job} `))).toEqual(JOBS.map(() => [19]));
});

test('an aggregation over all metrics counts recorded series too, and sources send only its groups', async () => {
  const rules = groupOf('g', { total: 'sum by (job) (load)', series: 'count({job=~".+"})' });
  const pipeline = new Pipeline({ groups: [rules] });
  try {
    await pipeline.startInstance();
    await runUntil(pipeline, 2);
  } finally {
    await pipeline.endAll();
  }
  expect(pipeline.recorded().get('2 __name__ series ')).toEqual([2 * JOBS.length]);
  expect(pipeline.groups[0]?.leaves.map(({ aggregation }) => aggregation?.operator)).toEqual(['sum', 'count']);
});
