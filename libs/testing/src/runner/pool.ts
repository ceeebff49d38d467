import { availableParallelism } from 'node:os';
import { join } from 'node:path';

import { acquireKafka, kafka, type Kafka, kafkaProcess } from '../kafka/acquire.ts';
import { inOwnNamespaces, newNamespaces } from '../launch/namespaces.ts';
import { availability } from '../launch/requirement.ts';
import { redisServer } from '../redis/server.ts';
import { acquireRedis, redis, type RedisEndpoint } from '../redis/standalone.ts';
import { behindServers, inBackground, ROOT, withContainerEngine } from './command.ts';
import { runJest } from './jest.ts';
import { inLanes } from './lanes.ts';
import { failure, type Result } from './results.ts';

const CORES = availableParallelism();
/**
 * Files that start processes wait much of the time. Memory sets the upper limit: a file may have three brokers.
 */
const WAITING_WORKERS = Math.min(3 * CORES, 12);
const START_WHEN_IDLE = [`--reporters=${join(ROOT, 'tools/test/start-when-idle.js')}`, '--reporters=default'];

/**
 * If these files share the CPU with other files' servers, their senders and Tandems stall for longer than their timeouts.
 * Holes then stay unfilled, rules go on without late samples, and short alerts end in a catch-up.
 */
const NEED_THE_CPU = ['test/chaos/installation/installation.chaos.ts', 'test/e2e/upgrade/stored-earlier.release.ts'];
/** These files have clocks of their own, so they can take whatever CPU is left. */
const ONLY_COMPUTES = /\/(?:worlds\.chaos|differential\.chaos|error-rates\.release)\.ts$/u;

/** Runs test files of any lanes. Those that need the CPU go first, with only work of a lower priority beside them. */
export async function runFiles(files: readonly string[], flags: readonly string[]): Promise<Result[]> {
  const urgent = files.filter((file) => NEED_THE_CPU.includes(file));
  const computing = files.filter((file) => ONLY_COMPUTES.test(file));
  const pooled = files.filter((file) => !urgent.includes(file) && !computing.includes(file));
  const runInForeground = async (): Promise<Result[]> => [
    ...(await runJest(urgent, { workers: 1, flags })),
    ...(await runInPool(pooled, flags)),
  ];
  return (await Promise.all([runInForeground(), runJest(computing, { workers: 1, flags, wrap: inBackground })])).flat();
}

/**
 * Files that start processes share one pool of workers, so that short files fill the
 * time beside long ones. Those that need a network of their own cannot join that Jest, and take turns beside it.
 */
async function runInPool(files: readonly string[], flags: readonly string[]): Promise<Result[]> {
  const apart = inLanes(files, ['chaos', 'release']).filter((file) => file.includes('/namespaces/'));
  const inContainers = inLanes(files, ['release']).filter((file) => file.includes('/containers/'));
  const others = files.filter((file) => !apart.includes(file) && !inContainers.includes(file));
  const runInOwnNetworks = async (): Promise<Result[]> => [
    ...(await runJest(inLanes(files, ['containers']), { workers: 1, flags, wrap: withContainerEngine })),
    ...(await runInOwnNamespaces(inLanes(apart, ['chaos']), flags)),
  ];
  const results = await Promise.all([
    runJest(inLanes(files, ['unit']), { workers: CORES, flags, wrap: inBackground }),
    runOnSharedServers(inLanes(others, ['integration', 'e2e', 'chaos', 'release']), flags),
    runInOwnNetworks(),
  ]);
  // These come last, because their brokers and pods would starve those of the other files.
  return [
    ...results,
    await runInOwnNamespaces(inLanes(apart, ['release']), flags),
    await runJest(inContainers, { workers: 1, flags, wrap: withContainerEngine }),
  ].flat();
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
    return await runJest(files, { workers, flags: [...START_WHEN_IDLE, ...flags], env, wrap: behindServers });
  } catch (error) {
    return [failure('the shared Kafka and Redis', String(error))];
  } finally {
    await Promise.all([broker?.stop(), leases?.close()]);
  }
}
