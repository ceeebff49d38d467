import { expect } from '@jest/globals';
import { acquireRedis, type KafkaCluster, type KafkaProcess } from '@tandem/testing';

import { PositionWatch } from '../../harness/judge/log/position-watch.ts';
import { KafkaAndRedis } from '../../harness/stage/backend.ts';
import { type AuditResult, type ChaosRun, type RunOptions, TARGET, withRun } from '../run.ts';

const FAILURES = {
  'is paused': { begin: (node: KafkaProcess) => node.pause(), end: (node: KafkaProcess) => node.resume() },
  'is killed': { begin: (node: KafkaProcess) => node.kill(), end: (node: KafkaProcess) => node.restart() },
  'is removed': { begin: (node: KafkaProcess) => node.stop(), end: undefined },
};

export type BrokerFailure = readonly [who: 'a broker' | 'the controller', what: keyof typeof FAILURES];

/**
 * Brokers fail in turn while samples flow, and each time dedup and forward are taken over. Every acknowledged sample
 * has to come out once, and no position may fall.
 */
export async function expectToSurviveBrokers(
  cluster: KafkaCluster,
  failures: readonly BrokerFailure[],
  options: Pick<RunOptions, 'size' | 'clusters'>,
): Promise<AuditResult> {
  const redis = await acquireRedis();
  const source = new KafkaAndRedis(cluster, redis);
  const result = await withRun({ title: 'three brokers', source, ...options }, async (run) => {
    const log = await run.backend.openLog();
    const watch = new PositionWatch(log, run.backend.prefix, TARGET);
    try {
      await watch.untilAllMove();
      for (const failure of failures) await fail(run, cluster, failure, watch);
    } finally {
      await watch.stop();
      await log.close();
    }
    expect(watch.falls).toEqual([]);
  }).finally(() => redis.close());
  expect(result.findings).toEqual([]);
  return result;
}

async function fail(
  run: ChaosRun,
  cluster: KafkaCluster,
  [who, what]: BrokerFailure,
  watch: PositionWatch,
): Promise<void> {
  const { random, fleet } = run;
  const controller = await cluster.controller();
  const node = who === 'the controller' ? controller : random.pick(cluster.nodes.filter((one) => one !== controller));
  const { begin, end } = FAILURES[what];
  await begin(node);
  run.note(`${who} ${what}`);
  await Promise.all([random.pick(fleet.of('dedup')).kill(), random.pick(fleet.of('forward')).kill()]);
  await fleet.startAll();
  // The watch may not have seen the last commits before the failure, so the first move proves nothing.
  await watch.untilAllMove();
  await watch.untilAllMove();
  run.note('all partitions flow');
  if (end === undefined) return;
  await end(node);
  await cluster.untilInSync();
  run.note('it leads again');
}
