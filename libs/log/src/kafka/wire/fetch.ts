import type { EncodedRequest } from './connection.ts';
import { ByteReader, int32, int64, text } from './primitives.ts';
import type { AbortedTransaction } from './record-batch.ts';

export interface PartitionFetch {
  readonly topic: string;
  readonly partition: number;
  /** A broker with a different leader epoch rejects the request. */
  readonly leaderEpoch: number;
  readonly offset: number;
  readonly maxBytes: number;
}

interface FetchFields {
  /** Each partition may occur once. */
  readonly partitions: readonly PartitionFetch[];
  /** The time for which the broker waits for new records. */
  readonly maxWaitMs: number;
  /** Unless it is empty, a leader may name a replica in this rack instead of returning records (KIP-392). */
  readonly rack: string;
}

export interface PartitionResponse {
  readonly errorCode: number;
  readonly highWatermark: number;
  /** The first offset of the oldest open transaction, or the high watermark if none is open. */
  readonly lastStableOffset: number;
  readonly aborted: readonly AbortedTransaction[];
  /** The broker to fetch from instead, or -1. */
  readonly preferredReplica: number;
  /** Encoded batches. The last may be truncated. */
  readonly batches: Buffer;
}

/** Racks need version 11, and zstd needs version 10. */
const VERSION = 11;
const NO_REPLICA = int32(-1);
const MIN_BYTES = int32(1);
const READ_COMMITTED = Buffer.from([1]);
const NO_SESSION = Buffer.concat([int32(0), int32(-1)]);
const NO_LOG_START = int64(-1);
const NOTHING_FORGOTTEN = int32(0);

/** Encodes a read-committed Fetch without a fetch session. The response is as small as the largest partition's. */
export function fetchRequest({ partitions, maxWaitMs, rack }: FetchFields): EncodedRequest {
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  const maxBytes = Math.max(...partitions.map((entry) => entry.maxBytes));
  const parts = [NO_REPLICA, int32(maxWaitMs), MIN_BYTES, int32(maxBytes), READ_COMMITTED, NO_SESSION];
  parts.push(int32(byTopic.size));
  for (const [topic, entries] of byTopic) {
    parts.push(text(topic), int32(entries.length));
    for (const { partition, leaderEpoch, offset, maxBytes: limit } of entries) {
      parts.push(int32(partition), int32(leaderEpoch), int64(offset), NO_LOG_START, int32(limit));
    }
  }
  return { name: 'Fetch', version: VERSION, body: [Buffer.concat([...parts, NOTHING_FORGOTTEN, text(rack)])] };
}

const NOTHING = { highWatermark: 0, lastStableOffset: 0, aborted: [], preferredReplica: -1, batches: Buffer.alloc(0) };

/** Returns a lookup of each partition's response. A throttled or failed request has none, which reads as empty. */
export function decodeFetchResponse(payload: Buffer): (topic: string, partition: number) => PartitionResponse {
  const reader = new ByteReader(payload);
  reader.int32(); // Throttle time.
  const errorCode = reader.int16();
  reader.int32(); // Session.
  const responses = new Map<string, PartitionResponse>();
  for (let topics = reader.int32(); topics > 0; topics--) {
    const topic = reader.text() ?? '';
    for (let left = reader.int32(); left > 0; left--)
      responses.set(`${reader.int32()} ${topic}`, readPartition(reader));
  }
  return (topic, partition) => responses.get(`${partition} ${topic}`) ?? { ...NOTHING, errorCode };
}

function readPartition(reader: ByteReader): PartitionResponse {
  const errorCode = reader.int16();
  const highWatermark = reader.int64();
  const lastStableOffset = reader.int64();
  reader.int64(); // Log start offset.
  const aborted = reader.array(() => ({ producerId: reader.int64(), firstOffset: reader.int64() }));
  const preferredReplica = reader.int32();
  const batches = reader.slice(Math.max(0, reader.int32()));
  return { errorCode, highWatermark, lastStableOffset, aborted, preferredReplica, batches };
}
