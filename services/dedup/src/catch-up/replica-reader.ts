import type { LogRecord, RecordReader } from '@tandem/log';
import { decodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';

import type { PartitionContext } from '../core/partition-context.ts';
import type { ClusterName, ReplicaRecord } from '../core/records.ts';
import { isElectable } from '../election/cluster-state.ts';

/** The records under one key that follow one election. An ordinary cluster is exactly one stream. */
export interface Stream {
  readonly name: ClusterName;
  /** The stream id. For an ordinary cluster it is the cluster id. */
  readonly cluster: string;
  readonly key: Uint8Array;
  /** Checks whether a record of the cluster belongs to this stream. */
  readonly includes: (headers: SamplesHeaders) => boolean;
}

export interface ReplicaSource extends Stream, PartitionContext {
  readonly reader: Pick<RecordReader, 'read' | 'offsetAt'>;
}

/** A record that was read again. */
export interface ReadRecord extends ReplicaRecord {
  /** The partition's clock at the record, Unix ms. */
  readonly clockMs: number;
}

export interface ReplicaSlice {
  readonly records: readonly ReadRecord[];
  /** The partition's clock after the slice, Unix ms. */
  readonly clockMs: number;
  /** Everything below this offset was read. */
  readonly next: number;
  /** The size of all records read, including other streams'. */
  readonly bytes: number;
}

/** The size of one slice, which limits how long other clusters wait. */
const SLICE_BYTES = 262_144;

/** `from` is inclusive and `until` is exclusive. */
export interface OffsetRange {
  readonly from: number;
  readonly until: number;
  /** The partition's clock before the range, Unix ms, if the caller needs it. The clock never runs backwards. */
  readonly clockMs?: number;
}

/** Re-reads the records of some replicas of a stream in order, without decoding their bodies. */
export async function* readReplicas(
  source: ReplicaSource,
  replicas: readonly string[],
  range: OffsetRange,
): AsyncGenerator<ReplicaSlice> {
  const { reader, sourceTopic: topic, partition, signal } = source;
  const { from, until } = range;
  let { clockMs = -Infinity } = range;
  if (from >= until) return;
  for await (const { records, nextOffset } of reader.read({
    topic,
    partition,
    signal,
    maxBatchBytes: SLICE_BYTES,
    from,
    until,
  })) {
    const matching: ReadRecord[] = [];
    for (const record of records) {
      if (record.offset < from || record.offset >= until) continue;
      clockMs = Math.max(clockMs, record.timestampMs);
      const headers = headersIf(record, source, replicas);
      if (headers !== undefined) matching.push({ record, headers, clockMs });
    }
    const bytes = records.reduce((sum, { value }) => sum + (value?.length ?? 0), 0);
    yield { records: matching, clockMs, next: nextOffset, bytes };
  }
  signal.throwIfAborted();
}

/** Returns a record's headers if it comes from one of the replicas. */
function headersIf(
  record: LogRecord,
  { name, includes }: ReplicaSource,
  replicas: readonly string[],
): SamplesHeaders | undefined {
  const decoded = decodeSamplesHeaders(record.headers);
  if (!decoded.ok) return undefined;
  const { tenant, pair } = decoded.headers;
  if (pair?.cluster !== name.cluster || tenant !== name.tenant || !includes(decoded.headers)) return undefined;
  return replicas.includes(pair.replica) && isElectable(pair.replica) ? decoded.headers : undefined;
}
