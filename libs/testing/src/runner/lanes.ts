import { execFileSync } from 'node:child_process';
import { relative } from 'node:path';

import { ROOT } from './command.ts';
import { JEST } from './jest.ts';

/** The end of a test file's name decides its lane. */
const SUFFIXES = {
  unit: '.test.ts',
  integration: '.itest.ts',
  e2e: '.e2e.ts',
  chaos: '.chaos.ts',
  timed: '.timed.ts',
} as const;

export type Lane = keyof typeof SUFFIXES;

export const LANES = Object.keys(SUFFIXES) as readonly Lane[];

/** The lanes of every check; the others belong to the release check. */
export const CHECK_LANES: readonly Lane[] = ['unit', 'integration', 'e2e'];

/** Keeps the files of some lanes. */
export function inLanes(files: readonly string[], lanes: readonly Lane[]): string[] {
  return files.filter((file) => lanes.some((lane) => file.endsWith(SUFFIXES[lane])));
}

/** Lists the test files whose paths match one of the patterns, or all of them. Paths are relative to the root. */
export function listTestFiles(patterns: readonly string[]): string[] {
  const [program, ...args] = [...JEST, '--listTests', '--json', '--', ...patterns];
  const files = JSON.parse(execFileSync(program, args, { cwd: ROOT, encoding: 'utf8' })) as readonly string[];
  return files.map((file) => relative(ROOT, file)).sort();
}
