import { describe, expect, test } from '@jest/globals';
import { fingerprintOf } from '@tandem/prometheus/series';
import { GroupAlerts, type RuleAlerts } from '@tandem/rules/alerts';
import { readRuleFile } from '@tandem/rules/files';
import type { PlannedGroup } from '@tandem/rules/groups';
import { type Inputs, planGroups } from '@tandem/rules/planning';
import { encodeSnapshot } from '@tandem/rules/snapshots';

import { selectionsOf } from '../../src/backfill/selections.ts';
import { RuleRunner, type Tick } from '../../src/offline/rule-runner.ts';
import { MINUTE, START_MS } from '../pipeline.ts';
import { type Reading, summaryOf } from './alerting-pipeline.ts';

function planOf(group: object, maxWindowMs = Infinity): readonly PlannedGroup[] {
  const text = JSON.stringify({ groups: [{ name: 'g', ...group }] });
  const file = readRuleFile(text, 'rules.yml', { intervalMs: MINUTE, queryOffsetMs: 0, withAlerting: true });
  if (!file.ok) throw new Error(JSON.stringify(file.problems));
  return planGroups(file.groups, { maxWindowMs }).groups;
}

/** Evaluates a group once a minute. Each series has a value for each minute. */
function run(group: object, series: readonly (readonly [Reading[0], readonly number[]])[]): readonly Tick[] {
  const runner = new RuleRunner(planOf(group));
  for (const [byName, values] of series) {
    const labels = Object.entries(byName).map(([name, value]) => ({ name, value }));
    const { high, low } = fingerprintOf(labels);
    const id = runner.input.open(high, low, labels);
    for (const [minute, value] of id < 0 ? [] : values.entries())
      runner.input.add(id, START_MS + minute * MINUTE, value);
  }
  runner.begin({ fromMs: () => START_MS, external: { externalLabels: [], externalUrl: 'http://t.invalid/p' } });
  return [...runner.advance(START_MS + (Math.max(...series.map(([, { length }]) => length)) - 1) * MINUTE)];
}

const rulesOf = (tick: Tick | undefined): readonly RuleAlerts[] => tick?.alerts?.snapshot.rules ?? [];
const stateAt = (tick: Tick): string =>
  rulesOf(tick)
    .flatMap(({ error, alerts }) => [error, ...alerts.map(summaryOf)].filter(Boolean))
    .join('; ');
const x = (host: string): Reading[0] => ({ __name__: 'x', host });

describe('an evaluation that fails', () => {
  test('leaves the alerts as they were, so that for goes on', () => {
    const rules = [{ alert: 'A', expr: 'x > 0', for: '2m', labels: { host: 'all' } }];
    expect(
      run({ rules }, [
        [x('a'), [1, 1, 1]],
        [x('b'), [0, 1, 0]],
      ]).map(stateAt),
    ).toEqual([
      'A all pending 0 - -',
      'vector contains metrics with the same labelset after applying alert labels; A all pending 0 - -',
      'A all firing 0 2 -',
    ]);
  });

  test('forgets them if they exceed the limit, which counts those that are kept firing', () => {
    const rules = [{ alert: 'A', expr: 'x > 0', keep_firing_for: '5m' }];
    expect(
      run({ limit: 1, rules }, [
        [x('a'), [1, 0, 0]],
        [x('b'), [0, 1, 1]],
      ]).map(stateAt),
    ).toEqual(['A a firing 0 0 -', 'exceeded limit of 1 with 2 alerts', 'A b firing 2 2 -']);
  });
});

describe('after an edit', () => {
  const busy = { alert: 'A', expr: 'x > 0', for: '1m' };
  const quiet = { ...busy, expr: 'x > 5' };
  const other = { ...busy, expr: 'y > 0' };

  /** Evaluates one version for two minutes and the other for two more. A rule finds the metric that exceeds 0. */
  function edited(before: readonly object[], after: readonly object[]): readonly string[] {
    const alerts = new GroupAlerts();
    const snapshots = [before, before, after, after].flatMap((rules, minute) =>
      planOf({ rules }).map((group) => {
        const evaluation = alerts.begin(group, true, { timeMs: START_MS + minute * MINUTE, lanes: ['t'] }).get('t');
        for (const planned of group.rules) {
          const { text, alerting } = planned.rule;
          const found = text.endsWith('> 0') ? [{ labels: [{ name: 'of', value: text.charAt(0) }], value: 1 }] : [];
          if (alerting) evaluation?.run({ ...planned, program: () => found }, alerting, {} as Inputs);
        }
        return evaluation?.finish().snapshot.rules ?? [];
      }),
    );
    const last = snapshots.at(-1) ?? [];
    expect(new Set(last.map(({ key }) => key)).size).toBe(last.length);
    return last.flatMap((rule) => rule.alerts.map(summaryOf)).toSorted();
  }

  test.each([
    ['for is raised', [busy], [{ ...busy, for: '1h' }], []],
    ['a namesake is inserted above its rule', [busy], [quiet, busy], []],
    ['a namesake above its rule is removed', [quiet, busy], [busy], []],
    ['a firing namesake above its rule is removed', [other, busy], [busy], ['A y resolved 0 1 2']],
    ['namesakes change places', [other, busy], [busy, other], ['A y firing 0 1 -']],
    [
      'its rule is edited and a namesake moves up',
      [busy, other],
      [other, { ...busy, expr: 'x * 2 > 0' }],
      ['A y firing 0 1 -'],
    ],
  ])('a firing alert goes on if %s', (_, before, after, others) => {
    expect(edited(before, after)).toEqual(['A x firing 0 1 -', ...others]);
  });
});

describe('the replicas’ own ALERTS', () => {
  test('are read, and count once if one of Tandem’s has the same labels', () => {
    const theirs = (alertname: string): Reading[0] => ({
      __name__: 'ALERTS',
      alertname,
      alertstate: 'firing',
      cluster: 'c',
    });
    const rules = [
      { alert: 'A', expr: 'x > 0' },
      { record: 'n', expr: 'count by (alertname) (ALERTS)' },
    ];
    const ticks = run({ rules }, [
      [x('a'), [1, 0]],
      [theirs('A'), [1, 1]],
      [{ __name__: 'ALERTS', alertname: 'A', alertstate: 'firing', host: 'a' }, [1, 1]],
      [theirs('B'), [1, 1]],
    ]);
    const counts = ticks.map(({ elements }) =>
      elements
        .flatMap(({ labels: [name, alert], value }) => (name?.value === 'n' ? [[alert?.value, value]] : []))
        .sort(),
    );
    expect(counts).toEqual([
      [
        ['A', 2],
        ['B', 1],
      ],
      [
        ['A', 2],
        ['B', 1],
      ],
    ]);
  });
});

test('a backfill copies the past of an alert from the store, and does not take its expression for it', () => {
  const rules = [
    { alert: 'A', expr: 'x > 0', for: '5m' },
    { record: 'n', expr: 'count_over_time(ALERTS[7d])' },
  ];
  const computed = selectionsOf(planOf({ rules }, 60 * MINUTE), false).filter(({ kind }) => kind !== 'raw');
  expect(computed).toMatchObject([
    { query: expect.stringMatching(/^\{.*"ALERTS".*alertname"?="A"\}$|^ALERTS\{alertname="A"\}$/u) },
  ]);
});

describe('a template', () => {
  const expanded = (text: string): { readonly text: string | undefined; readonly failures: unknown } => {
    const [tick] = run({ rules: [{ alert: 'A', expr: 'x', annotations: { text } }] }, [[x('a'), [1]]]);
    return { text: rulesOf(tick)[0]?.alerts[0]?.annotations[0]?.value, failures: tick?.alerts?.templateFailures };
  };

  test.each([['{{ query $labels.__name__ }}'], ['{{ printf "x{host=\'%s\'}" (toLower "a\',other!=\'b") | query }}']])(
    'yields an error, which is counted, for the unplanned query of %s',
    (template) => {
      const problem: unknown = expect.stringContaining('this query is not computed on the stream');
      expect(expanded(template)).toEqual({ text: problem, failures: [{ rule: 'A', problem }] });
    },
  );

  // promtool gives these two functions no URL, so it cannot judge them.
  test('has the external URL and its path', () => {
    expect(expanded('{{ externalURL }} {{ pathPrefix }}')).toEqual({ text: 'http://t.invalid/p /p', failures: [] });
  });

  test('is cut where the alert would no longer fit in a record', () => {
    const { text, failures } = expanded('{{ range 200000 }}ab{{ end }}');
    expect([text?.length, failures]).toEqual([100_000, [{ rule: 'A', problem: expect.stringContaining('are cut') }]]);
  });
});

describe('a snapshot', () => {
  test('keeps a resolved alert for 15 minutes, and is a few bytes without any', () => {
    const ticks = run({ rules: [{ alert: 'A', expr: 'x > 0' }] }, [[x('a'), [1, ...Array<number>(17).fill(0)]]]);
    expect(ticks.slice(-2).map(stateAt)).toEqual(['A a resolved 0 0 1', '']);
    const address = { group: '', topic: '', partition: 0 };
    const records = ticks.slice(-1).flatMap(({ alerts }) => (alerts ? encodeSnapshot(alerts.snapshot, address) : []));
    expect(records).toHaveLength(1);
    expect(records[0]?.value?.length).toBeLessThan(64);
  });
});
