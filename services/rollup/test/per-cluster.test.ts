import { beforeAll, describe, expect, test } from '@jest/globals';
import type { SeriesInput } from '@tandem/remote-write';
import { readRuleFile } from '@tandem/rules/files';
import type { ClusterLabels } from '@tandem/rules/groups';
import { planGroups } from '@tandem/rules/planning';
import { toLabels } from '@tandem/rules/test/prometheus/recording';

import { selectionsOf } from '../src/backfill/selections.ts';
import { MINUTE, PARTITIONS, Pipeline, type RecordedValues, START_MS } from './pipeline.ts';

const NAMES: ClusterLabels = { general: 'cluster', ofTenants: [{ tenant: 'operator', label: 'prometheus' }] };
const CLUSTERS = ['a', 'b', 'c', 'd'];
const MINUTES = 9;

const RECORDING = {
  sum: 'sum by (job) (load)',
  mixed: 'sum without (instance) (load) / sum by (job) (load)',
  named: 'sum by (cluster) (load) or vector(0)',
  join: 'load * on (instance) group_left (version) build',
  missing: 'absent(build{instance="1"})',
  share: 'load / scalar(sum(load))',
  top: 'topk(1, load)',
  constant: '7',
  inlined: 'count(r:sum > 3)',
  collides: 'load / on () group_left build',
};
const WITH_HISTORY = {
  steps: 'max_over_time(sum(load)[3m:1m])',
  past: 'r:steps offset 1m',
  self: 'r:self + 1 or vector(0)',
};
const ALERT = { alert: 'High', expr: 'sum(load / on () group_left build) > 2', for: '2m' };

const recording = (rules: Readonly<Record<string, string>>): readonly object[] =>
  Object.entries(rules).map(([name, expr]) => ({ record: `r:${name}`, expr }));

const GROUPS = [
  // Without a limit, a failure would concern only one of the partitions of a cluster that runs alone.
  { name: 'spread', limit: 3, rules: recording(RECORDING) },
  { name: 'history', rules: recording(WITH_HISTORY) },
  { name: 'alerts', rules: [ALERT, { alert: 'Watchdog', expr: 'vector(1)' }] },
];

/** Groups run for each cluster, unless they are called `global`. */
function plan(groups: readonly object[], perCluster: ClusterLabels | undefined): ReturnType<typeof planGroups> {
  const file = readRuleFile(JSON.stringify({ groups }), 'f', {
    intervalMs: MINUTE,
    queryOffsetMs: 0,
    withAlerting: true,
  });
  if (!file.ok) throw new Error(JSON.stringify(file.problems));
  const marked = file.groups.map((group) => (perCluster && group.name !== 'global' ? { ...group, perCluster } : group));
  return planGroups(marked, { maxWindowMs: 60 * MINUTE });
}

/** Cluster `b` has a second `build` for two minutes, `c` exceeds the limit, and `d` has nothing that rules select. */
function scrape(cluster: string, minute: number, external: Readonly<Record<string, string>>): readonly SeriesInput[] {
  const size = CLUSTERS.indexOf(cluster) + 2;
  const series = (labels: Readonly<Record<string, string>>, value: number, stale = false): SeriesInput => ({
    labels: toLabels({ ...labels, ...external }),
    samples: [{ timestampMs: START_MS + minute * MINUTE - 1, value, stale }],
  });
  if (cluster === 'd') return [series({ __name__: 'other' }, 1)];
  const hasSecond = cluster === 'b' && minute >= 5 && minute <= 7;
  return [
    ...Array.from({ length: size }, (_, at) =>
      series({ __name__: 'load', instance: String(at), job: `j${at % 2}` }, size * at + minute),
    ),
    series({ __name__: 'build', instance: '0', version: cluster }, 1),
    ...(hasSecond ? [series({ __name__: 'build', instance: '1', version: 'new' }, 1, minute === 7)] : []),
  ];
}

/** Runs the service, and kills it once. */
async function run(
  groups: ReturnType<typeof plan>['groups'],
  send: (pipeline: Pipeline, minute: number) => Promise<void>,
): Promise<Pipeline> {
  const pipeline = new Pipeline({ groups: [] });
  pipeline.groups = groups;
  await pipeline.startInstance();
  for (let minute = 0; minute <= MINUTES; minute++) {
    pipeline.nowMs = START_MS + minute * MINUTE;
    await send(pipeline, minute);
    for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, pipeline.nowMs);
    if (minute !== 5) continue;
    await pipeline.untilRecorded(pipeline.nowMs);
    await pipeline.endInstance('killed');
    await pipeline.startInstance();
  }
  await pipeline.untilRecorded(pipeline.nowMs);
  await pipeline.endAll();
  return pipeline;
}

function valuesOf(recorded: RecordedValues, text: string): Readonly<Record<string, unknown>> {
  return Object.fromEntries([...recorded].filter(([key]) => key.includes(text)));
}

describe('rules that run for each cluster', () => {
  const global = { name: 'global', rules: recording({ all: 'sum(r:constant)', steps_of_all: WITH_HISTORY.steps }) };
  let together: Pipeline;
  beforeAll(async () => {
    together = await run(plan([...GROUPS, global], NAMES).groups, async (pipeline, minute) => {
      for (const [index, cluster] of CLUSTERS.entries()) {
        await pipeline.write(index % PARTITIONS, scrape(cluster, minute, { cluster }), 'anonymous', cluster);
      }
    });
  });

  test.each(CLUSTERS)('record and alert in cluster %s as they do in it alone, with its label', async (cluster) => {
    const alone = await run(plan(GROUPS, undefined).groups, (pipeline, minute) =>
      pipeline.write(0, scrape(cluster, minute, {})),
    );
    const label = ` cluster ${cluster} `;
    const own = Object.entries(valuesOf(together.recorded(), label)).map(([key, values]) => [
      key.replace(label, ' '),
      values,
    ]);
    expect(own.length).toBeGreaterThan(40);
    expect(Object.fromEntries(own)).toEqual(Object.fromEntries(alone.recorded()));
  });

  test('are read across clusters by other rules, whose subqueries have steps of their own', () => {
    expect(together.recorded().get('4 __name__ r:all ')).toEqual([7 * CLUSTERS.length]);
    expect(together.recorded().get('4 __name__ r:steps_of_all ')).toEqual([10 + 21 + 40]);
  });

  test('spread the clusters over the partitions', () => {
    const hasResults = (partition: number): boolean =>
      together.storage
        .partition('rollups', partition)
        .records.some(({ key }) => Buffer.from(key ?? []).includes(';spread;'));
    expect(Array.from({ length: PARTITIONS }, (_, partition) => partition).filter(hasResults).length).toBeGreaterThan(
      1,
    );
  });

  test('use the cluster label of each tenant, know a single sender by its up, and end with the cluster', async () => {
    const rules = [
      ...recording({ one: '1', own: 'count(r:one{prometheus="p"})' }),
      { alert: 'A', expr: 'r:one', labels: { at: '{{ $externalLabels.prometheus }}' } },
    ];
    const pipeline = await run(plan([{ name: 'g', rules }], NAMES).groups, async (own, minute) => {
      const samples = [{ timestampMs: own.nowMs, value: 1 }];
      for (const prometheus of minute === 0 ? ['p', 'q'] : ['p']) {
        await own.write(0, [{ labels: toLabels({ __name__: 'up', cluster: 'eu', prometheus }), samples }], 'operator');
      }
    });
    expect(valuesOf(pipeline.recorded(), '5 __name__ ')).toMatchObject({
      '5 __name__ r:one cluster eu prometheus p ': [1],
      '5 __name__ r:one cluster eu prometheus q ': ['stale'],
      '5 __name__ ALERTS alertname A alertstate firing at p cluster eu prometheus p ': [1],
      '5 __name__ ALERTS alertname A alertstate firing at q cluster eu prometheus q ': ['stale'],
    });
    expect(valuesOf(pipeline.recorded(), '4 __name__ r:own')).toEqual({
      '4 __name__ r:own cluster eu prometheus p ': [1],
    });
  });

  test('must not set the cluster label', () => {
    const { refused } = plan([{ name: 'g', labels: { cluster: 'x' }, rules: recording({ one: '1' }) }], NAMES);
    expect(refused.map(({ refusal }) => refusal.reason)).toEqual([expect.stringContaining('remove it from the rule')]);
  });

  test('are not evaluated in a store for a backfill, which would mix the clusters', () => {
    const groups = [{ name: 'g', rules: recording({ sum: 'sum(load)', month: 'avg_over_time(r:sum[30d])' }) }];
    const selections = [NAMES, undefined].flatMap((names) => selectionsOf(plan(groups, names).groups, true));
    const ofStream = { kind: 'raw', isSent: true };
    expect(selections).toMatchObject([ofStream, { query: undefined }, ofStream, { query: 'sum(load)' }]);
  });
});
