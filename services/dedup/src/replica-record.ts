import { type LogRecord, TextCache } from '@tandem/log';
import { clusterIdOf, type SamplesHeaders } from '@tandem/records';

import { type ClusterState, isElectable, replicaStateOf } from './election/cluster-state.ts';
import type { JudgedRecord } from './election/election-table.ts';

export interface ClusterName {
  readonly tenant: string;
  readonly cluster: string;
}

export interface SourcePosition {
  readonly partition: number;
  readonly offset: number;
}

/** A record of `samples` with its decoded headers. */
export interface ReplicaRecord {
  readonly record: LogRecord;
  readonly headers: SamplesHeaders;
}

const latin1 = new TextDecoder('latin1');
const keys = new TextCache();

/** Turns a record key into a map key. It uses one character per byte, so keys never collide. */
export function keyText(key: Uint8Array | null): string {
  return key === null ? '' : (keys.ascii(key, 0, key.length) ?? latin1.decode(key));
}

/**
 * Converts a record's headers and size into an election input. Returns `undefined` for a non-HA record.
 *
 * @param timestampMs the partition's clock at the record, Unix ms
 */
export function judgedRecord(
  { value }: Pick<LogRecord, 'value'>,
  { tenant, pair, span, samples, upSamples = 0, downSamples = 0, resumed, snappyBytes }: SamplesHeaders,
  timestampMs: number,
): JudgedRecord | undefined {
  if (pair === undefined || !isElectable(pair.replica)) return undefined;
  const clusterId = clusterIdOf(tenant, pair.cluster);
  const sizeBytes = snappyBytes ?? value?.length ?? 0;
  const { replica } = pair;
  const isResumed = resumed === true;
  return { tenant, clusterId, replica, timestampMs, samples, sizeBytes, upSamples, downSamples, isResumed, ...span };
}

/** Checks whether a replica is within the limits on clusters and replicas. Other replicas' samples are never used. */
export function hasSlot(state: ClusterState | undefined, replica: string): boolean {
  return state?.kind === 'elected' && replicaStateOf(state, replica) !== undefined;
}
