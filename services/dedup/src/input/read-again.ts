// Reads ranges of `samples` that dedup has passed.
import { setImmediate as nextTurn } from 'node:timers/promises';

import type { LogRecord } from '@tandem/log';
import { clusterIdOf, decodeSamplesHeaders, isBody, type SamplesHeaders, shardId } from '@tandem/records';

import { type PartitionContext, sourceOf } from '../context.ts';
import { isElectable } from '../election/cluster-state.ts';
import { cameBefore } from '../log-time.ts';
import type { ReplicaRecord } from '../replica-record.ts';

/** `from` is inclusive and `until` is exclusive. */
export interface OffsetRange {
  readonly from: number;
  readonly until: number;
}

/** The size of one read, which limits how long other partitions wait. */
const SLICE_BYTES = 1_048_576;

/** Reads a stream's records with samples again, a slice at a time and without decoding their bodies. */
export async function* readStream(
  options: PartitionContext,
  streamId: string,
  range: OffsetRange,
): AsyncGenerator<readonly ReplicaRecord[]> {
  for await (const records of readSlices(options, range)) {
    yield records.flatMap((one) => entryOf(one) ?? []).filter(({ headers }) => streamIdOf(headers) === streamId);
  }
}

/** Reads the records of all streams again. */
async function* readSlices(options: PartitionContext, range: OffsetRange): AsyncGenerator<readonly LogRecord[]> {
  const { from, until } = range;
  const { reader, signal } = options;
  if (from >= until) return;
  for await (const { records } of reader.read({ ...sourceOf(options), maxBatchBytes: SLICE_BYTES, ...range })) {
    yield records.filter(({ offset }) => offset >= from && offset < until);
    await nextTurn();
  }
  signal.throwIfAborted();
}

/**
 * Returns the offset of the last record of `samples` that surely came before a log time, Unix ms, or one below the
 * start. The log's own look-up passes over the records that it stamped too early, so this reads back from its answer.
 */
export async function offsetBefore(options: PartitionContext, timeMs: number): Promise<number> {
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

/** Returns a record with its headers, if it has samples. Future samples do not count. */
export function entryOf(record: LogRecord): ReplicaRecord | undefined {
  const decoded = isBody(record.headers) ? decodeSamplesHeaders(record.headers) : undefined;
  return decoded?.ok === true && decoded.headers.span !== undefined ? { record, headers: decoded.headers } : undefined;
}

/** Returns the stream of a record, unless it takes part in no election. */
export function streamIdOf({ tenant, pair, shard }: SamplesHeaders): string | undefined {
  if (pair === undefined || !isElectable(pair.replica)) return undefined;
  return shard === undefined ? clusterIdOf(tenant, pair.cluster) : shardId(tenant, pair.cluster, shard);
}
