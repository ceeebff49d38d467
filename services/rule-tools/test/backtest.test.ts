import { expect, test } from '@jest/globals';
import { MemoryLog } from '@tandem/log/memory';
import { MINUTE, PARTITIONS, Pipeline, START_MS } from '@tandem/rollup/test/pipeline';
import { readRuleFile } from '@tandem/rules/files';
import { toLabels } from '@tandem/rules/test/prometheus/recording';

import { backtestLog, type BacktestLogOptions, type BacktestReport } from '../src/backtest/backtest-log.ts';

const GROUPS = [
  {
    name: 'running',
    rules: [
      { record: 'total', expr: 'sum(load)' },
      { record: 'unread', expr: 'other' },
    ],
  },
  {
    name: 'tried',
    rules: [
      { alert: 'Busy', expr: 'total > 2', for: '3m', annotations: { text: '{{ $value }}' } },
      { record: 'mean', expr: 'avg_over_time(total[4m])' },
      { record: 'typo', expr: 'lode{host="a"}' },
      { record: 'refused', expr: 'load @ 1' },
    ],
  },
];
const at = (minute: number): number => START_MS + minute * MINUTE;

/** Writes an hour of two hosts, whose load is high from minute 28 to 34, at minute 40, and from minute 50 on. */
async function logOf(delayOfB = 0): Promise<Pipeline> {
  const pipeline = new Pipeline({ groups: [] });
  const write = async (partition: number, minute: number): Promise<void> => {
    const isHigh = (minute >= 28 && minute < 35) || minute === 40 || minute >= 50;
    const samples = [{ timestampMs: at(minute), value: isHigh ? minute : 1 }];
    const labelsOf = (value: string) => [
      { name: '__name__', value },
      { name: 'host', value: String(partition) },
    ];
    if (minute >= 0)
      await pipeline.write(
        partition,
        ['load', 'other'].map((name) => ({ labels: labelsOf(name), samples })),
      );
  };
  for (let minute = 0; minute <= 60; minute++) {
    pipeline.nowMs = at(minute);
    await write(0, minute);
    await write(1, minute - delayOfB);
    for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, at(minute));
  }
  return pipeline;
}

async function run(pipeline: Pipeline, options: Partial<BacktestLogOptions> = {}): Promise<BacktestReport> {
  const defaults = { intervalMs: MINUTE, queryOffsetMs: 0, withAlerting: true };
  const file = readRuleFile(JSON.stringify({ groups: GROUPS }), 'rules.yml', defaults);
  const log = new MemoryLog(pipeline.storage);
  return backtestLog({
    log,
    topic: 'deduped',
    groups: file.ok ? file.groups : [],
    isTried: ({ name }) => name === 'tried',
    tenant: 'anonymous',
    fromMs: at(30),
    toMs: at(90),
    settledMs: 0,
    defaultStepMs: MINUTE,
    maxDecodedBytes: 1 << 20,
    listed: 10,
    onProgress: () => undefined,
    signal: new AbortController().signal,
    ...options,
  }).finally(() => log.close());
}

/** Reads one record at a time, and evaluates as soon as the watermarks allow. */
function inSmallSteps({ storage }: Pipeline): Partial<BacktestLogOptions> {
  const log = new MemoryLog(storage);
  const read = log.read.bind(log);
  return {
    heldSamples: 1,
    log: Object.assign(log, { read: (request: Parameters<typeof read>[0]) => read({ ...request, maxBatchBytes: 1 }) }),
  };
}

test('shows when an alert was pending and fired, and what rules record, with the rules that they read', async () => {
  const { rules, ...report } = await run(await logOf());
  expect(report).toMatchObject({ logBeginsMs: undefined, evaluatedToMs: at(60), isFinished: true, lateSamples: 0 });
  const [busy, mean, typo, refused] = rules;
  expect(busy).toMatchObject({ evaluations: 31, activated: 3, fired: 2, unmatched: [], reachMs: 8 * MINUTE });
  expect(busy?.episodes).toMatchObject([
    { activeAtMs: at(28), firedAtMs: at(31), endedAtMs: at(35), value: 62, annotations: [{ value: '62' }] },
    { activeAtMs: at(40), firedAtMs: undefined, endedAtMs: at(41) },
    { activeAtMs: at(50), firedAtMs: at(53), endedAtMs: undefined },
  ]);
  expect(mean?.series).toMatchObject([{ min: 2, max: 117, last: 117 }]);
  expect(mean?.series[0]?.points[0]).toEqual([at(30), (2 + 56 + 58 + 60) / 4]);
  expect(typo).toMatchObject({ mostAtOnce: 0, unmatched: ['{__name__="lode",host="a"}'] });
  expect(refused).toMatchObject({ evaluations: 0, refusal: expect.stringContaining('@ modifier') });
});

test('gives the same results if it frees samples as it goes, and its progress only rises', async () => {
  const pipeline = await logOf();
  const shares: number[] = [];
  const options = { toMs: at(60), onProgress: (share: number) => shares.push(share) };
  expect(await run(pipeline, { ...inSmallSteps(pipeline), ...options })).toEqual(await run(pipeline, { toMs: at(60) }));
  expect(shares).toEqual(shares.toSorted((a, b) => a - b));
  expect(shares.at(-1)).toBe(1);
});

test('uses late samples while it can hold them, and counts them otherwise', async () => {
  const pipeline = await logOf(3);
  const held = await run(pipeline, { toMs: at(45) });
  expect(held.rules).toEqual((await run(await logOf(), { toMs: at(45) })).rules);
  expect((await run(pipeline, inSmallSteps(pipeline))).lateSamples).toBeGreaterThan(20);
});

test('lists the alerts that fired first, and counts all', async () => {
  const [busy] = (await run(await logOf(), { listed: 2 })).rules;
  expect(busy).toMatchObject({ activated: 3, episodes: [{ firedAtMs: at(31) }, { firedAtMs: at(53) }] });
});

test('says where the log begins, and evaluates nothing before', async () => {
  const pipeline = await logOf();
  expect(await run(pipeline, { fromMs: at(-300) })).toMatchObject({
    logBeginsMs: at(0),
    rules: { 0: { evaluations: 61 } },
  });
  const other = { logBeginsMs: Infinity, evaluatedToMs: -Infinity, otherTenants: ['anonymous'] };
  expect(await run(pipeline, { tenant: 'other' })).toMatchObject(other);
});

test('keeps what it has if it is stopped', async () => {
  const stop = new AbortController();
  const onProgress = (share: number): void => {
    if (share > 0.9) stop.abort();
  };
  const report = await run(await logOf(), { toMs: at(60), signal: stop.signal, onProgress });
  expect(report).toMatchObject({ isFinished: false, rules: { 0: { episodes: { 0: { firedAtMs: at(31) } } } } });
  expect(report.evaluatedToMs).toBeLessThan(at(60));
});

test('runs a rule for each cluster under the label of the tenant, also where it selects nothing', async () => {
  const pipeline = new Pipeline({ groups: [] });
  pipeline.nowMs = at(30);
  const samples = [{ timestampMs: at(30), value: 1 }];
  for (const [site, metric] of [
    ['a', 'load'],
    ['b', 'other'],
  ] as const) {
    await pipeline.write(0, [{ labels: toLabels({ __name__: metric, site }), samples }], 'anonymous', site);
  }
  for (let partition = 0; partition < PARTITIONS; partition++) await pipeline.watermark(partition, at(32));
  const text = 'groups: [{ name: tried, rules: [{ record: gone, expr: absent(load) }] }]';
  const file = readRuleFile(text, 'rules.yml', { intervalMs: MINUTE, queryOffsetMs: 0 });
  const perCluster = { general: 'cluster', ofTenants: [{ tenant: 'anonymous', label: 'site' }] };
  const { rules } = await run(pipeline, {
    groups: file.ok ? file.groups.map((group) => ({ ...group, perCluster })) : [],
  });
  expect(rules).toMatchObject([{ unmatched: [], series: [{ labels: toLabels({ __name__: 'gone', site: 'b' }) }] }]);
});
