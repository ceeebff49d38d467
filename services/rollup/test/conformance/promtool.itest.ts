import { writeFileSync } from 'node:fs';
import path from 'node:path';

import { afterAll, expect, test } from '@jest/globals';
import { promtool3, runPromtool, tempDir } from '@tandem/testing';
import { requires } from '@tandem/testing/suites';

import { FAILING_RULES, failingRuleFile, SERIES } from './failing-rules.ts';
import { pathOf, TEST_FILES } from './test-files.ts';

const describeWith = await requires(promtool3);

describeWith('promtool confirms that', () => {
  const dir = tempDir('failing-rules');
  afterAll(() => dir.remove());

  test('rules record what the test files expect', async () => {
    const files = TEST_FILES.map((name) => pathOf(`${name}.test.yml`));
    expect(await runPromtool('test', 'rules', ...files)).toMatchObject({ exitCode: 0 });
  });

  test('the failing rules fail with the expected errors', async () => {
    const [rules, tests] = ['rules.yml', 'test.yml'].map((name) => path.join(dir.path, name)) as [string, string];
    const series = SERIES.map((one) => ({ series: one, values: '1x5' }));
    writeFileSync(rules, failingRuleFile());
    writeFileSync(
      tests,
      JSON.stringify({
        rule_files: [rules],
        tests: [{ input_series: series, promql_expr_test: [{ expr: 'up{job="c"}', eval_time: '0m' }] }],
      }),
    );
    const { output } = await runPromtool('test', 'rules', tests);
    const errors = new Map(
      Array.from(output.matchAll(/rule: failing:(\d+), .*? err: (.*)/gu), ([, rule, error]) => [Number(rule), error]),
    );
    expect([...errors.keys()].toSorted((a, b) => a - b)).toEqual([...FAILING_RULES.keys()]);
    for (const [index, { problem }] of FAILING_RULES.entries()) expect(errors.get(index)).toContain(problem);
  });
});
