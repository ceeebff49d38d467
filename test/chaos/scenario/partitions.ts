import { until } from '@tandem/testing';

import { PARTITIONS } from '../stage/backend.ts';
import { claimedPartitions, dedupStatus } from '../stage/fleet.ts';
import { type Instance } from '../stage/instance.ts';

/** Rollup claims partitions of two topics, so its count is halved. */
async function heldBy(instance: Instance): Promise<number> {
  if (instance.service === 'rollup') return (await claimedPartitions(instance)) / 2;
  const { partitions } = await dedupStatus(instance);
  return partitions.filter(({ phase }) => phase === 'running').length;
}

/** Waits until the instances together hold all partitions and each holds some. Returns the wait in ms. */
export async function untilShared(instances: readonly Instance[]): Promise<number> {
  const beganMs = performance.now();
  let held: readonly number[] = [];
  const isShared = async (): Promise<boolean> => {
    held = await Promise.all(instances.map(heldBy));
    return held.every((count) => count > 0) && held.reduce((sum, count) => sum + count, 0) === PARTITIONS;
  };
  await until(isShared, {
    what: `${PARTITIONS} partitions held by ${instances.map(({ name }) => name).join(' and ')}`,
    intervalMs: 50,
    detail: () => `held: ${held.join(', ')}`,
  });
  return Math.round(performance.now() - beganMs);
}
