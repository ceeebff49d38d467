import { LogError, partitionOf } from '@tandem/log';

import { latestRecords } from '../../step/compacted.ts';
import type { MigrationContext } from '../../step/step.ts';

/** The keys of settings, senders and forgotten clusters have an empty segment, and do not decide their partition. */
const CLUSTER_KEY = /^[^/]+\/[^/]+$/u;

/**
 * Refuses a log without a stored layout whose topics and `stream.partitions` were all grown with Kafka's tools. The
 * counts then agree, but the state of the clusters has stayed behind, and the migration would store the wrong count.
 *
 * @throws {LogError} `misconfigured`
 */
export async function expectClustersInPlace(context: MigrationContext): Promise<void> {
  const { partitions } = context.layout;
  for (let partition = 0; partition < partitions; partition++) {
    for (const { key } of await latestRecords(context, 'clusters', partition)) {
      const name = Buffer.from(key ?? []).toString();
      if (key === null || !CLUSTER_KEY.test(name) || partitionOf(key, partitions) === partition) continue;
      throw new LogError(
        'misconfigured',
        `cannot migrate the log: cluster ${JSON.stringify(name)} is stored in partition ${partition}, but with ` +
          `${partitions} partitions its records go to ${partitionOf(key, partitions)}. Partitions were added without ` +
          '"tandem topics grow": set stream.partitions back to what it was',
      );
    }
  }
}
