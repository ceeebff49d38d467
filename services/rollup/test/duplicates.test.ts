import { afterEach, expect, test } from '@jest/globals';
import { readSeries } from '@tandem/promql/notation';
import { HEADER } from '@tandem/records';
import { readRuleFile } from '@tandem/rules/files';
import { planGroups, withDuplicateLeaves } from '@tandem/rules/planning';
import { until } from '@tandem/testing';

import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

const CLUSTERS = ['a', 'b', 'c', 'd'];
let pipeline: Pipeline;
afterEach(() => pipeline.endAll());

async function start(...rules: readonly object[]): Promise<void> {
  pipeline = new Pipeline({ groups: [{ name: 'all', rules }] });
  await begin();
}

async function begin(): Promise<void> {
  pipeline.groups = pipeline.groups.map(withDuplicateLeaves);
  await pipeline.startInstance();
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, START_MS);
}

/** Sends `load` of every cluster before a minute, and the replicas' own results ten seconds after it. */
async function send(minute: number, own: readonly string[], stale = false): Promise<void> {
  const timeMs = START_MS + minute * MINUTE;
  pipeline.nowMs = timeMs + 30_000;
  const samples = [{ timestampMs: timeMs - 1000, value: 1 }];
  await pipeline.write(
    0,
    CLUSTERS.map((cluster) => ({ labels: readSeries(`load{cluster="${cluster}"}`), samples })),
  );
  const results = [{ timestampMs: timeMs + 10_000, value: 7, stale }];
  if (own.length > 0)
    await pipeline.write(
      1,
      own.map((series) => ({ labels: readSeries(series), samples: results })),
    );
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, timeMs);
}

async function step(minute: number, own: readonly string[], stale = false): Promise<void> {
  await send(minute, own, stale);
  await pipeline.untilRecorded(START_MS + minute * MINUTE);
}

/** Returns the minutes at which targets get a result whose labels contain a text. */
function forwarded(text: string): readonly number[] {
  const keys = [...pipeline.recorded().keys()].filter((key) => key.includes(text));
  return keys.map((key) => Number.parseInt(key, 10)).sort((a, b) => a - b);
}

test.each<[object, (cluster: string) => string]>([
  [{ record: 'r', expr: 'sum by (cluster) (load)' }, (cluster) => `r{cluster="${cluster}"}`],
  [{ record: 'r', expr: 'load * 2', labels: { of: 'x' } }, (cluster) => `r{cluster="${cluster}",of="x"}`],
  [
    { record: 'r', expr: 'label_replace(load, "copy", "$1", "cluster", "(.*)")' },
    (cluster) => `r{cluster="${cluster}",copy="${cluster}"}`,
  ],
  [{ record: 'r', expr: 'count_values by (cluster) ("v", load)' }, (cluster) => `r{cluster="${cluster}",v="1"}`],
  [{ record: 'r', expr: 'sum by (cluster) (load) / scalar(sum(load))' }, (cluster) => `r{cluster="${cluster}"}`],
  [{ record: 'r', expr: 'max_over_time(sum by (cluster) (load)[2m:30s])' }, (cluster) => `r{cluster="${cluster}"}`],
  [{ alert: 'A', expr: 'load' }, (cluster) => `ALERTS{alertname="A",alertstate="firing",cluster="${cluster}"}`],
])('%j is forwarded only for the cluster that does not send it', async (rule, seriesOf) => {
  await start(rule);
  for (const minute of [1, 2]) await step(minute, CLUSTERS.slice(1).map(seriesOf));
  const keys = [...pipeline.recorded().keys()].filter((key) => !key.includes('ALERTS_FOR_STATE'));
  expect(keys.map((key) => /cluster (\w)/u.exec(key)?.[1])).toEqual(['a', 'a']);
});

test.each(['sum(load)', 'absent(other)', 'max_over_time(sum(load)[2m:30s])'])(
  '%s for each cluster is forwarded only for the cluster that does not send it',
  async (expr) => {
    pipeline = new Pipeline({ groups: [] });
    const text = JSON.stringify({ groups: [{ name: 'all', rules: [{ record: 'r', expr }] }] });
    const file = readRuleFile(text, 'rules.yml', { intervalMs: MINUTE, queryOffsetMs: 0 });
    const perCluster = { general: 'cluster', ofTenants: [] };
    const groups = file.ok ? file.groups.map((group) => ({ ...group, perCluster })) : [];
    pipeline.groups = planGroups(groups, { maxWindowMs: 60 * MINUTE }).groups;
    await begin();
    const up = CLUSTERS.map((cluster) => readSeries(`up{cluster="${cluster}"}`));
    await pipeline.write(
      0,
      up.map((labels) => ({ labels, samples: [{ timestampMs: START_MS + 1, value: 1 }] })),
    );
    await step(
      1,
      CLUSTERS.slice(1).map((cluster) => `r{cluster="${cluster}"}`),
    );
    expect([...pipeline.recorded().keys()].map((key) => /cluster (\w)/u.exec(key)?.[1])).toEqual(['a']);
  },
);

test('a series that differs in a label is no duplicate', async () => {
  await start({ record: 'r', expr: 'sum(load)' }, { record: 'each', expr: 'load' });
  await step(1, ['r{cluster="a"}', 'each{cluster="a",region="eu"}']);
  expect([forwarded('r').length, forwarded('each').length]).toEqual([5, 4]);
});

test('rules read a withheld result, also after a restart, and it is counted under its name', async () => {
  await start({ record: 'r', expr: 'sum by (cluster) (load)' }, { record: 'seen', expr: 'sum(sum_over_time(r[9m]))' });
  for (const minute of [1, 2]) await step(minute, ['r{cluster="a"}']);
  await pipeline.endInstance('killed');
  await pipeline.startInstance();
  await step(3, ['r{cluster="a"}']);
  expect([...pipeline.recorded()].find(([key]) => /^3 .*seen/u.test(key))?.[1]).toEqual([12]);
  expect(forwarded('cluster a')).toEqual([]);
  const records = Array.from({ length: PARTITIONS }, (_, at) => pipeline.storage.partition('rollups', at).records);
  expect(records.flat().filter(({ headers }) => headers[HEADER.kind] === 'federated')).toHaveLength(3);
  expect(await pipeline.metrics.render()).toContain(
    'tandem_rollup_withheld_samples_total{rule_group="rules.yml;all",metric="r"} 3',
  );
});

test('the rule takes over after the stale marker of a duplicate, or once the duplicate is older than the lookback', async () => {
  await start({ record: 'r', expr: 'sum by (cluster) (load)' });
  await step(1, ['r{cluster="a"}', 'r{cluster="b"}']);
  await step(2, ['r{cluster="a"}'], true);
  for (const minute of [3, 4, 5, 6, 7]) await step(minute, []);
  expect([forwarded('cluster a'), forwarded('cluster b')]).toEqual([[3, 4, 5, 6, 7], [7]]);
});

test('a rule that is removed does not end its duplicates', async () => {
  await start({ record: 'r', expr: 'sum by (cluster) (load)' });
  await step(1, ['r{cluster="a"}']);
  pipeline.change({ groups: [] });
  pipeline.reload();
  await until(() => forwarded('cluster').length === 6, { what: 'the markers of all partitions' });
  await pipeline.endInstance('stopped');
  expect(forwarded('cluster a')).toEqual([]);
});

test('nor does one that runs until the other changes of its reload begin', async () => {
  await start({ record: 'r', expr: 'sum by (cluster) (load)' });
  await step(1, ['r{cluster="a"}']);
  pipeline.change({ groups: [{ name: 'other', rules: [{ record: 'count', expr: 'count(load)' }] }] });
  pipeline.reload();
  let minute = 1;
  const hasEnded = async (): Promise<boolean> => {
    await send(++minute, ['r{cluster="a"}']);
    return [...pipeline.recorded().values()].filter((values) => values.includes('stale')).length === 3;
  };
  await until(hasEnded, { what: 'the markers of all partitions', intervalMs: 30 });
  await pipeline.endInstance('stopped');
  expect(forwarded('cluster a')).toEqual([]);
});
