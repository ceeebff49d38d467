import { CommandExit } from '@tandem/admin/command-exit';
import type { LocalArguments } from '@tandem/admin/operation/operation';
import { formatJson } from '@tandem/admin/terminal/output';
import { counted } from '@tandem/admin/text/words';
import { describeError } from '@tandem/runtime/errors';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { type TestedFile, testRuleFile } from '../trials/unit-tests.ts';
import type { TEST } from './parameters.ts';

/** Runs `tandem rules test`. Like `promtool test rules`, it returns 1 if a test fails or a file is invalid. */
export function testRules({ files, patterns, json }: LocalArguments<typeof TEST>): number {
  const names = namesFlag(patterns);
  const tested = files.map((file) => {
    const result = testRuleFile(file, (name) => names.test(name));
    if (!json) console.log(formatFile(result));
    return result;
  });
  if (json) console.log(formatJson(tested));
  return tested.every(({ passed }) => passed) ? EXIT_CODES.clean : EXIT_CODES.failed;
}

function namesFlag(patterns: readonly string[]): RegExp {
  const source = patterns.join('|');
  try {
    // Go writes the flag that ignores case into the expression.
    return new RegExp(source.replace(/^\(\?i\)/u, ''), source.startsWith('(?i)') ? 'i' : '');
  } catch (error) {
    throw CommandExit.usage(`--run: ${describeError(error)}`);
  }
}

function formatFile({ file, passed, problems, warnings, tests }: TestedFile): string {
  const failures = tests.flatMap(({ name, failures: own }) =>
    own.flatMap(({ line, message, expected, got }) => [
      `${file}:${line}: ${name === '' ? '' : `test ${JSON.stringify(name)}: `}${message}`,
      ...formatResults('expected:', expected),
      ...formatResults('got:', got),
    ]),
  );
  return [
    `Testing ${file}`,
    ...warnings.map((warning) => `  WARNING: ${warning}`),
    passed ? `  SUCCESS: ${counted(tests.length, 'test')}` : '  FAILED:',
    ...problems,
    ...failures,
    '',
  ].join('\n');
}

function formatResults(title: string, lines: readonly string[] | undefined): readonly string[] {
  const shown = lines?.length === 0 ? ['nothing'] : (lines ?? []);
  return shown.map((line, at) => `    ${(at === 0 ? title : '').padEnd(10)}${line}`);
}
