import type { EncodedRequest } from './connection.ts';
import { ByteReader } from './primitives.ts';
import type { AbortedTransaction } from './record-batch.ts';

interface FetchFields {
  readonly topic: string;
  readonly partition: number;
  /** A broker with a different leader epoch rejects the request. */
  readonly leaderEpoch: number;
  readonly offset: number;
  readonly maxBytes: number;
  /** The time for which the broker waits for new records. */
  readonly maxWaitMs: number;
}

interface FetchResponse {
  readonly errorCode: number;
  readonly highWatermark: number;
  /** The first offset of the oldest open transaction, or the high watermark if none is open. */
  readonly lastStableOffset: number;
  readonly aborted: readonly AbortedTransaction[];
  /** Encoded batches. The last may be truncated. */
  readonly batches: Buffer;
}

const VERSION = 11;
const READ_COMMITTED = 1;

/** Encodes a read-committed Fetch of one partition, without a fetch session. */
export function fetchRequest(fields: FetchFields): EncodedRequest {
  const { topic, partition, leaderEpoch, offset, maxBytes, maxWaitMs } = fields;
  const name = Buffer.from(topic);
  const bytes = Buffer.alloc(69 + name.length);
  let at = bytes.writeInt32BE(-1, 0);
  at = bytes.writeInt32BE(maxWaitMs, at);
  at = bytes.writeInt32BE(1, at);
  at = bytes.writeInt32BE(maxBytes, at);
  at = bytes.writeInt8(READ_COMMITTED, at);
  at = bytes.writeInt32BE(0, at);
  at = bytes.writeInt32BE(-1, at);
  at = bytes.writeInt32BE(1, at);
  at = bytes.writeInt16BE(name.length, at);
  at += name.copy(bytes, at);
  at = bytes.writeInt32BE(1, at);
  at = bytes.writeInt32BE(partition, at);
  at = bytes.writeInt32BE(leaderEpoch, at);
  at = bytes.writeBigInt64BE(BigInt(offset), at);
  at = bytes.writeBigInt64BE(-1n, at);
  at = bytes.writeInt32BE(maxBytes, at);
  at = bytes.writeInt32BE(0, at);
  // An empty rack id disables follower fetching. A follower's high watermark can lag behind the barrier.
  bytes.writeInt16BE(0, at);
  return { name: 'Fetch', version: VERSION, body: [bytes] };
}

export function decodeFetchResponse(payload: Buffer): FetchResponse {
  const reader = new ByteReader(payload);
  reader.int32();
  const overall = reader.int16();
  reader.int32();
  if (reader.int32() === 0) {
    return { errorCode: overall, highWatermark: 0, lastStableOffset: 0, aborted: [], batches: Buffer.alloc(0) };
  }
  reader.text();
  reader.int32();
  reader.int32();
  const errorCode = reader.int16();
  const highWatermark = reader.int64();
  const lastStableOffset = reader.int64();
  // Log start offset.
  reader.slice(8);
  const aborted: AbortedTransaction[] = [];
  for (let left = reader.int32(); left > 0; left--) {
    aborted.push({ producerId: reader.int64(), firstOffset: reader.int64() });
  }
  // Preferred read replica.
  reader.int32();
  const length = reader.int32();
  return { errorCode, highWatermark, lastStableOffset, aborted, batches: reader.slice(Math.max(0, length)) };
}
