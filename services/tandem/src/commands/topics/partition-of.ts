import { tenantFlag } from '@tandem/admin/command/flags';
import { formatJson, formatTable, type WithJson } from '@tandem/admin/terminal/output';
import { labelsOfTenants } from '@tandem/dedup';
import { locationsOf, type PartitionQuery, type PartitionSettings } from '@tandem/pairs';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { loadConfig } from '../../setup/config/load.ts';
import { takeOperands } from '../parsing/operands.ts';

interface PartitionOfFlags {
  readonly tenant?: string;
  readonly series?: string;
  readonly json?: boolean;
}

export function runPartitionOf(args: readonly string[], flags: PartitionOfFlags): number {
  const { operands, argv } = takeOperands(args, [{ name: 'cluster', usage: 'tandem partition-of CLUSTER' }]);
  const [cluster = ''] = operands;
  const { config } = loadConfig(argv);
  const { stream, dedup, ingest } = config;
  const { series, json = false } = flags;
  const tenant = tenantFlag(flags.tenant) ?? ingest.default_tenant;
  const query = { cluster, tenant, series, json };
  console.log(
    partitionOfSeries(query, {
      partitions: stream.partitions,
      spread: stream.spread,
      ...labelsOfTenants(dedup)(tenant),
    }),
  );
  return EXIT_CODES.clean;
}

/**
 * Computes the keys and partitions of a cluster or series from the configuration alone.
 *
 * @throws {CommandExit} 2 if the series is invalid
 */
export function partitionOfSeries(query: WithJson<PartitionQuery>, settings: PartitionSettings): string {
  const locations = locationsOf(query, settings);
  if (query.json) return formatJson(locations);
  const rows = locations.map(({ topic, key, shard, partition }) => [
    topic,
    key,
    String(shard ?? '-'),
    String(partition),
  ]);
  return formatTable(['TOPIC', 'KEY', 'SHARD', 'PARTITION'], rows);
}
