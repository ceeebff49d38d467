import type { LeaseStore } from '@tandem/leases';
import { delay, type KafkaProcess, redisCommand, type RedisServer, until } from '@tandem/testing';

import { RollupProgress } from '../../harness/stage/topics.ts';
import { type ChaosRun, rounds } from '../run.ts';
import { untilShared } from './membership.ts';

const PROGRESS = 60;

/** Restarts the broker under load while Tandem keeps running. */
async function restartBroker(run: ChaosRun, kafka: KafkaProcess): Promise<void> {
  const { load, random } = run;
  for (let restart = 0; restart < rounds(); restart++) {
    await load.progress(random.between(20, 100));
    await kafka.kill();
    run.note('broker killed');
    if (random.chance(0.5)) await delay(random.between(0, 2000));
    await kafka.restart();
    run.note('broker is back');
    await load.progress(PROGRESS);
    run.note(`${PROGRESS} requests acknowledged since`);
  }
}

/**
 * Kills and flushes Redis. Samples must keep flowing, dedup must report that it is degraded, and the leases must
 * return.
 */
export async function restartLeaseStore(run: ChaosRun, redis: RedisServer, leases: LeaseStore): Promise<void> {
  const { load } = run;
  const dedup = run.fleet.first('dedup');
  await untilLeases(run, leases);
  await redis.kill();
  run.note('Redis killed');
  await untilDegraded(run, true);
  await load.progress(PROGRESS);
  await redis.start();
  await untilDegraded(run, false);
  await untilLeases(run, leases);
  run.note('Redis is back, leases rebuilt');
  await load.progress(PROGRESS);
  await redisCommand(redis.address, 'FLUSHALL');
  await untilLeases(run, leases);
  run.note('Redis emptied, leases rebuilt');
  await dedup.kill();
  await redisCommand(redis.address, 'FLUSHALL');
  dedup.start();
  await untilLeases(run, leases);
  run.note('Redis emptied while dedup was down, leases rebuilt');
  await load.progress(PROGRESS);
}

async function untilDegraded(run: ChaosRun, expected: boolean): Promise<void> {
  await until(async () => (await run.fleet.first('dedup').status()).degraded.length > 0 === expected, {
    what: expected ? 'dedup degraded' : 'dedup no longer degraded',
    detail: () => run.describe(),
  });
}

/** Waits until the leases agree with dedup's status for all clusters. */
async function untilLeases(run: ChaosRun, store: LeaseStore): Promise<void> {
  let listed: readonly string[] = [];
  const agree = async (): Promise<boolean> => {
    const { clusters } = await run.fleet.first('dedup').status();
    listed = (await store.list()).map(({ cluster, epoch, replica }) => `${cluster} ${epoch} ${replica}`);
    return (
      clusters.length === run.options.clusters.length &&
      clusters.every(({ tenant, cluster, epoch, elected }) =>
        listed.includes(`${tenant}/${cluster} ${epoch} ${elected?.replica ?? ''}`),
      )
    );
  };
  await until(agree, {
    what: `leases of ${run.options.clusters.join(', ')}`,
    detail: () => `leases: ${listed.join(', ')}\n${run.describe()}`,
  });
}

/** Scales rollup from one to three members, restarts the broker and then kills a member. */
export async function rollUpAmidOutages(run: ChaosRun, kafka: KafkaProcess): Promise<void> {
  const { fleet, random } = run;
  await untilRecorded(run);
  const added = await Promise.all([fleet.add('rollup'), fleet.add('rollup')]);
  const members = fleet.of('rollup');
  run.note(`${added.length} joined: shared after ${await untilShared(members)} ms`);
  await restartBroker(run, kafka);
  const victim = random.pick(members);
  await victim.kill();
  const others = members.filter((member) => member !== victim);
  run.note(`${victim.name} killed: shared after ${await untilShared(others)} ms`);
  await untilRecorded(run);
}

/** Waits until an evaluation later than now is recorded. */
async function untilRecorded(run: ChaosRun): Promise<void> {
  const nowMs = Date.now();
  const log = await run.backend.openLog();
  try {
    const progress = new RollupProgress(log, run.backend.prefix);
    await until(async () => (await progress.recordedMs()) > nowMs, {
      what: 'an evaluation after the fault',
      intervalMs: 500,
      detail: () => run.describe(),
    });
    run.note('evaluations are recorded');
  } finally {
    await log.close();
  }
}
