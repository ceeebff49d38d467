import path from 'node:path';

import { glob } from '@tandem/admin/glob';
import type { RuleGroup } from '@tandem/rules/planning';
import { readTestFile } from '@tandem/rules/test-file';
import { readTextFile } from '@tandem/runtime/config/text-file';
import { describeError } from '@tandem/runtime/errors';

import { parseRuleFile, withPosition } from '../check/rules.ts';
import { runUnitTest, type TestFailure } from '../unit-tests/run-test.ts';

/** Each test sets its own interval. */
const DEFAULTS = { intervalMs: 60_000, queryOffsetMs: 0, withAlerting: true };

export interface TestedFile {
  readonly file: string;
  readonly passed: boolean;
  /** Why the tests could not run. */
  readonly problems: readonly string[];
  readonly warnings: readonly string[];
  readonly tests: readonly { readonly name: string; readonly failures: readonly TestFailure[] }[];
}

/** Runs a file for `promtool test rules`, or those of its tests whose names are selected. */
export function testRuleFile(file: string, isSelected: (name: string) => boolean): TestedFile {
  const problems: string[] = [];
  const warnings: string[] = [];
  const attempt = <T>(step: () => T): T | undefined => {
    try {
      return step();
    } catch (error) {
      problems.push(describeError(error));
      return undefined;
    }
  };
  const content = attempt(() => readTextFile(file));
  const read = content === undefined ? undefined : readTestFile(content);
  if (read?.ok === false) problems.push(...read.problems.map((problem) => `${file}:${withPosition(problem)}`));
  if (read?.ok !== true) return { file, passed: false, problems, warnings, tests: [] };
  const ruleFiles = read.file.rule_files.flatMap((written) => {
    const pattern = path.isAbsolute(written) ? written : path.join(path.dirname(file), written);
    const matches = attempt(() => glob(pattern));
    if (matches?.length === 0) warnings.push(`no file matches ${pattern}`);
    return matches ?? [];
  });
  const groups = [...new Set(ruleFiles)].flatMap((ruleFile): readonly RuleGroup[] => {
    const parsed = parseRuleFile(attempt(() => readTextFile(ruleFile)) ?? '', ruleFile, DEFAULTS);
    problems.push(...parsed.problems.map((problem) => `${ruleFile}:${problem}`));
    warnings.push(...parsed.warnings.map((warning) => `${ruleFile}:${warning}`));
    return parsed.groups;
  });
  const selected = problems.length > 0 ? [] : read.file.tests.filter(({ name }) => isSelected(name));
  if (problems.length + selected.length === 0) warnings.push('no test has run');
  const tests = selected.map((test) => ({ name: test.name, failures: runUnitTest(test, read.file, groups) }));
  const passed = problems.length === 0 && tests.every(({ failures }) => failures.length === 0);
  return { file, passed, problems, warnings, tests };
}
