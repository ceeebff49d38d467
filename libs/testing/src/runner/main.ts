// npm test, and with --static npm run check.
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { availableParallelism } from 'node:os';

import { acquireKafka, kafka, type Kafka, kafkaProcess } from '../kafka/acquire.ts';
import { inOwnNamespaces, newNamespaces } from '../launch/namespaces.ts';
import { availability } from '../launch/requirement.ts';
import { testSeed } from '../random.ts';
import { redisServer } from '../redis/server.ts';
import { acquireRedis, redis, type RedisEndpoint } from '../redis/standalone.ts';
import { inBackground, say, withContainerEngine } from './command.ts';
import { inLanes, listTestFiles, runJest } from './jest.ts';
import { type Options, parseOptions, USAGE } from './options.ts';
import { failure, hasFailed, type Result, summary, withSecondRuns } from './results.ts';
import { build, checkStatically } from './static-checks.ts';

const CORES = availableParallelism();
/**
 * Files that start processes wait about half of the time. Memory sets the upper limit: a file may have three brokers.
 */
const WAITING_WORKERS = Math.min(2 * CORES, 8);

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
  { jestFlags: flags, static: isStatic }: Options,
): Promise<Result[]> {
  const results = (await Promise.all([isStatic ? checkStatically() : [], runFiles(files, flags)])).flat();
  if (files.length === 1) return results;
  return withSecondRuns(results, async (name) => {
    if (!files.includes(name)) return [];
    say(`\n${name} has failed, and runs once more by itself.`);
    return runFiles([name], flags);
  });
}

/** Runs two lanes side by side where one of them mostly waits. */
async function runFiles(files: readonly string[], flags: readonly string[]): Promise<Result[]> {
  const quick = await Promise.all([
    runJest(inLanes(files, ['unit']), { workers: CORES, flags, wrap: inBackground }),
    runOnSharedServers(inLanes(files, ['e2e', 'integration']), flags),
  ]);
  const chaos = inLanes(files, ['chaos', 'release']);
  const apart = chaos.filter((file) => file.includes('/namespaces/'));
  const others = chaos.filter((file) => !apart.includes(file));
  const slow = await Promise.all([
    runJest(inLanes(files, ['containers']), { workers: 1, flags, wrap: withContainerEngine }),
    runOnSharedServers(others, flags),
  ]);
  // They come last, because their three brokers would starve those of the other files.
  return [...quick, ...slow, await runInOwnNamespaces(apart, flags)].flat();
}

/** Where the machine cannot make namespaces, the files run without them, and their requirement says why. */
async function runInOwnNamespaces(files: readonly string[], flags: readonly string[]): Promise<Result[]> {
  if (files.length === 0) return [];
  if ((await availability(newNamespaces)).missing !== undefined) return runJest(files, { workers: 1, flags });
  // Nothing can be installed in them, because they have no network.
  for (const server of [kafkaProcess, redisServer]) await availability(server);
  return runJest(files, { workers: 1, flags, wrap: inOwnNamespaces });
}

/**
 * Starts one Kafka and one Redis for all files. A single file starts only what it needs, by itself; a server that
 * cannot be had is reported by the tests that need it.
 */
async function runOnSharedServers(files: readonly string[], flags: readonly string[]): Promise<Result[]> {
  const workers = WAITING_WORKERS;
  if (files.length <= 1) return runJest(files, { workers, flags });
  let broker: Kafka | undefined;
  let leases: RedisEndpoint | undefined;
  try {
    broker = (await availability(kafka)).missing === undefined ? await acquireKafka() : undefined;
    leases = (await availability(redis)).missing === undefined ? await acquireRedis() : undefined;
    const env = { KAFKA_BROKERS: broker?.brokers.join(','), REDIS_URL: leases?.url };
    return await runJest(files, { workers, flags, env });
  } catch (error) {
    return [failure('the shared Kafka and Redis', String(error))];
  } finally {
    await Promise.all([broker?.stop(), leases?.close()]);
  }
}
