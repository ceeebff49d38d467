import { readFileSync } from 'node:fs';

import { expect, test } from '@jest/globals';
import { readRuleFile } from '@tandem/rules/files';
import { pathOf } from '@tandem/rules/test/conformance/test-files';
import { readTestFile } from '@tandem/rules/test-file';
import { promtool3, runPromtoolOn } from '@tandem/testing';
import { peerAnswers } from '@tandem/testing/suites';

import { runUnitTest, type TestFailure } from '../src/unit-tests/run-test.ts';

const answers = await peerAnswers(import.meta.url, promtool3);

const RULES = `
groups:
  - name: early
    interval: 1h
    rules:
      - { record: seen, expr: total }
      - { record: total, expr: sum(load) }
      - { record: peak, expr: 'max_over_time((2 * load)[10m:2m])' }
      - { record: twice, expr: sum(twin) }
      - { record: twice, expr: max(twin) }
      - alert: Busy
        expr: total > 2
        for: 2m
        labels: { region: '{{ $externalLabels.region }}' }
        annotations: { text: '{{ $value }} at {{ $externalURL }}' }
  - name: delayed
    query_offset: 1m
    rules: [{ alert: Delayed, expr: load > 2 }]
  - name: late
    rules: [{ record: copy, expr: total }]
`;
const LOAD = { series: 'load{host="a"}', values: '0+1x9 stale' };
const BUSY = { exp_labels: { region: 'eu' }, exp_annotations: { text: '5 at http://tandem' } };

const input = (values: string, series = 'x'): object => ({ input_series: [{ series, values }] });
const alerts = (alertname: string, time: string, ...expected: readonly object[]): object => ({
  alert_rule_test: [{ alertname, eval_time: time, exp_alerts: expected }],
});
const gives = (expr: string, time: string, ...expected: readonly object[]): object => ({
  promql_expr_test: [{ expr, eval_time: time, exp_samples: expected }],
});

function failuresOf(text: string, rules: string): readonly TestFailure[] {
  const read = readTestFile(text);
  const file = readRuleFile(rules, 'rules.yml', { intervalMs: 60_000, queryOffsetMs: 0, withAlerting: true });
  if (!file.ok) throw new Error(JSON.stringify(file.problems));
  return read.ok ? read.file.tests.flatMap((each) => runUnitTest(each, read.file, file.groups)) : read.problems;
}

test.each<[string, object, failure?: string | undefined, file?: object]>([
  ['a pending alert', alerts('Busy', '4m59s')],
  ['a firing alert', alerts('Busy', '5m30s', BUSY)],
  ['an annotation that differs', alerts('Busy', '6m', BUSY), 'the alert Busy at 6m is not as expected'],
  ['an alert that was not expected', alerts('Busy', '5m'), 'not as expected'],
  ['an alert that has ended', alerts('Busy', '10m')],
  ['an alert without a name', alerts('', '1m'), 'has no alertname'],
  ['an alert that a query offset holds back', alerts('Delayed', '3m')],
  ['an alert after its query offset', alerts('Delayed', '4m', { exp_labels: { host: 'a' } })],
  ['the series of alerts', gives('count(ALERTS{alertstate="pending"})', '3m', { value: 1 })],
  ['a series that the test supplies for a rule', { ...input('5x9', 'total'), ...alerts('Busy', '2m', BUSY) }],
  ['a rule that reads a later one', gives('seen', '3m', { labels: 'seen', value: 2 })],
  [
    'the order of groups',
    gives('copy', '3m', { labels: 'copy', value: 2 }),
    undefined,
    { group_eval_order: ['late', 'early'] },
  ],
  ['a stale result', gives('total', '10m')],
  ['a range of results', gives('sum_over_time(total[2h])', '20m', { value: 45 })],
  ['a subquery in a rule', gives('peak', '5m', { labels: 'peak{host="a"}', value: 8 })],
  ['the steps of a subquery before the start', gives('count_over_time(vector(1)[10m:])', '1m', { value: 10 })],
  ['samples after the last evaluation', { interval: '10s', ...gives('sum(load)', '1m20s', { value: 6 }) }],
  [
    'a start time',
    { start_timestamp: '2024-01-01T00:00:07Z', ...gives('timestamp(total)', '1m', { value: 1_704_067_267 }) },
  ],
  ['a scalar', gives('1 + 1', '0', { labels: '{}', value: 2 })],
  ['a range as a result', gives('load[1m]', '0'), 'not a vector or scalar'],
  ['other labels', gives('load', '1m', { labels: 'load', value: 1 }), 'not as expected'],
  ['the last bit', gives('0.1 + 0.2', '0', { value: 0.3 }), 'not as expected'],
  ['the last bit, if fuzzy', gives('0.1 + 0.2', '0', { value: 0.3 }), undefined, { fuzzy_compare: true }],
  ['gaps and falling values', { ...input('_x2 9-2x2 _ -1e1'), ...gives('sum_over_time(x[9m])', '6m', { value: 11 }) }],
  ['a step without a count', input('1+2'), '1+2 is not a value'],
  ['a matcher in a series', input('1', 'x{a=~"b"}'), 'cannot read the series'],
  ['an unknown field of a histogram', input('{{bucket:[1]}}'), 'is not a histogram'],
  [
    'two rules that record one series',
    { input_series: ['a', 'b'].map((a) => ({ series: `twin{a="${a}"}`, values: '1' })) },
    'the rule twice fails at 0s',
  ],
  ['a misspelt key', { alert_rule_tests: [] }, 'field alert_rule_tests not found'],
])('the verdict is that of promtool for %s', async (...[, own, failure, file]) => {
  const external = { external_labels: { region: 'eu' }, external_url: 'http://tandem' };
  const tests = [{ input_series: [LOAD], ...external, ...own }];
  const text = JSON.stringify({
    rule_files: ['rules.yml'],
    group_eval_order: ['early', 'delayed', 'late'],
    tests,
    ...file,
  });
  const files = { 'rules.yml': RULES, 'test.yml': text };
  const exitCode = await answers.ask(
    files,
    async () => (await runPromtoolOn(files, 'test', 'rules', 'test.yml')).exitCode,
  );
  expect(exitCode).toBe(failure === undefined ? 0 : 1);
  const messages = failuresOf(text, RULES).map(({ message }) => message);
  expect(messages).toHaveLength(exitCode ?? 0);
  expect(messages.join()).toContain(failure ?? '');
});

test.each(['values', 'windows', 'corners'])('the conformance tests of %s pass, as they do in promtool', (name) => {
  const [tests = '', rules = ''] = [`${name}.test.yml`, `${name}.yml`].map((file) =>
    readFileSync(pathOf(file), 'utf8'),
  );
  expect(failuresOf(tests, rules)).toEqual([]);
});

test('a test does not pass for want of a rule that Tandem cannot compute', () => {
  const rules = 'groups: [{ name: a, rules: [{ record: r, expr: x @ 1 }, { alert: A, expr: r }] }]';
  const tests = [alerts('A', '1m'), gives('r', '1m'), gives('1', '1m', { value: 1 })];
  expect(failuresOf(JSON.stringify({ tests }), rules).map(({ message }) => message)).toEqual([
    expect.stringContaining('the alert A at 1m: Tandem cannot compute the rule A (rules.yml:1)'),
    expect.stringContaining('r at 1m: Tandem cannot compute the rule r (rules.yml:1)'),
  ]);
});
