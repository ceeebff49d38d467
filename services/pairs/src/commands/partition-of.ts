import type { Answer, Host } from '@tandem/admin/operation/operation';
import type { Arguments } from '@tandem/admin/operation/parameters';
import { formatTable } from '@tandem/admin/terminal/output';
import { labelsOfTenants } from '@tandem/dedup';

import { locationsOf, type PartitionQuery, type PartitionSettings } from '../clusters/locate-keys.ts';
import type { CommandsConfig } from '../config.ts';
import type { PARTITION_OF } from './parameters.ts';

export function runPartitionOf(args: Arguments<typeof PARTITION_OF>, host: Host<CommandsConfig>): Answer {
  const { stream, dedup, ingest } = host.config();
  const tenant = args.tenant ?? ingest.default_tenant;
  return partitionOfSeries({ ...args, tenant }, { ...stream, ...labelsOfTenants(dedup)(tenant) });
}

/**
 * Computes the keys and partitions of a cluster or series from the configuration alone.
 *
 * @throws {CommandExit} 2 if the series is invalid
 */
export function partitionOfSeries(query: PartitionQuery, settings: PartitionSettings): Answer {
  const locations = locationsOf(query, settings);
  const rows = locations.map(({ topic, key, shard, partition }) => [
    topic,
    key,
    String(shard ?? '-'),
    String(partition),
  ]);
  return { result: locations, text: formatTable(['TOPIC', 'KEY', 'SHARD', 'PARTITION'], rows) };
}
