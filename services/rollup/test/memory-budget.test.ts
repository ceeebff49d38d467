// The oracle is the same service on the same samples, with all the memory that it wants.
import { afterEach, expect, test } from '@jest/globals';
import type { SeriesInput } from '@tandem/remote-write';
import { RulesMemory } from '@tandem/rules/budget';
import { MergeRules } from '@tandem/rules/merge';
import { MemoryBudget } from '@tandem/runtime/memory';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { untilPasses } from '@tandem/testing';

import { snapshotsIn, summaryOf } from './alerting/alerting-pipeline.ts';
import { MINUTE, PARTITIONS, Pipeline, planOf, START_MS } from './pipeline.ts';

const BUDGET_BYTES = 400_000;
/** This has room for the series of all orders, but not for an alert for each. */
const ALERTS_BUDGET_BYTES = 2_000_000;
const PAGES = ['/a', '/b', '/c', '/d'];
const ORDERS = 600;
const BY_PATH = 'sum without (pod) (sum_over_time(requests[2m]))';

let limited: Pipeline;
let oracle: Pipeline;
let budget: MemoryBudget;
let warnings: string[];
/** The source of partition 1 gets its records only after this. */
let slowSource = Promise.resolve();

afterEach(() => Promise.all([limited.endAll(), oracle.endAll()]));

/** Names that begin with a capital are alerts. */
async function start(rules: Record<string, string>, isPerCluster = false, bytes = BUDGET_BYTES): Promise<void> {
  const written = Object.entries(rules).map(([name, expr]) => ({
    [/^[A-Z]/u.test(name) ? 'alert' : 'record']: name,
    expr,
  }));
  limited = new Pipeline({ groups: [] });
  oracle = new Pipeline({ groups: [] });
  budget = new MemoryBudget(bytes);
  limited.budget = budget;
  limited.read = async function* (log, request) {
    for await (const batch of log.read(request)) {
      if (request.topic === 'deduped' && request.partition === 1) await slowSource;
      yield batch;
    }
  };
  warnings = [];
  limited.logger = { ...NO_LOGGER, warn: (_, message) => void warnings.push(message) };
  for (const pipeline of [limited, oracle]) {
    pipeline.groups = planOf({ groups: [{ name: 'g', rules: written }] }, undefined, isPerCluster ? 'g' : undefined);
    await pipeline.startInstance();
  }
}

async function restart(): Promise<void> {
  await limited.endInstance('killed');
  await limited.startInstance();
}

function seriesOf(
  cluster: string,
  paths: readonly string[],
  minute: number,
  metric = 'requests',
): readonly SeriesInput[] {
  return paths.map((path) => ({
    labels: Object.entries({ __name__: metric, cluster, path, pod: 'web' }).map(([name, value]) => ({
      name,
      value,
    })),
    samples: [{ timestampMs: START_MS + minute * MINUTE - 1000, value: minute }],
  }));
}

/** Both clusters send four pages every minute, and the shop also sends orders. */
async function send(from: number, to: number, orders = 0): Promise<void> {
  const ids = Array.from({ length: orders }, (_, id) => `/orders/${from}-${id}`);
  for (const pipeline of [limited, oracle]) {
    for (let minute = from; minute <= to; minute++) {
      pipeline.nowMs = START_MS + minute * MINUTE - 1000;
      await pipeline.write(0, seriesOf('shop', [...PAGES, ...ids], minute), 'anonymous', 'shop');
      await pipeline.write(0, seriesOf('calm', PAGES, minute), 'anonymous', 'calm');
      for (let at = 0; at < PARTITIONS; at++) await pipeline.watermark(at, START_MS + minute * MINUTE);
    }
    await pipeline.untilRecorded(START_MS + to * MINUTE);
  }
}

/** Checks that the oracle has each sample and stale marker too. */
function expectNothingWrong(): void {
  const right = oracle.recorded();
  expect([...limited.recorded()].filter(([key, values]) => values.join() !== right.get(key)?.join())).toEqual([]);
}

/** Returns the minutes in which matching samples of the oracle are missing. */
function gapsIn(series: RegExp): readonly number[] {
  const got = limited.recorded();
  const missing = [...oracle.recorded()].filter(
    ([key, [value]]) => series.test(key) && value !== 'stale' && !got.has(key),
  );
  return [...new Set(missing.map(([key]) => parseInt(key, 10)))].sort((a, b) => a - b);
}

function expectNamed(...names: readonly string[]): Promise<void> {
  return untilPasses('the report', async () => {
    const [shown = []] = (await limited.metrics.read(['tandem_memory_over_budget'])).values();
    const expected = names.map((name) => ({ kind: 'rule', name, tenant: 'anonymous', cluster: 'shop', label: 'path' }));
    expect(shown.map(({ labels }) => labels)).toEqual(expected);
    const rules = limited.reports.flat().flatMap((group) => group.rules);
    const failing = rules.filter(({ lastError }) => lastError?.includes('exceeded the memory budget'));
    expect(failing.map(({ name }) => name)).toEqual(names);
  });
}

test('a rule for each cluster fails in the exploding one alone, is named, and returns by itself', async () => {
  await start({ paths: BY_PATH, total: 'sum(requests)' }, true);
  await send(0, 3);
  await send(4, 5, ORDERS);
  await expectNamed('paths');
  expect(budget.usedBytes).toBeLessThan(BUDGET_BYTES);
  await send(6, 13);
  await expectNamed();
  expectNothingWrong();
  expect(gapsIn(/calm|total/u)).toEqual([]);
  expect(gapsIn(/shop/u)).toEqual([4, 5, 6, 7]);
  expect(warnings.filter((message) => message === 'rule evaluation failed')).toHaveLength(4);
  await untilPasses('the memory to come back', () => expect(budget.usedBytes).toBeLessThan(BUDGET_BYTES / 10));
});

test('what has grown gives way, and not the largest rule', async () => {
  await start({ steady: 'sum(sum_over_time(visits[2h]))', paths: BY_PATH }, true);
  const pages = Array.from({ length: 300 }, (_, id) => `/pages/${id}`);
  await send(0, 1);
  for (let minute = 2; minute <= 14; minute++) {
    for (const pipeline of [limited, oracle])
      await pipeline.write(0, seriesOf('calm', pages, minute, 'visits'), 'anonymous', 'calm');
    await send(minute, minute, minute === 6 ? 120 : 0);
    if (minute === 6) await expectNamed('paths');
  }
  expectNothingWrong();
  expect(gapsIn(/calm/u)).toEqual([]);
});

test('the stale markers that end an explosion do not make a rule give way once more', async () => {
  await start({ paths: BY_PATH }, true);
  await send(0, 3);
  await send(4, 5, 4 * ORDERS);
  await send(6, 6);
  const ids = Array.from({ length: 4 * ORDERS }, (_, id) => `/orders/4-${id}`);
  const marker = { timestampMs: START_MS + 6 * MINUTE + 1000, value: NaN, stale: true };
  const ended = seriesOf('shop', ids, 6).map(({ labels }) => ({ labels, samples: [marker] }));
  for (const pipeline of [limited, oracle]) await pipeline.write(0, ended, 'anonymous', 'shop');
  await send(7, 13);
  expectNothingWrong();
  expect(gapsIn(/shop/u)).toEqual([4, 5, 6, 7]);
});

test('a rule over all clusters records no sum that lacks one, in any partition and across a restart', async () => {
  await start({ paths: 'sum by (path) (sum_over_time(requests[2m]))' });
  await send(0, 3);
  await send(4, 5, ORDERS);
  await restart();
  await send(6, 6, ORDERS);
  await expectNamed('paths');
  await send(7, 13);
  expectNothingWrong();
  expect(gapsIn(/paths/u)).toContain(4);
  expect(gapsIn(/paths/u)).not.toContain(13);
});

test.each([true, false])(
  'its readers fail with it, and no alert resolves (for each cluster: %s)',
  async (isPerCluster) => {
    const rules = {
      paths: BY_PATH,
      smooth: 'sum(sum_over_time(paths[3m]))',
      steps: `sum_over_time(count(${BY_PATH})[3m:1m])`,
      Direct: 'count(paths) > 0',
      Indirect: 'smooth > 0',
    };
    await start(rules, isPerCluster);
    await send(0, 3);
    await send(4, 11, ORDERS);
    await expectNamed(...Object.keys(rules));
    await send(12, 25);
    await expectNamed();
    expectNothingWrong();
    expect(gapsIn(/./u)).not.toContain(25);
  },
);

test('a range over recorded series gives way when their churn fills the history', async () => {
  await start({ paths: 'sum_over_time(requests[1m])', peak: 'max(max_over_time(paths[6m]))' }, true);
  await send(0, 3);
  for (let minute = 4; minute < 10; minute++) await send(minute, minute, ORDERS / 8);
  await send(10, 20);
  expectNothingWrong();
  expect(gapsIn(/calm|paths/u)).toEqual([]);
  expect(gapsIn(/peak/u)).not.toEqual([]);
  expect(gapsIn(/peak/u)).not.toContain(20);
});

test('a long window fails only in the cluster that has grown, and only for minutes', async () => {
  await start({ day: 'sum(sum_over_time(requests[100m]))' }, true);
  await send(0, 15);
  await send(16, 17, ORDERS);
  await expectNamed('day');
  await send(18, 30);
  await expectNamed();
  expect(gapsIn(/calm/u)).toEqual([]);
  expect(gapsIn(/shop/u)).toEqual([16, 17, 18, 19, 20, 21, 22]);
});

test.each([true, false])(
  'a subquery in memory has no result while it lacks a step (for each cluster: %s)',
  async (isPerCluster) => {
    await start({ steps: `sum_over_time(count(${BY_PATH})[30m:1m])` }, isPerCluster);
    await send(0, 15);
    await send(16, 17, ORDERS);
    await send(18, 40);
    await restart();
    await send(41, 44);
    await expectNamed('steps');
    await send(45, 56);
    await expectNamed();
    expectNothingWrong();
    expect(gapsIn(/calm/u)).toEqual([]);
    expect(gapsIn(/steps/u)).not.toContain(52);
  },
);

test('the past of a new long window is not read beyond the budget, and the other rules go on', async () => {
  await start({ total: 'sum(requests)' });
  await send(0, 2);
  await send(3, 3, ORDERS);
  await send(4, 70);
  const rules = [{ record: 'day', expr: 'sum_over_time(requests[1d])' }];
  await limited.endInstance('stopped');
  limited.groups = [...limited.groups, ...planOf({ groups: [{ name: 'new', rules }] })];
  await limited.startInstance();
  await send(71, 74);
  await untilPasses('the fill to fail', async () => {
    expect(await limited.metrics.render()).toContain('tandem_task_failures_total{task="past of new rules"}');
  });
  expectNothingWrong();
  expect(gapsIn(/total/u)).toEqual([]);
});

test('a rule goes on while another part of the process has the larger consumer', async () => {
  await start({ paths: BY_PATH });
  const other = budget.open();
  other.hold(BUDGET_BYTES, BUDGET_BYTES);
  await send(0, 3);
  expect(gapsIn(/./u)).toEqual([]);
  expect(other.mustGiveWay()).toBe(true);
});

test('the tenants that a source still owes count, even without any result', async () => {
  await start({ Never: 'max(requests) < 0' }, false, Infinity);
  await send(0, 2);
  const memory = new RulesMemory(budget, { show: () => () => undefined });
  const { usedBytes } = budget;
  for (const planned of limited.groups)
    new MergeRules(memory).open(planned, true, { waiting: () => [], lanesBehind: () => 10_000 });
  memory.check();
  expect(budget.usedBytes - usedBytes).toBeGreaterThan(1_000_000);
});

/** Describes the matching alerts after the evaluation of a minute. */
function alertsAt(pipeline: Pipeline, minute: number, wanted: RegExp): readonly string[] {
  return snapshotsIn(pipeline)
    .filter(({ timeMs, isSummary }) => timeMs === START_MS + minute * MINUTE && isSummary !== true)
    .flatMap(({ rules }) => rules.flatMap(({ alerts }) => alerts.map(summaryOf)))
    .filter((alert) => wanted.test(alert))
    .sort();
}

test.each([true, false])(
  'a rule with an alert for each id fails alone (for each cluster: %s)',
  async (isPerCluster) => {
    await start({ Each: 'sum_over_time(requests[1m])', Later: 'max(requests) > 4' }, isPerCluster, ALERTS_BUDGET_BYTES);
    await send(0, 3);
    await send(4, 5, ORDERS);
    await restart();
    await send(6, 6, ORDERS);
    await expectNamed('Each');
    expect(alertsAt(limited, 6, /./u)).toEqual(alertsAt(oracle, 6, /^(?!.*orders)/u));
    await send(7, 7);
    await expectNamed();
    expectNothingWrong();
    expect(gapsIn(isPerCluster ? /calm|Later/u : /Later/u)).toEqual([]);
    expect(gapsIn(/Each/u)).toEqual([4, 5, 6]);
  },
);

test('alerts that come and go stop at the budget, and those that are over do not keep their rule failing', async () => {
  await start({ Each: 'sum_over_time(requests[1m])' }, true, ALERTS_BUDGET_BYTES);
  await send(0, 3);
  for (let minute = 4; minute <= 8; minute++) await send(minute, minute, 60);
  await expectNamed('Each');
  expect(alertsAt(limited, 8, /orders/u)).toEqual(alertsAt(oracle, 8, /orders\/[45]-/u));
  await send(9, 9, 1);
  await expectNamed();
  expect(alertsAt(limited, 9, /firing/u)).toEqual(alertsAt(oracle, 9, /firing/u));
});

test('a start with less memory than the stored alerts need leaves the other rules running', async () => {
  await start({ Each: 'sum_over_time(requests[1m])', Later: 'max(requests) > 4' }, true, Infinity);
  await send(0, 3);
  await send(4, 4, ORDERS);
  limited.budget = new MemoryBudget(ALERTS_BUDGET_BYTES);
  await restart();
  await send(5, 5, ORDERS);
  await expectNamed('Each');
  expect(alertsAt(limited, 5, /orders/u).length).toBeLessThan(ORDERS / 2);
  expect(alertsAt(limited, 5, /^(?!.*orders)|resolved/u)).toEqual(alertsAt(oracle, 5, /^(?!.*orders)/u));
});

test.each([true, false])(
  'partials that wait for a slow source give way (for each cluster: %s)',
  async (isPerCluster) => {
    await start({ paths: BY_PATH, smooth: 'sum(sum_over_time(paths[3m]))', total: 'sum(requests)' }, isPerCluster);
    await send(0, 3);
    const slow = Promise.withResolvers<undefined>();
    slowSource = slow.promise;
    await limited.watermark(1, START_MS + 3 * MINUTE + 1);
    const ids = Array.from({ length: 80 }, (_, id) => `/orders/${id}`);
    for (const pipeline of [limited, oracle]) {
      for (let minute = 4; minute <= 20; minute++) {
        pipeline.nowMs = START_MS + minute * MINUTE - 1000;
        await pipeline.write(0, seriesOf('shop', [...PAGES, ...ids], minute), 'anonymous', 'shop');
        await pipeline.write(0, seriesOf('calm', PAGES, minute), 'anonymous', 'calm');
        await pipeline.watermark(0, START_MS + minute * MINUTE);
      }
    }
    await untilPasses('the rule to be named', async () => {
      expect(await limited.metrics.render()).toMatch(/over_budget\{.*name="paths".*label="path"/u);
    }).finally(() => slow.resolve(undefined));
    await send(21, 30);
    await expectNamed();
    expectNothingWrong();
    expect(gapsIn(isPerCluster ? /calm|total/u : /total/u)).toEqual([]);
    expect(gapsIn(/paths/u)).toContain(4);
    expect(gapsIn(/./u)).not.toContain(30);
  },
);
