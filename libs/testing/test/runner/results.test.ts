import { join } from 'node:path';

import { expect, test } from '@jest/globals';

import { ROOT } from '../../src/runner/command.ts';
import { type ReportedFile, resultsOf } from '../../src/runner/jest.ts';
import { failure, hasFailed, type Result, withSecondRuns } from '../../src/runner/results.ts';
import { summary } from '../../src/runner/summary.ts';

function reported(name: string, status: string, tests: readonly string[], durationMs = 0): ReportedFile {
  const assertionResults = tests.map((outcome) => ({ status: outcome, fullName: `a ${outcome} test` }));
  return { name: join(ROOT, name), status, startTime: 1000, endTime: 1000 + durationMs, assertionResults };
}

test('the summary lists the slowest files first, names what did not pass, and ends with the count', () => {
  const files = [
    reported('a', 'passed', ['passed', 'pending'], 1500),
    reported('b', 'passed', ['passed'], 20),
    reported('c', 'failed', ['passed', 'failed'], 61_000),
  ];
  expect(summary(resultsOf(['a', 'b', 'c'], files, false), 2).split('\n')).toEqual([
    'seconds  of CPU  the slowest 2 of 3',
    '   61.0          c',
    '    1.5          a',
    '',
    'minutes  of CPU  lane, summed over files that run side by side',
    '',
    '1 skipped: a pending test',
    'failed in c: a failed test',
    '3 passed, 1 failed, 1 skipped',
  ]);
});

test('skipped tests take one line for each missing program', () => {
  const skipped = ['vmagent', 'amtool', 'vmagent'].map(
    (name, i) => `suite (skipped, missing ${name}: not in PATH) ${i}`,
  );
  expect(
    summary([{ name: 'a', durationMs: 0, passed: 0, failed: [], skipped }], 0)
      .split('\n')
      .slice(-3),
  ).toEqual(['2 skipped: missing vmagent', '1 skipped: missing amtool', '0 passed, 0 failed, 3 skipped']);
});

test.each([
  ['a file that cannot be loaded', [reported('a', 'failed', [])], false],
  ['a hook that fails after the last test', [reported('a', 'failed', ['passed'])], false],
  ['a file that Jest left out', [], true],
  ['an error of Jest itself', [reported('a', 'passed', ['passed'])], false],
])('%s counts as one failure', (_case, files, ok) => {
  expect(summary(resultsOf(['a'], files, ok), 0)).toMatch(/ passed, 1 failed, 0 skipped$/);
});

test('a file that passes its second run is named as flaky, and one that fails again fails the run', async () => {
  const passing = (name: string): Result => ({ name, durationMs: 0, passed: 2, failed: [], skipped: [] });
  const again: Record<string, Result[]> = {
    'flaky.e2e.ts': [passing('flaky.e2e.ts')],
    'broken.e2e.ts': [failure('broken.e2e.ts', 'again')],
  };
  const asked: string[] = [];
  const first = [
    passing('good.e2e.ts'),
    failure('flaky.e2e.ts', 'a race'),
    failure('broken.e2e.ts', 'at first'),
    failure('lint', 'a rule'),
  ];
  const results = await withSecondRuns(first, (name) => {
    asked.push(name);
    return Promise.resolve(again[name] ?? []);
  });
  expect(asked).toEqual(['flaky.e2e.ts', 'broken.e2e.ts']);
  expect(summary(results, 0).split('\n').slice(-4)).toEqual([
    'flaky in flaky.e2e.ts: a race',
    'failed in broken.e2e.ts: again',
    'failed in lint: a rule',
    '4 passed, 2 failed, 0 skipped',
  ]);
  expect(hasFailed(results.slice(0, 2))).toBe(false);
});

test('a unit file that has failed gets no second run', async () => {
  const first = [failure('a.test.ts', 'a race')];
  const passes = (name: string): Promise<Result[]> =>
    Promise.resolve([{ name, durationMs: 0, passed: 1, failed: [], skipped: [] }]);
  expect(await withSecondRuns(first, passes)).toEqual(first);
});

test('the summary adds up the time and the CPU time of each lane', () => {
  const file = { durationMs: 60_000, cpuMs: 30_000, passed: 1, failed: [], skipped: [] };
  const results = ['a.chaos.ts', 'b.test.ts', 'c.chaos.ts', 'lint'].map((name) => ({ ...file, name }));
  expect(summary(results, 0)).toContain('\n    1.0     0.5  unit\n    2.0     1.0  chaos\n\n');
});
