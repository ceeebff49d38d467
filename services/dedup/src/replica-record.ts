import { type LogRecord, TextCache } from '@tandem/log';
import { clusterIdOf, type Heartbeat, readHeader, type SamplesHeaders } from '@tandem/records';

import { isElectable } from './election/cluster-state.ts';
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
 * Returns the key of the series table and the clocks that a body belongs to. All unpaired series of a tenant share one,
 * because no limit bounds the number of their clusters.
 */
export function tableKeyOf(key: Uint8Array | null): string {
  const text = keyText(key);
  const unpairedAt = text.indexOf('//');
  return unpairedAt < 0 ? text : text.slice(0, unpairedAt + 2);
}

/**
 * Converts a record's headers into an election input. Returns `undefined` for a non-HA record, and for
 * future samples.
 *
 * @param timestampMs the partition's clock at the record, Unix ms
 */
export function judgedRecord(headers: SamplesHeaders, timestampMs: number): JudgedRecord | undefined {
  const { tenant, pair, span, samples, upSamples = 0, downSamples = 0 } = headers;
  if (pair === undefined || headers.isFuture === true || !isElectable(pair.replica)) return undefined;
  const clusterId = clusterIdOf(tenant, pair.cluster);
  const sent = { replica: pair.replica, isResumed: headers.resumed === true };
  const origin = { isGuest: pair.isGuest === true, isLabel: headers.isLabel === true, targets: headers.targets };
  return { tenant, clusterId, timestampMs, samples, upSamples, downSamples, ...sent, ...origin, ...span };
}

/**
 * Converts a heartbeat into the election input for the records that it summarizes.
 *
 * @param timestampMs the partition's clock at the heartbeat, Unix ms
 */
export function judgedHeartbeat(
  { headers }: Pick<LogRecord, 'headers'>,
  heartbeat: Heartbeat,
  timestampMs: number,
): JudgedRecord {
  const { tenant, replica, samples, upSamples, downSamples, minTimestampMs, maxTimestampMs } = heartbeat;
  const clusterId = clusterIdOf(tenant, heartbeat.cluster);
  const span = minTimestampMs === null || maxTimestampMs === null ? {} : { minTimestampMs, maxTimestampMs };
  const isGuest = readHeader(headers, 'guest') === true;
  const isLabel = readHeader(headers, 'isLabel') === true;
  // An operator has named a spread cluster, so it has senders of its own. They get a target that no guest has.
  const origin = { isGuest, isLabel, targets: isGuest ? undefined : `0,${samples.toString(36)}` };
  return { tenant, clusterId, replica, timestampMs, ...span, ...origin, samples, upSamples, downSamples };
}
