import { describe, expect, test } from '@jest/globals';
import { primaryPartitionOf } from '@tandem/rules/groups';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, planOf, START_MS } from './pipeline.ts';

const groupOf = (name: string, rules: Readonly<Record<string, string>>) => ({
  name,
  rules: Object.entries(rules).map(([record, expr]) => ({ record, expr })),
});
const NAMES = Array.from({ length: 30 }, (_, index) => `g${index}`);

function primariesOf(...groups: readonly unknown[]): readonly number[] {
  return planOf({ groups }).map((planned) => primaryPartitionOf(planned, PARTITIONS));
}

test('groups that do not read each other spread over all partitions, and those that do share one', () => {
  const writers = NAMES.map((name) => groupOf(name, { [name]: 'sum(x)' }));
  const primaries = primariesOf(
    ...writers,
    ...NAMES.map((name) => groupOf(`${name} reader`, { y: `rate(${name}[5m])` })),
  );
  expect(new Set(primaries).size).toBe(PARTITIONS);
  expect(primaries.slice(NAMES.length)).toEqual(primaries.slice(0, NAMES.length));
});

describe('a primary that moves', () => {
  const moving = groupOf('moving', {
    total: 'sum by (job) (load > 0)',
    ticks: '(sum(ticks) + 1) or vector(1)',
    recent: 'count_over_time(total{job="a"}[30m])',
    long: 'count_over_time(total{job="a"}[20h])',
  });
  const [from = 0] = primariesOf(moving);
  /** A reader joins the group's history, and takes it to another partition. */
  const reader = NAMES.map((name) => groupOf(name, { read: 'total{job="a"} offset 1m' })).find(
    (group) => primariesOf(moving, group)[0] !== from,
  );
  const [to = 0] = primariesOf(moving, reader);

  /** Job `b` has no result from `endOfB` on. */
  async function scrapeUntil(pipeline: Pipeline, lastMinute: number, endOfB: number): Promise<void> {
    while (pipeline.nowMs < START_MS + lastMinute * MINUTE) {
      pipeline.nowMs += MINUTE;
      const series = ['a', 'b'].map((job) => ({
        labels: Object.entries({ __name__: 'load', job }).map(([name, value]) => ({ name, value })),
        samples: [
          { timestampMs: pipeline.nowMs, value: Number(job === 'a' || pipeline.nowMs < START_MS + endOfB * MINUTE) },
        ],
      }));
      await pipeline.write(1, series);
      for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
    }
  }

  /** Evaluations begin at minute 2. */
  function expectEveryResultOnce(pipeline: Pipeline, lastMinute: number, endOfB: number): void {
    const recorded = pipeline.recorded();
    const counts = Array.from({ length: lastMinute - 1 }, (_, index) => index + 1);
    const resultsOf = (series: string) => counts.map((count) => recorded.get(`${count + 1} __name__ ${series} `));
    expect(resultsOf('ticks')).toEqual(counts.map((count) => [count]));
    expect(resultsOf('long job a')).toEqual(counts.map((count) => [count]));
    expect(resultsOf('recent job a')).toEqual(counts.map((count) => [Math.min(count, 30)]));
    const stale = [...recorded].flatMap(([key, values]) => values.filter((value) => value === 'stale').map(() => key));
    expect(stale).toEqual([`${endOfB} __name__ total job b `]);
  }

  test.each([
    ['old', from, 'lose'],
    ['new', to, 'double'],
  ])('in a restart, while the %s one (%i) lags, does not %s a result', async (_, lagging) => {
    const pipeline = new Pipeline({ groups: [moving] });
    const runUntil = async (minute: number): Promise<void> => {
      await scrapeUntil(pipeline, minute, 11);
      await pipeline.untilRecorded(pipeline.nowMs);
    };
    try {
      await pipeline.startInstance();
      await runUntil(10);
      await pipeline.endInstance('stopped');
      pipeline.stalled.add(lagging);
      await pipeline.startInstance();
      await scrapeUntil(pipeline, 13, 11);
      await until(async () => (await pipeline.progress()).some((each) => [...each.values()].includes(pipeline.nowMs)), {
        what: 'the other partitions',
      });
      await pipeline.endInstance('stopped');
      pipeline.stalled.clear();
      pipeline.change({ groups: [moving, reader] });
      await pipeline.startInstance();
      await runUntil(16);
    } finally {
      await pipeline.endAll();
    }
    expectEveryResultOnce(pipeline, 16, 11);
  });

  test('in a reload waits for no tick that only the new interval has', async () => {
    const pipeline = new Pipeline({ groups: [{ ...moving, interval: '4m' }] });
    let minute = 8;
    try {
      await pipeline.startInstance();
      await scrapeUntil(pipeline, minute, 333);
      await pipeline.untilRecorded(pipeline.nowMs);
      pipeline.change({ groups: [{ ...moving, interval: '20s' }, reader] });
      pipeline.reload();
      const hasMoved = async (): Promise<boolean> => {
        if (minute < 30) await scrapeUntil(pipeline, ++minute, 333);
        return !pipeline.isChanging;
      };
      await until(hasMoved, { what: 'the new version' });
    } finally {
      await pipeline.endAll();
    }
    expect(await pipeline.metrics.render()).not.toMatch(/^tandem_rollup_rule_evaluation_failures_total\{.*\} [1-9]/mu);
  });

  test('in a reload keeps its history, also the summaries of long windows', async () => {
    const pipeline = new Pipeline({ groups: [moving] });
    let minute = 330;
    try {
      await pipeline.startInstance();
      await scrapeUntil(pipeline, minute, 333);
      await pipeline.untilRecorded(pipeline.nowMs);
      pipeline.change({ groups: [moving, reader] });
      pipeline.reload();
      const hasMoved = async (): Promise<boolean> => {
        await scrapeUntil(pipeline, ++minute, 333);
        return !pipeline.isChanging;
      };
      await until(hasMoved, { what: 'the new version' });
      minute += 300;
      await scrapeUntil(pipeline, minute, 333);
      await pipeline.untilRecorded(pipeline.nowMs);
    } finally {
      await pipeline.endAll();
    }
    expectEveryResultOnce(pipeline, minute, 333);
  });
});
