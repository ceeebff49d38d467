import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { findBinary } from '../launch/binary.ts';
import { runToEnd } from '../launch/process.ts';
import { tempDir } from '../launch/temp-dir.ts';
import { atLeast } from './peer.ts';

const BINARY = 'promtool';

/** Expressions are compared with promtool 3, which is newer than Debian's package. */
export const promtool3 = atLeast('promtool-3', { binary: BINARY }, '3.0');

export interface PromtoolResult {
  readonly exitCode: number | null;
  readonly output: string;
}

export function runPromtool(...args: readonly string[]): Promise<PromtoolResult> {
  return runIn(process.cwd(), args);
}

/** Runs promtool in a new folder that has these files, so that its output names no temporary path. */
export async function runPromtoolOn(
  files: Readonly<Record<string, string>>,
  ...args: readonly string[]
): Promise<PromtoolResult> {
  const dir = tempDir(BINARY);
  for (const [name, text] of Object.entries(files)) await writeFile(join(dir.path, name), text);
  return runIn(dir.path, args).finally(() => dir.remove());
}

async function runIn(cwd: string, args: readonly string[]): Promise<PromtoolResult> {
  const command = await findBinary(BINARY);
  if (command === undefined) throw new Error(`cannot find ${BINARY}`);
  const { exit, output } = await runToEnd({ name: BINARY, command, args, cwd, maxOutputChars: 64 * 1024 * 1024 });
  return { exitCode: exit.code, output };
}

export interface PromtoolQuestion {
  /** Maps each series to its samples in the notation of `promtool test rules`, one a minute from time 0. */
  readonly series: Readonly<Record<string, string>>;
  /** The evaluation time, such as `5m`. */
  readonly at: string;
  /** The expressions must be distinct. */
  readonly expressions: readonly string[];
}

/**
 * Evaluates expressions with `promtool test rules`, by expecting no result and parsing the failure. Returns the result
 * text of each expression that has one, such as `{job="a"} 1E+00`.
 *
 * @throws {Error} if an expression is invalid, or there are too many samples for promtool
 */
export async function askPromtool({ series, at, expressions }: PromtoolQuestion): Promise<ReadonlyMap<string, string>> {
  const test = {
    interval: '1m',
    input_series: Object.entries(series).map(([name, values]) => ({ series: name, values })),
    promql_expr_test: expressions.map((expr) => ({ expr, eval_time: at })),
  };
  const files = { 'test.yml': JSON.stringify({ tests: [test] }) };
  const { exitCode, output } = await runPromtoolOn(files, 'test', 'rules', 'test.yml');

  const results = new Map<string, string>();
  for (const [, expression = '""', result = ''] of output.matchAll(
    /expr: (".*"), time: .*\n\s*exp: .*\n\s*got: (.*)/g,
  )) {
    results.set(String(JSON.parse(expression)), result);
  }
  const failed = /expr: .*, err: .*/.exec(output)?.[0];
  if (failed !== undefined || (exitCode !== 0 && results.size === 0)) {
    throw new Error(`cannot evaluate with ${BINARY}: ${failed ?? output.trim()}`);
  }
  return results;
}
