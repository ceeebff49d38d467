import { clusterKey } from '@tandem/records';
import {
  type Group,
  type GroupKey,
  type Protocol,
  split,
  type SplitOptions,
  type SplitResult,
  type Summary,
} from '@tandem/remote-write';

export type PairKey = Extract<GroupKey, { readonly kind: 'pair' }>;

/** Assigns a cluster's series to record keys, which determine their partitions. */
export interface Partitioner {
  /** Returns true if all of the cluster's series share a key, so that its requests can be appended unchanged. */
  hasOneKey(tenant: string, cluster: string): boolean;
  keyOf(tenant: string, key: PairKey): Uint8Array;
  /** Splits a request into one group per key and replica. */
  split(tenant: string, protocol: Protocol, data: Uint8Array, options: SplitOptions): SplitResult;
  /** Returns the summary for part `index` of a group that is too large for one record. */
  summaryOfPart(group: Group, scanned: Summary, index: number): Summary;
}

/** The default partitioner keeps each cluster in one partition. */
export const BY_CLUSTER: Partitioner = {
  hasOneKey: () => true,
  keyOf: (tenant, { cluster }) => clusterKey(tenant, cluster),
  split: (_tenant, protocol, data, options) => split(protocol, data, options),
  summaryOfPart: (_group, scanned) => scanned,
};
