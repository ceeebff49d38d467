import { readFileSync } from 'node:fs';

import { describe, expect, test } from '@jest/globals';
import { promtool3, type PromtoolResult, runPromtoolOn } from '@tandem/testing';
import { peerAnswers } from '@tandem/testing/suites';

import { FAILING_RULES, failingRuleFile, SERIES } from './failing-rules.ts';
import { pathOf, TEST_FILES } from './test-files.ts';

const answers = await peerAnswers(import.meta.url, promtool3);

function testRules(files: Readonly<Record<string, string>>): Promise<PromtoolResult> {
  const tests = Object.keys(files).filter((name) => name.endsWith('test.yml'));
  return answers.ask(files, async () => {
    const { exitCode, output } = await runPromtoolOn(files, 'test', 'rules', ...tests);
    // promtool lists the errors, and the series that collide, in any order.
    return {
      exitCode,
      output: output
        .replaceAll(/\[\{.*\}\]/gu, '[…]')
        .split('\n')
        .sort()
        .join('\n'),
    };
  });
}

describe('promtool confirms that', () => {
  test('rules record what the test files expect', async () => {
    const names = TEST_FILES.flatMap((name) => [`${name}.yml`, `${name}.test.yml`]);
    const files = Object.fromEntries(names.map((name) => [name, readFileSync(pathOf(name), 'utf8')]));
    expect(await testRules(files)).toMatchObject({ exitCode: 0 });
  });

  test('the failing rules fail with the expected errors', async () => {
    const series = SERIES.map((one) => ({ series: one, values: '1x5' }));
    const tests = [{ input_series: series, promql_expr_test: [{ expr: 'up{job="c"}', eval_time: '0m' }] }];
    const { output } = await testRules({
      'rules.yml': failingRuleFile(),
      'test.yml': JSON.stringify({ rule_files: ['rules.yml'], tests }),
    });
    const errors = new Map(
      Array.from(output.matchAll(/rule: failing:(\d+), .*? err: (.*)/gu), ([, rule, error]) => [Number(rule), error]),
    );
    expect([...errors.keys()].toSorted((a, b) => a - b)).toEqual([...FAILING_RULES.keys()]);
    for (const [index, { problem }] of FAILING_RULES.entries()) expect(errors.get(index)).toContain(problem);
  });
});
