import { execFileSync } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { join, relative } from 'node:path';

import { tempDir } from '../launch/temp-dir.ts';
import { BATCH_FOLDER } from './batches.ts';
import { type Command, ROOT, run } from './command.ts';
import { withoutExtraCertificates } from './extra-certificates.ts';
import { failure, type Result } from './results.ts';

/**
 * Node's arguments that start Jest with the files of all lanes. Without `--testMatch` it finds only those of the usual
 * ones.
 */
const JEST = [
  '--experimental-vm-modules',
  '--no-warnings=ExperimentalWarning',
  join(ROOT, 'node_modules/jest/bin/jest.js'),
  '--testMatch=<rootDir>/**/*.{test,itest,e2e,chaos,containers,release}.ts',
];

export interface JestOptions {
  readonly workers: number;
  /** Further flags of Jest. */
  readonly flags: readonly string[];
  readonly env?: NodeJS.ProcessEnv;
  /** Turns Jest's command into one that runs it, such as with a lower priority. */
  readonly wrap?: (command: Command) => Command;
}

/** One file of the report that `jest --json` writes. */
export interface ReportedFile {
  readonly name: string;
  readonly status: string;
  readonly startTime: number;
  readonly endTime: number;
  readonly assertionResults: readonly { readonly status: string; readonly fullName: string }[];
}

/** Runs test files in one Jest. */
export async function runJest(files: readonly string[], options: JestOptions): Promise<Result[]> {
  if (files.length === 0) return [];
  const folder = tempDir('jest');
  const report = join(folder.path, 'report.json');
  const cpuTimes = join(folder.path, 'cpu-times.jsonl');
  const command: Command = [
    process.execPath,
    ...JEST,
    '--runTestsByPath',
    ...files,
    `--maxWorkers=${options.workers}`,
    // Jest would end by printing every path on one line. A run of a few files still shows `console.log`.
    ...(files.length > 10 ? ['--silent'] : []),
    '--json',
    `--outputFile=${report}`,
    ...options.flags,
  ];
  const env = { ...options.env, ...withoutExtraCertificates(), JEST_CPU_TIMES: cpuTimes };
  const { ok } = await run(options.wrap?.(command) ?? command, env);
  const text = await readFile(report, 'utf8').catch(() => undefined);
  const cpuMsByPath = await readCpuTimes(cpuTimes);
  await folder.remove();
  if (text === undefined) return files.map((name) => failure(name, 'Jest did not start, or ended without a report'));
  const { testResults } = JSON.parse(text) as { testResults: ReportedFile[] };
  return resultsOf(files, testResults, ok).map((result) => ({
    ...result,
    cpuMs: cpuMsByPath.get(join(ROOT, result.name)),
  }));
}

/** `tools/test/jest-environment.js` adds a line to this file for each test file. */
async function readCpuTimes(file: string): Promise<Map<string, number>> {
  const text = await readFile(file, 'utf8').catch(() => '');
  const lines = text.split('\n').filter((line) => line !== '');
  return new Map(lines.map((line) => JSON.parse(line) as [path: string, cpuMs: number]));
}

/** A file that broke outside its tests, or that Jest left out, counts as a failure, so that it cannot hide. */
export function resultsOf(files: readonly string[], reported: readonly ReportedFile[], ok: boolean): Result[] {
  const byPath = new Map(reported.map((file) => [relative(ROOT, file.name), file]));
  const results = files.map((name): Result => {
    const file = byPath.get(name);
    if (file === undefined) return failure(name, 'the file was not run');
    const named = (...statuses: string[]): string[] =>
      file.assertionResults.filter(({ status }) => statuses.includes(status)).map(({ fullName }) => fullName);
    const failed = named('failed');
    if (failed.length === 0 && file.status === 'failed') failed.push('the file failed outside its tests');
    const durationMs = file.endTime - file.startTime;
    return { name, durationMs, passed: named('passed').length, failed, skipped: named('pending', 'todo') };
  });
  const isExplained = ok || results.some(({ failed }) => failed.length > 0);
  return isExplained ? results : [...results, failure('jest', 'it ended with an error')];
}

/** Lists the test files whose paths match one of the patterns, or all of them. Paths are relative to the root. */
export function listTestFiles(patterns: readonly string[]): string[] {
  const args = [...JEST, '--listTests', '--json', '--', ...patterns];
  const files = JSON.parse(execFileSync(process.execPath, args, { cwd: ROOT, encoding: 'utf8' })) as readonly string[];
  return files
    .map((file) => relative(ROOT, file))
    .filter((file) => !file.startsWith(BATCH_FOLDER))
    .sort();
}
