import { describe, expect, test } from '@jest/globals';
import { readRuleFile } from '@tandem/rules/files';
import { readTestFile } from '@tandem/rules/test-file';
import { promtool3, runPromtoolOn } from '@tandem/testing';
import { peerAnswers } from '@tandem/testing/suites';

import { runUnitTest } from '../../src/unit-tests/run-test.ts';
import { CASES, filesOf } from './cases.ts';

const answers = await peerAnswers(import.meta.url, promtool3);

describe.each(CASES)('$name', (alertingCase) => {
  const files = filesOf(alertingCase);

  test('in promtool', async () => {
    const { exitCode, output } = await answers.ask(files, () => runPromtoolOn(files, 'test', 'rules', 'test.yml'));
    expect({ exitCode, output: output.trim() }).toEqual({ exitCode: 0, output: 'SUCCESS' });
  });

  test('in Tandem', () => {
    const rules = readRuleFile(files['rules.yml'], 'rules.yml', {
      intervalMs: 60_000,
      queryOffsetMs: 0,
      withAlerting: true,
    });
    const tests = readTestFile(files['test.yml']);
    if (!rules.ok || !tests.ok) throw new Error(JSON.stringify([rules, tests]));
    expect(tests.file.tests.map((each) => runUnitTest(each, tests.file, rules.groups))).toEqual([[]]);
  });
});
