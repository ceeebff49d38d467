import { delay, type KafkaProcess, redisCommand, type RedisServer, until } from '@tandem/testing';

import { allEnded } from '../ending.ts';
import { type ChaosRun } from '../run.ts';
import { dedupStatus } from '../stage/fleet.ts';
import { type FailoverStory } from './failover.ts';
import { untilShared } from './partitions.ts';
import { rounds } from './rounds.ts';

const PROGRESS = 40;
/** This many requests between two disturbances are enough to elect a standby. */
const STEP_PROGRESS = 20;
const LONGEST_CALM_MS = 1500;

/** A repeatable disruption that resolves when it is over. */
export type Disturbance = (run: ChaosRun) => Promise<void>;

/**
 * Stops each cluster's elected replica in turn. The pipeline is disturbed until a successor is elected and once more
 * during the catch-up. Then the replica returns.
 */
export async function failOverAmid(run: ChaosRun, disturb: Disturbance): Promise<readonly FailoverStory[]> {
  const stories: FailoverStory[] = [];
  await run.load.progress(PROGRESS);
  for (let round = 0; round < rounds(); round++) {
    for (const cluster of run.options.clusters) stories.push(await failOverOne(run, cluster, disturb));
  }
  return stories;
}

async function failOverOne(run: ChaosRun, cluster: string, disturb: Disturbance): Promise<FailoverStory> {
  const { load } = run;
  const before = await untilElected(run, cluster, () => true);
  await load.crashReplica(cluster, before);
  run.note(`replica ${before} of ${cluster} stopped`);
  const waiting = { isOver: false };
  const election = untilElected(run, cluster, (replica) => replica !== before).finally(() => {
    waiting.isOver = true;
  });
  const [after] = await allEnded([election, disturbUntilOver(run, disturb, waiting)]);
  run.note(`replica ${after} of ${cluster} elected`);
  await disturb(run);
  load.startReplica(cluster, before);
  run.note(`replica ${before} of ${cluster} is back`);
  await load.progress(PROGRESS);
  return { cluster, before, after };
}

async function disturbUntilOver(
  run: ChaosRun,
  disturb: Disturbance,
  waiting: { readonly isOver: boolean },
): Promise<void> {
  do await disturb(run);
  while (!waiting.isOver);
}

/** Waits until any dedup member reports a matching elected replica, and returns it. */
function untilElected(run: ChaosRun, cluster: string, isWanted: (replica: string) => boolean): Promise<string> {
  return until(
    async () => {
      const members = run.fleet.of('dedup').filter(({ running }) => running);
      // A member that is leaving or joining does not respond.
      const statuses = await Promise.allSettled(members.map(dedupStatus));
      const clusters = statuses.flatMap((status) => (status.status === 'fulfilled' ? status.value.clusters : []));
      return clusters
        .filter((status) => status.cluster === cluster)
        .map(({ elected }) => elected?.replica ?? '')
        .find((replica) => replica !== '' && isWanted(replica));
    },
    { what: `a replica of ${cluster} elected`, intervalMs: 100, detail: () => run.describe() },
  );
}

/** Stops or restarts a random dedup member other than the first. */
export const rebalance: Disturbance = async (run) => {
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
  await goOn(run);
};

export function brokerRestart(kafka: KafkaProcess): Disturbance {
  return async (run) => {
    await kafka.kill();
    await delay(run.random.between(0, LONGEST_CALM_MS));
    await kafka.restart();
    run.note(`broker killed and back, partitions held after ${await untilShared(run.fleet.of('dedup'))} ms`);
    await goOn(run);
  };
}

export function leaseStoreLoss(redis: RedisServer): Disturbance {
  return async (run) => {
    await redis.kill();
    await goOn(run);
    await redis.start();
    await goOn(run);
    await redisCommand(redis.address, 'FLUSHALL');
    run.note('Redis killed, back and emptied');
    await goOn(run);
  };
}

async function goOn({ load, random }: ChaosRun): Promise<void> {
  await load.progress(STEP_PROGRESS);
  await delay(random.between(0, LONGEST_CALM_MS));
}
