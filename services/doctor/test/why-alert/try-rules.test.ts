import { afterAll, describe, expect, it } from '@jest/globals';
import type { RuleTrial } from '@tandem/api/rules';
import type { RecordReader } from '@tandem/log';
import type { RuleReport } from '@tandem/rollup/status';
import {
  type BacktestLimits,
  logServer,
  readSeriesNames,
  remoteLog,
  type TrialRequest,
  tryRules,
} from '@tandem/rule-tools';

import { at, DEFAULTS, NO_LIMITS, rulesLog, RUNNING, SETTINGS } from './rules-log.ts';

const log = await rulesLog();
afterAll(() => log.close());

const REQUEST = {
  defaults: DEFAULTS,
  maxWindowMs: 3_600_000,
  scrapeIntervalMs: 15_000,
  aggregated: [],
  clusterLabels: { general: 'cluster', ofTenants: [] },
  isPerCluster: false,
};

describe('pasted rules', () => {
  const trial = (text: string, ...rules: RuleReport[]): Promise<RuleTrial> =>
    tryRules(log, { ...REQUEST, text, running: [{ ...RUNNING, rules }] }, NO_LIMITS);

  it.each([
    ['a file', 'groups:\n- name: x\n  rules:\n  - record: a\n    expr: sum(up)', 5],
    ['JSON', '{"groups":[{"name":"x","rules":[{"record":"a","expr":"sum(up)"}]}]}', 1],
    ['a list of groups', '  - name: x\n    rules:\n    - record: a\n      expr: sum(up)', 4],
    ['a group', 'name: x\nrules:\n- record: a\n  expr: sum(up)', 4],
    ['an indented list of rules', '# mine\n      - record: a\n        expr: sum(up)', 3],
    ['a rule', 'record: a\nexpr: sum(up)', 2],
    ['an expression', '  sum(\njob:up:sum{a="b: c"})', 1],
    ['a recorded name', 'job:groups:sum', 1],
  ])('can be %s', async (_name, text, line) => {
    expect(await trial(text)).toMatchObject({ problems: [], rules: [{ verdict: 'streamed', line }] });
  });

  it('get the position of a problem in the text as it was pasted', async () => {
    expect((await trial('- record: a\n  expr: up\n  typo: 1')).problems).toEqual([
      expect.stringMatching(/^3:3: .*typo/u),
    ]);
  });

  it('replace the running group with their name, and say which other rules they would break', async () => {
    const file = (name: string): string => `groups: [{ name: ${name}, rules: [{ record: a, expr: up offset -1m }] }]`;
    const reader = {
      type: 'recording',
      name: 'b',
      query: 'sum(a)',
      labels: {},
      health: 'ok',
      seriesIn: 1,
      seriesOut: 1,
    } as const;
    expect(await trial(file('g'), reader)).toMatchObject({ plannedWith: 0, warnings: [] });
    const warnings = [expect.stringContaining('The running rule "b" would be refused')];
    expect(await trial(file('other'), reader)).toMatchObject({ plannedWith: 1, warnings });
  });
});

describe('on the past of the log', () => {
  const past = { settings: SETTINGS, tenant: 't', fromMs: at(5), nowMs: at(60) };
  const trial = (
    text: string,
    changes: Partial<TrialRequest> = {},
    limits: BacktestLimits = NO_LIMITS,
    reader: RecordReader = log,
  ): Promise<RuleTrial> =>
    tryRules(
      remoteLog(logServer(reader, NO_LIMITS.signal)),
      { ...REQUEST, text, running: [RUNNING], past, ...changes },
      limits,
    );
  const seriesOf = ({ rules }: RuleTrial): unknown =>
    rules[0]?.run?.series.map(({ name, min, max }) => [name, min, max]);

  it('an alerting rule has its episodes, and the values before its comparison', async () => {
    const result = await trial('alert: High\nexpr: 5 < load\nfor: 2m');
    expect(result.rules[0]?.run).toMatchObject({
      threshold: { operator: '>', value: 5 },
      episodes: [
        { activeAtMs: at(10), firedAtMs: null, endedAtMs: at(12) },
        { activeAtMs: at(40), firedAtMs: at(42), endedAtMs: at(50), value: '9' },
      ],
    });
    expect(seriesOf(result)).toEqual([
      ['load{cluster="prod", host="x"}', '1', '9'],
      ['load{cluster="test", host="y"}', '2', '2'],
    ]);
  });

  it.each([
    ['total * 2', [['{}', '6', '22']]],
    ['count(ALERTS{alertname="Busy"})', [['{}', '1', '1']]],
    ['alert: A\nexpr: total > 100', [['total', '3', '11']]],
  ])('%s reads the running rules', async (text, series) => {
    expect(seriesOf(await trial(text))).toEqual(series);
  });

  it.each([
    ['is asked to', { isPerCluster: true }],
    ['replaces one that does', { running: [{ ...RUNNING, perCluster: true as const }] }],
  ])('a group runs for each cluster if it %s', async (_name, changes) => {
    const result = await trial('name: g\nrules: [{ record: all, expr: sum(load) }]', changes);
    expect(seriesOf(result)).toEqual([
      ['all{cluster="prod"}', '1', '9'],
      ['all{cluster="test"}', '2', '2'],
    ]);
  });

  it('a misspelt metric and a wrong tenant are named', async () => {
    const warnings = ['no series matches {__name__="lode"}'];
    expect(await trial('sum(lode)')).toMatchObject({ rules: [{ warnings, run: { hasUnmatched: true } }] });
    expect((await trial('load', { past: { ...past, tenant: 'u' } })).warnings).toEqual([
      expect.stringContaining('only of t'),
    ]);
  });

  it('a trial that runs out of time keeps what it has read, and says so', async () => {
    let reads = 0;
    const inOnePartition: RecordReader = {
      bounds: log.bounds.bind(log),
      offsetAt: log.offsetAt.bind(log),
      partitions: () => Promise.resolve(1),
      read: (request) => log.read({ ...request, maxBatchBytes: 1 }),
    };
    const result = await trial('load', {}, { ...NO_LIMITS, hasReadEnough: () => ++reads > 3 * 21 }, inOnePartition);
    expect(result).toMatchObject({
      warnings: [expect.stringContaining('ran out of time')],
      rules: [{ run: { toMs: at(20) } }],
    });
  });

  it('samples that no watermark has passed are evaluated if there are no others', async () => {
    const young = await rulesLog(1, false);
    const result = await trial('load', { past: { ...past, fromMs: at(-60), nowMs: at(1) } }, NO_LIMITS, young);
    await young.close();
    expect(result).toMatchObject({
      rules: [{ run: { seriesCount: 2 } }],
      warnings: expect.arrayContaining([expect.stringContaining('so new')]),
    });
  });

  it('the editor gets the names of one tenant', async () => {
    const names = await readSeriesNames(log, { ...SETTINGS, tenant: 't', fromMs: at(60) });
    expect(names.get('load')?.get('host')).toEqual(new Set(['x', 'y']));
    expect((await readSeriesNames(log, { ...SETTINGS, tenant: 'u', fromMs: at(60) })).size).toBe(0);
  });
});
