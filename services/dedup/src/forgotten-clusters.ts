import { clusterKey, forgottenKey, forgottenRecord } from '@tandem/records';
import { type OutgoingRecord } from '@tandem/log';

import { type ClusterName } from './cluster-records.ts';
import { type SettingsPlace } from './in-force/settings-records.ts';
import { type DedupTopics } from './settings.ts';

/** Returns the tombstone that deletes a cluster from `clusters`. */
export function tombstoneOutput(
  { clusters }: Pick<DedupTopics, 'clusters'>,
  { tenant, cluster }: ClusterName,
  partition: number,
): OutgoingRecord {
  return { topic: clusters, partition, key: clusterKey(tenant, cluster), value: null };
}

/** Encodes the highest epoch among a partition's forgotten clusters. */
export function forgottenOutput(
  { clusters }: Pick<DedupTopics, 'clusters'>,
  epoch: number,
  { of, partition }: SettingsPlace,
): OutgoingRecord {
  return { topic: clusters, partition, key: forgottenKey(of), ...forgottenRecord.encode({ epoch }) };
}
