import { setImmediate as nextTurn } from 'node:timers/promises';

import type { LogRecord } from '@tandem/log';
import { clusterIdOf, clusterKey, decodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';

import { sourceOf } from '../context.ts';
import { isElectable } from '../election/cluster-state.ts';
import type { Replicas } from '../election/replicas.ts';
import { cameBefore } from '../log-time.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import type { ClusterName, ReplicaRecord } from '../replica-record.ts';

/** The records under one key that follow one election. An ordinary cluster is exactly one stream. */
export interface Stream {
  /** The stream id, which for an ordinary cluster is the cluster id. */
  readonly id: string;
  readonly name: ClusterName;
  readonly shard?: number;
  readonly key: Uint8Array;
}

export function clusterStream(name: ClusterName): Stream {
  return { id: clusterIdOf(name.tenant, name.cluster), name, key: clusterKey(name.tenant, name.cluster) };
}

/** Series that come from a standby, because the elected replica does not send them. */
export interface Fill {
  readonly standby: string;
  /** The offset of `samples` and the log time at which the fill began, Unix ms. */
  readonly offset: number;
  readonly sinceMs: number;
  readonly series: number;
  /** Hashes of the targets that only the elected replica reports down. */
  readonly targets: readonly string[];
}

/** The part of a stream's merge that is stored in `clusters`. Everything else is rebuilt from the samples. */
export interface StreamState {
  readonly stream: Stream;
  /** An ordinary cluster shares these with its election. */
  readonly replicas: Replicas;
  /** This is absent while the cluster is vacant, or the shard waits for an election. */
  elected: SupplyingReplica | undefined;
  /**
   * The log time from which the elected replica's records may start a series. That is the arrival of the last record
   * of the replica that was elected before, or `-Infinity`.
   */
  electedFromMs: number;
  /** The emitted samples from this time on show the interval of every live series, Unix ms. */
  historyMs: number;
  fill: Fill | undefined;
}

/** Notes a record in a stream's state. Returns the number of its down reports that exceeded the limit. */
export function observeRecord(state: StreamState, headers: SamplesHeaders, nowMs: number): number {
  const { pair, span, unordered: isUnordered = false, downTargets } = headers;
  if (pair === undefined || span === undefined) return 0;
  const { stream, replicas, elected } = state;
  const { replica } = pair;
  // Any of its samples may be the first of a series.
  state.historyMs = Math.min(state.historyMs, span.minTimestampMs);
  // A shard has no election of its own that would have heard the record.
  if (stream.shard !== undefined)
    replicas.hear({ replica, timestampMs: nowMs, isUnordered, ...span }, elected?.replica);
  return replicas.report(replica, downTargets);
}

/** `from` is inclusive and `until` is exclusive. */
export interface OffsetRange {
  readonly from: number;
  readonly until: number;
}

/** The size of one read, which limits how long other partitions wait. */
const SLICE_BYTES = 262_144;

/** Reads a stream's records with samples again, a slice at a time and without decoding their bodies. */
export async function* readStream(
  options: OutputOptions,
  stream: Stream,
  range: OffsetRange,
): AsyncGenerator<readonly ReplicaRecord[]> {
  for await (const records of readSlices(options, range)) yield records.flatMap((one) => entryIn(stream, one) ?? []);
}

/** Reads the records of all streams again. */
export async function* readSlices(
  options: OutputOptions,
  { from, until }: OffsetRange,
): AsyncGenerator<readonly LogRecord[]> {
  const { reader, signal } = options;
  if (from >= until) return;
  for await (const { records } of reader.read({ ...sourceOf(options), maxBatchBytes: SLICE_BYTES, from, until })) {
    yield records.filter(({ offset }) => offset >= from && offset < until);
    await nextTurn();
  }
  signal.throwIfAborted();
}

/**
 * Returns the offset of the last record of `samples` that surely came before a log time, Unix ms, or one below the
 * start. The log's own look-up passes over the records that it stamped too early, so this reads back from its answer.
 */
export async function offsetBefore(options: OutputOptions, timeMs: number): Promise<number> {
  const { reader } = options;
  const { topic, partition } = sourceOf(options);
  const { start } = await reader.bounds(topic, partition);
  let until = await reader.offsetAt(topic, partition, Math.max(0, Math.floor(timeMs)));
  for (let step = 1; until > start; step *= 2) {
    const from = Math.max(start, until - step);
    let last: LogRecord | undefined;
    for await (const records of readSlices(options, { from, until }))
      last = records.findLast((record) => cameBefore(record, timeMs)) ?? last;
    if (last !== undefined) return last.offset;
    until = from;
  }
  return until - 1;
}

/** Returns the offset of `samples` from which its samples came at or after a log time, Unix ms. */
export async function offsetAt(options: OutputOptions, timeMs: number): Promise<number> {
  return (await offsetBefore(options, timeMs)) + 1;
}

/** Returns a record with its headers, if it has samples of a stream. */
export function entryIn({ name, shard }: Stream, record: LogRecord): ReplicaRecord | undefined {
  const decoded = decodeSamplesHeaders(record.headers);
  if (!decoded.ok) return undefined;
  const { headers } = decoded;
  const isOwn = headers.pair?.cluster === name.cluster && headers.tenant === name.tenant && headers.shard === shard;
  return isOwn && headers.samples > 0 && isElectable(headers.pair.replica) ? { record, headers } : undefined;
}
