import { expect } from '@jest/globals';
import { delay, type KafkaProcess, redisCommand, type RedisServer, until } from '@tandem/testing';

import type { BackendSource } from '../../harness/stage/backend.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';
import { type ChaosRun, rounds, type RunOptions, withRun } from '../run.ts';
import { untilShared } from './membership.ts';

const PAIRS = ['c0', 'c1'];

export async function expectFailoversAmidRebalances(source: BackendSource): Promise<void> {
  const size = { ingest: 1, dedup: 3, forward: 1 };
  const { failovers, elections } = await failOversAmid(
    { title: 'rebalances', source, size, clusters: PAIRS },
    rebalance,
  );
  const firsts = failovers.map(({ cluster, before }) => `${cluster} 1 ${before}`);
  const seconds = failovers.map(({ cluster, after }) => `${cluster} 2 ${after}`);
  expect(elections.toSorted()).toEqual([...firsts, ...seconds].toSorted());
}

/** Expects every cluster to fail over without loss while Kafka or Redis is disrupted, after an optional prelude. */
export async function expectFailoversAmid(
  options: RunOptions,
  disturb: Disturbance,
  prelude?: Disturbance,
): Promise<void> {
  const { failovers, elections } = await failOversAmid(options, disturb, prelude);
  // Extra elections are allowed, because a sender that waits for the broker can be silent for the failover timeout.
  for (const { cluster, before, after } of failovers) {
    expect(after).not.toBe(before);
    expect(elections).toEqual(expect.arrayContaining([expect.stringMatching(`^${cluster} \\d+ ${after}$`)]));
  }
}

async function failOversAmid(
  options: RunOptions,
  disturb: Disturbance,
  prelude?: Disturbance,
): Promise<{ readonly failovers: readonly Failover[]; readonly elections: readonly string[] }> {
  let failovers: readonly Failover[] = [];
  const result = await withRun(options, async (run) => {
    await prelude?.(run);
    failovers = await failOverAmid(run, disturb);
  });
  expect(result.findings).toEqual([]);
  expect(failovers).not.toEqual([]);
  return {
    failovers,
    elections: result.elections.map(({ cluster, epoch, replica }) => `${cluster} ${epoch} ${replica}`),
  };
}

const AMID_PROGRESS = 40;

interface Failover {
  readonly cluster: string;
  readonly before: string;
  readonly after: string;
}

/** On a busy machine each disturbance can come before dedup has committed, so they end after this time. */
const MAX_DISTURBED_MS = 45_000;
/** This many requests between two disturbances are enough to elect a standby. */
const STEP_PROGRESS = 20;
const MAX_PAUSE_MS = 1500;

/** A repeatable disruption that resolves when it is over. */
type Disturbance = (run: ChaosRun) => Promise<void>;

/**
 * Stops each cluster's elected replica in turn. The pipeline is disturbed until a successor is elected and once more
 * during the catch-up. Then the replica returns.
 */
async function failOverAmid(run: ChaosRun, disturb: Disturbance): Promise<readonly Failover[]> {
  const failovers: Failover[] = [];
  await run.load.progress(AMID_PROGRESS);
  for (let round = 0; round < rounds(); round++) {
    for (const cluster of run.options.clusters) failovers.push(await failOverOne(run, cluster, disturb));
  }
  return failovers;
}

async function failOverOne(run: ChaosRun, cluster: string, disturb: Disturbance): Promise<Failover> {
  const { load } = run;
  const before = await electedReplica(run, cluster);
  await load.crashReplica(cluster, before);
  run.note(`replica ${before} of ${cluster} stopped`);
  const waiting = { isOver: false };
  const election = electedReplica(run, cluster, (replica) => replica !== before).finally(() => {
    waiting.isOver = true;
  });
  const [after] = await settleAll([election, disturbUntilOver(run, disturb, waiting)]);
  run.note(`replica ${after} of ${cluster} elected`);
  await disturb(run);
  load.startReplica(cluster, before);
  run.note(`replica ${before} of ${cluster} is back`);
  await load.progress(AMID_PROGRESS);
  return { cluster, before, after };
}

async function disturbUntilOver(
  run: ChaosRun,
  disturb: Disturbance,
  waiting: { readonly isOver: boolean },
): Promise<void> {
  const endMs = performance.now() + MAX_DISTURBED_MS;
  do await disturb(run);
  while (!waiting.isOver && performance.now() < endMs);
}

/** Waits until any dedup member reports a matching elected replica, and returns it. */
function electedReplica(
  run: ChaosRun,
  cluster: string,
  isWanted: (replica: string) => boolean = () => true,
): Promise<string> {
  return until(
    async () => {
      const members = run.fleet.of('dedup').filter(({ running }) => running);
      // A member that is leaving or joining does not respond.
      const statuses = await Promise.allSettled(members.map((member) => member.status()));
      const clusters = statuses.flatMap((status) => (status.status === 'fulfilled' ? status.value.clusters : []));
      return clusters
        .filter((status) => status.cluster === cluster)
        .map(({ elected }) => elected?.replica ?? '')
        .find((replica) => replica !== '' && isWanted(replica));
    },
    // The wait may include several restarts of the broker, each of which can take a minute on a busy machine.
    { what: `a replica of ${cluster} elected`, intervalMs: 250, timeoutMs: 300_000, detail: () => run.describe() },
  );
}

/** Stops or restarts a random dedup member other than the first. */
const rebalance: Disturbance = async (run) => {
  const [, ...others] = run.fleet.of('dedup');
  const member = run.random.pick(others);
  if (member.running) {
    await member.stop();
    run.note(`${member.name} left`);
  } else {
    member.start();
    await member.ready();
    run.note(`${member.name} joined`);
  }
  await letLoadFlow(run);
};

export function brokerRestart(kafka: KafkaProcess): Disturbance {
  return async (run) => {
    await kafka.kill();
    await delay(run.random.between(0, MAX_PAUSE_MS));
    await kafka.restart();
    run.note(`broker killed and back, partitions held after ${await untilShared(run.fleet.of('dedup'))} ms`);
    await letLoadFlow(run);
  };
}

export function leaseStoreLoss(redis: RedisServer): Disturbance {
  return async (run) => {
    await redis.kill();
    await letLoadFlow(run);
    await redis.start();
    await letLoadFlow(run);
    await redisCommand(redis.address, 'FLUSHALL');
    run.note('Redis killed, back and emptied');
    await letLoadFlow(run);
  };
}

async function letLoadFlow({ load, random }: ChaosRun): Promise<void> {
  await load.progress(STEP_PROGRESS);
  await delay(random.between(0, MAX_PAUSE_MS));
}
