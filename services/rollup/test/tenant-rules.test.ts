import { afterEach, describe, expect, test } from '@jest/globals';
import { SetPlanner } from '@tandem/rule-sources';
import { until } from '@tandem/testing';

import { rollupSection } from '../src/config.ts';
import { ActiveRules } from '../src/versions/active-rules.ts';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from './pipeline.ts';

type Rules = Readonly<Record<string, string>>;

function plannerOf(rollup: object = {}): SetPlanner {
  return new SetPlanner({
    rollup: rollupSection.parse(rollup),
    alerts: { config_file: 'alertmanager.yml' },
    web: {},
    dedup: { cluster_label: 'cluster', names: { clusters: [], labels: [] }, overrides: [] },
    stream: { samples_retention_time: 360 * MINUTE },
    forward: { targets: [] },
  });
}

/** Names that begin with a capital are alerts. */
function setOf(tenant: string | null, rules: Rules, group: object = {}, isPerCluster = false) {
  const written = Object.entries(rules).map(([name, expr]) => ({
    [/^[A-Z]/u.test(name) ? 'alert' : 'record']: name,
    expr,
  }));
  const text = JSON.stringify({ groups: [{ name: 'g', ...group, rules: written }] });
  return { name: `${tenant ?? 'all'}.yml`, tenant, isPerCluster, text };
}

let pipeline: Pipeline | undefined;
afterEach(async () => {
  await pipeline?.endAll();
  pipeline = undefined;
});

async function start(sets: readonly ReturnType<typeof setOf>[], rollup: object = {}): Promise<Pipeline> {
  const { groups, skipped } = plannerOf(rollup).plan(sets);
  expect(skipped).toEqual([]);
  pipeline = new Pipeline({ groups: [] }, { silentTenants: { forMs: Infinity } });
  pipeline.groups = groups;
  await pipeline.startInstance();
  return pipeline;
}

/** Each tenant sends `load` with the number of the minute, in as many series for each cluster as it is given. */
async function send(
  to: Pipeline,
  minutes: readonly number[],
  tenants: Record<string, Record<string, number>>,
): Promise<void> {
  for (const minute of minutes) {
    const timestampMs = (to.nowMs = START_MS + minute * MINUTE - 1000);
    for (const [tenant, clusters] of Object.entries(tenants)) {
      for (const [cluster, count] of Object.entries(clusters)) {
        const series = Array.from({ length: count }, (_, index) => ({
          labels: Object.entries({ __name__: 'load', cluster, id: String(index), of: tenant }).map(([name, value]) => ({
            name,
            value,
          })),
          samples: [{ timestampMs, value: minute }],
        }));
        await to.write(0, series, tenant);
      }
    }
    for (let partition = 0; partition < PARTITIONS; partition++)
      await to.watermark(partition, START_MS + minute * MINUTE);
    if (minute > 1) await to.untilRecorded(START_MS + minute * MINUTE);
  }
}

const range = (from: number, to: number): number[] => Array.from({ length: to - from + 1 }, (_, at) => from + at);

/** Returns what a tenant got at a minute, by the values of its labels. */
function resultsOf(from: Pipeline, tenant: string, minute: number): Record<string, unknown> {
  const all = from.recorded((headers) => headers['tenant'] === tenant && headers['kind'] === undefined);
  const own = [...all].filter(([key]) => key.startsWith(`${minute} `));
  const nameOf = (key: string): string =>
    key
      .split(' ')
      .slice(1)
      .filter((_, at) => at % 2 === 1)
      .join(' ')
      .trim();
  return Object.fromEntries(own.map(([key, [value]]) => [nameOf(key), value]));
}

function errorsOf(from: Pipeline): Record<string, string | undefined> {
  const rules = from.reports.flat().flatMap((group) => group.rules);
  return Object.fromEntries(
    rules.filter(({ health }) => health === 'err').map(({ name, lastError }) => [name, lastError]),
  );
}

describe('the rules of a tenant', () => {
  test('see only its series, and give no other tenant a result, even a constant or for a silent one', async () => {
    const running = await start([
      setOf('a', { total: 'sum(load)', one: 'vector(1)', none: 'absent(other)', past: 'sum_over_time(total[2m])' }),
      setOf('b', { total: 'count(load)', copy: 'one' }),
    ]);
    await send(running, range(0, 3), { a: { x: 2 }, b: { x: 5 }, c: { x: 1 } });
    expect(resultsOf(running, 'a', 3)).toEqual({ total: 6, one: 1, none: 1, past: 10 });
    expect(resultsOf(running, 'b', 3)).toEqual({ total: 5 });
    await send(running, range(4, 11), { b: { x: 5 } });
    expect(resultsOf(running, 'a', 11)).toMatchObject({ one: 1, none: 1 });
    expect(running.recorded((headers) => headers['tenant'] === 'c').size).toBe(0);
  });

  test('read the results of shared rules, also over time and at another interval, across a restart', async () => {
    const own = {
      twice: '2 * shared',
      recent: 'sum_over_time(shared[3m])',
      earlier: 'shared offset 2m',
      lacking: 'absent_over_time(shared{of="b"}[3m])',
    };
    const running = await start([setOf(null, { shared: 'sum by (of) (load)' }), setOf('a', own, { interval: '2m' })]);
    await send(running, range(0, 5), { a: { x: 2 }, b: { x: 5 } });
    await running.endInstance('stopped');
    await running.startInstance();
    await send(running, range(6, 7), { a: { x: 2 }, b: { x: 5 } });
    const minute = START_MS % (2 * MINUTE) === 0 ? 6 : 7;
    expect(resultsOf(running, 'a', minute)).toEqual({
      'shared a': 2 * minute,
      'twice a': 4 * minute,
      'recent a': 6 * (minute - 1),
      'earlier a': 2 * (minute - 2),
      'lacking b': 1,
    });
    expect(resultsOf(running, 'b', minute)).toEqual({ 'shared b': 5 * minute });
  });

  test('change neither the id, the primary nor the query offset of a shared group', () => {
    const shared = setOf(null, { shared: 'sum(load)', slow: 'max_over_time(shared[5m])', Firing: 'count(ALERTS) > 9' });
    const own = setOf('a', { recent: 'sum_over_time(shared[3m])', High: 'recent > 1' }, { query_offset: '10m' });
    const [alone, beside] = [[shared], [shared, own]].map((sets) => plannerOf().plan(sets).groups[0]);
    expect([beside?.id, beside?.primary, beside?.group.queryOffsetMs]).toEqual([alone?.id, alone?.primary, 0]);
  });

  test('raise alerts for it alone, and neither they nor the shared rules count the other side’s', async () => {
    const shared = setOf(null, { Shared: 'sum(load)', shared_alerts: 'count(ALERTS)' });
    // Eight tenants are enough for every partition to evaluate one of their groups.
    const tenants = ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h'];
    const own = tenants.map((tenant) => setOf(tenant, { Own: 'load', own_alerts: 'count(ALERTS)' }));
    const running = await start([shared, ...own]);
    const sent = Object.fromEntries([...tenants, 'other'].map((tenant) => [tenant, { x: 2 }]));
    await send(running, range(0, 2), sent);
    await running.endInstance('stopped');
    await running.startInstance();
    await send(running, [3], sent);
    for (const tenant of tenants)
      expect(resultsOf(running, tenant, 3)).toMatchObject({ shared_alerts: 1, own_alerts: 2 });
    expect(Object.keys(resultsOf(running, 'other', 3)).join()).not.toMatch(/own/iu);
  });

  test('do not continue a group that another tenant has removed', () => {
    const rules = new ActiveRules(plannerOf().plan([setOf('a', { High: 'load > 1' })]));
    rules.replace(plannerOf().plan([setOf('b', { High: 'load > 1' })]));
    expect(rules.groups.map(({ group }) => group.tenant)).toEqual(['b']);
  });

  test('fail beyond its limits while all others go on, and work again once the series have gone', async () => {
    const own = { wide: 'sum(load)', Wide: 'sum(load) < 0', narrow: 'sum(load{id="0"})', many: 'load{id=~"[0-2]"}' };
    const sets = [setOf(null, { shared: 'count(load)' }), setOf('a', own), setOf('b', { wide: 'sum(load)' })];
    const running = await start(sets, { tenants: [{ tenant: 'a', max_series: 3, max_results: 2 }] });
    await send(running, range(0, 2), { a: { x: 4 }, b: { x: 4 } });
    expect(resultsOf(running, 'a', 2)).toEqual({ shared: 4, narrow: 2 });
    expect(resultsOf(running, 'b', 2)).toEqual({ shared: 4, wide: 8 });
    const tooWide = expect.stringContaining("a selector of load exceeded the tenant's max_series of 3");
    expect(errorsOf(running)).toEqual({ wide: tooWide, Wide: tooWide, many: 'exceeded limit of 2 with 3 series' });

    let minute = 2;
    const hasRecovered = async (): Promise<boolean> => {
      await send(running, [++minute], { a: { x: 2 } });
      return 'wide' in resultsOf(running, 'a', minute);
    };
    await until(hasRecovered, { what: 'the wide rule to work again' });
    expect(resultsOf(running, 'a', minute)).toMatchObject({ wide: 2 * minute });
    expect(errorsOf(running)).toEqual({});
  });

  test('that run for each cluster fail only in the cluster for which there was no room', async () => {
    const running = await start([setOf('a', { total: 'sum(load)' }, {}, true)], { tenant_limits: { max_series: 3 } });
    await send(running, range(0, 3), { a: { x: 2, y: 2 }, b: { x: 1 } });
    expect(resultsOf(running, 'a', 2)).toEqual({ 'total x': 4 });
    expect(resultsOf(running, 'b', 2)).toEqual({});
    expect(errorsOf(running)).toEqual({ total: expect.stringContaining('max_series of 3') });
  });

  test.each<[Rules, object, RegExp]>([
    [{ x: 'rate(load[2h])' }, {}, /may look back no further than rollup.max_window \(1h\)/u],
    [{ x: 'load' }, { interval: '1s' }, /min_interval of 10s/u],
    [{ x: 'max_over_time(load[5m:1s])' }, {}, /min_interval of 10s/u],
    [{ x: 'load' }, { query_offset: '2h' }, /query offsets are limited/u],
    [{ x: 'load', y: 'load', z: 'load' }, {}, /has 3 rules, and its max_rules is 2/u],
    [{ shared: 'vector(1)' }, {}, /a shared rule records "shared"/u],
    [{ x: 'slow' }, {}, /cannot read the shared rule "slow", because it reads earlier results/u],
  ])('are left out with a reason: %j %j', (rules, group, reason) => {
    const shared = setOf(null, { shared: 'sum(load)', slow: 'max_over_time(shared[5m])' });
    const { skipped = [] } = plannerOf({ tenant_limits: { max_rules: 2 } }).plan([shared, setOf('a', rules, group)]);
    expect(skipped.map(({ refusal }) => refusal.reason)).toEqual([expect.stringMatching(reason)]);
  });

  test('make their set broken if one cannot run, unless rollup.unsupported is skip', () => {
    const set = setOf('a', { fine: 'load', long: 'rate(load[2h])' });
    expect(plannerOf().problemOf(set)).toMatch(/^a.yml: group "g", rule "long", .*rollup.max_window/u);
    expect(plannerOf({ unsupported: 'skip' }).problemOf(set)).toBeNull();
  });
});
