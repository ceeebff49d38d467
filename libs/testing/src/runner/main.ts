// npm test, and with --static npm run check.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';

import { describeMachine, machineText } from '../machine.ts';
import { testSeed } from '../random.ts';
import { inBatches } from './batches.ts';
import { say } from './command.ts';
import { listTestFiles } from './jest.ts';
import { inLanes } from './lanes.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { runFiles } from './pool.ts';
import { failure, hasFailed, type Result, withSecondRuns } from './results.ts';
import { build, checkStatically } from './static-checks.ts';
import { summary } from './summary.ts';

/** Up to this many files are done sooner side by side than in one batch. */
const FEW_FILES = 10;

// A daemon would outlive the run.
process.env['NX_DAEMON'] = 'false';
process.exitCode = await main();

async function main(): Promise<number> {
  let options: Options;
  try {
    options = parseOptions(process.argv.slice(2));
    say(options.help ? USAGE : `Tests run with TANDEM_SEED=${testSeed()}.`);
  } catch (error) {
    process.stderr.write(`${(error as Error).message}\n\n${USAGE}\n`);
    return 2;
  }
  if (options.help) return 0;
  const results = addToTally(await check(options), options.tally);
  say(`\nThis run took ${(process.uptime() / 60).toFixed(1)} minutes on ${machineText(describeMachine())}.`);
  say(`\n${summary(results, options.slowest ? Infinity : 10)}`);
  return hasFailed(results) ? 1 : 0;
}

/** Returns the results of earlier runs with the same tally, and these. */
function addToTally(results: readonly Result[], file: string | undefined): readonly Result[] {
  if (file === undefined) return results;
  const all = [...(existsSync(file) ? (JSON.parse(readFileSync(file, 'utf8')) as Result[]) : []), ...results];
  writeFileSync(file, JSON.stringify(all));
  return all;
}

async function check(options: Options): Promise<Result[]> {
  const { lanes, patterns } = options;
  const files = inLanes(listTestFiles(patterns), lanes);
  if (files.length === 0) return [failure(lanes.join(', '), `no test file matches ${patterns.join(' or ')}`)];
  // Jest reads the sources, so only the tests that start a process need a build.
  const isQuickLoop = patterns.length > 0 && !options.static && inLanes(files, ['unit']).length === files.length;
  const results = options.built || isQuickLoop ? [] : [await build()];
  if (!hasFailed(results)) results.push(...(await runWithChecks(files, options)));
  return results;
}

async function runWithChecks(
  files: readonly string[],
  { jestFlags: flags, static: isStatic, slowest }: Options,
): Promise<Result[]> {
  const run = (some: readonly string[]): Promise<Result[]> => runFiles(some, flags);
  const isBatched = !slowest && files.length > FEW_FILES;
  const tests = isBatched ? inBatches(files, run) : run(files);
  const results = (await Promise.all([isStatic ? checkStatically() : [], tests])).flat();
  if (files.length === 1) return results;
  return withSecondRuns(results, (name) => {
    say(`\n${name} has failed, and runs once more by itself.`);
    return run([name]);
  });
}
