import { readToBarrier } from '@tandem/log';
import { ClusterActivity } from '@tandem/notifier';

import type { LogAccess } from '../settings.ts';

/** Returns the tenants that have a silent cluster, which pages until it is retired. It reads the whole of `clusters`. */
export async function readMissedTenants({ log, settings, signal }: LogAccess): Promise<ReadonlySet<string>> {
  const topic = settings.silentTenants.clustersTopic;
  if (topic === undefined) return new Set();
  const activity = new ClusterActivity();
  const partitions = await log.partitions(topic);
  for (let partition = 0; partition < partitions; partition++) {
    const { start } = await log.bounds(topic, partition);
    await readToBarrier(log, { topic, partition, signal }, start, (record) => activity.add(record, partition));
  }
  // An aborted read ends early, and must not end a tenant's rules.
  signal.throwIfAborted();
  const silent = activity.byId.values().filter(({ unheardMs }) => unheardMs !== undefined);
  return new Set(silent.map(({ tenant }) => tenant));
}
