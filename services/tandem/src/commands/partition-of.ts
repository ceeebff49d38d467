import { labelsOfTenants } from '@tandem/dedup';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';

import { loadConfig } from '../config/load.ts';
import { takeOperands } from '../ha/operands.ts';
import { partitionOfSeries } from '../ha/partition-of.ts';
import { tenantFlag } from './tenant-flag.ts';

/** Flags of `tandem partition-of`. */
export interface PartitionOfFlags {
  readonly tenant?: string;
  readonly series?: string;
  readonly json?: boolean;
}

/** Says where a cluster, or a series of it, goes: key, shard, partition. @returns 0 */
export function partitionOf(args: readonly string[], flags: PartitionOfFlags): number {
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
