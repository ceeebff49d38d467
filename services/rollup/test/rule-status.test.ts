import { afterEach, describe, expect, test } from '@jest/globals';
import type { SeriesInput } from '@tandem/remote-write';

import type { RuleReport } from '../src/status/rules-report.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

let pipeline: Pipeline;
afterEach(() => pipeline.endAll());

async function start(rules: Readonly<Record<string, string>>, aggregations = ''): Promise<void> {
  const list = Object.entries(rules).map(([record, expr]) => ({ record, expr }));
  pipeline = new Pipeline({ groups: [{ name: 'g', rules: list }] }, {}, aggregations);
  await pipeline.startInstance();
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, START_MS);
}

function seriesOf(metric: string, job: string, instance: string, minute: number): SeriesInput {
  const labels = Object.entries({ __name__: metric, instance, job }).map(([name, value]) => ({ name, value }));
  return { labels, samples: [{ timestampMs: START_MS + minute * MINUTE - 1000, value: 1 }] };
}

/** Writes `up` for each job in every partition, and waits for the evaluation, which is recorded 70 s late. */
async function evaluate(minute: number, jobs: readonly string[], tenant?: string): Promise<void> {
  const timeMs = START_MS + minute * MINUTE;
  pipeline.nowMs = timeMs + 70_000;
  for (let partition = 0; partition < PARTITIONS; partition++) {
    const series = jobs.map((job) => seriesOf('up', job, `host${partition}`, minute));
    await pipeline.write(partition, series, tenant);
    await pipeline.watermark(partition, timeMs);
  }
  await pipeline.untilRecorded(timeMs);
}

const rules = (): readonly RuleReport[] => pipeline.reports.flat().flatMap((group) => group.rules);
const figures = (): readonly string[] => rules().map((rule) => `${rule.health} ${rule.seriesIn}>${rule.seriesOut}`);

describe('the report of the rules', () => {
  test('counts each series that a rule reads once, and those that it records', async () => {
    await start({ jobs: 'sum by (job) (up)', twice: 'sum(up) / count(up{job="a"})', none: 'sum(other)' });
    expect(figures()).toEqual(['unknown 0>0', 'unknown 0>0', 'unknown 0>0']);
    await evaluate(1, ['a', 'b']);
    expect(figures()).toEqual(['ok 6>2', 'ok 6>1', 'ok 0>0']);
    const lastEvaluation = new Date(START_MS + MINUTE).toISOString();
    expect(pipeline.reports[0]).toMatchObject([
      { name: 'g', source: 'rules', interval: 60, lastEvaluation, delay: 70 },
    ]);
  });

  test('adds up tenants, and forgets series that have left the window', async () => {
    await start({ jobs: 'sum by (job) (up)' });
    await evaluate(1, ['a', 'b']);
    await evaluate(2, ['a'], 'other');
    expect(figures()).toEqual(['ok 9>3']);
    await evaluate(8, ['a']);
    expect(figures()).toEqual(['ok 3>1']);
  });

  test('counts the recorded series that a rule reads, and the input of a stream aggregation', async () => {
    const aggregation = '- { match: up, interval: 1m, by: [job], outputs: [count_samples] }';
    await start({ jobs: 'sum by (job) (up)', peak: 'max(max_over_time(jobs[10m]))' }, aggregation);
    await evaluate(1, ['a', 'b']);
    await evaluate(2, ['a', 'b']);
    expect(figures()).toEqual(['ok 6>2', 'ok 2>1', 'ok 6>2']);
    expect(pipeline.reports[0]?.map(({ source }) => source)).toEqual(['rules', 'aggregation']);
  });

  test('has the error of a failing rule until it succeeds again', async () => {
    await start({ clash: 'label_replace(sum by (job) (up), "job", "x", "job", ".*")', fine: 'sum(up)' });
    await evaluate(1, ['a', 'b']);
    expect(figures()).toEqual(['err 6>0', 'ok 6>1']);
    expect(rules()[0]?.lastError).toContain('same labelset');
    await evaluate(8, ['a']);
    expect(figures()).toEqual(['ok 3>1', 'ok 3>1']);
    expect(rules()[0]?.lastError).toBeUndefined();
  });
});
