import { type BrokerConnection } from './connection.ts';
import { expectOk } from './errors.ts';
import { int32, int64, text } from './fields.ts';
import { ByteReader } from './varint.ts';

export interface ListOffsetsFields {
  readonly topic: string;
  readonly partition: number;
  readonly leaderEpoch: number;
  /** Unix ms, {@link EARLIEST} or {@link LATEST}. */
  readonly timestamp: number;
}

export const EARLIEST = -2;
export const LATEST = -1;

/** From this version on, a new leader says when its high watermark still lags (KIP-207). */
const VERSION = 5;
const WITH_EPOCH = 4;
const NO_REPLICA = -1;
/** The end is then the high watermark, which lies behind open transactions and all that was acknowledged. */
const READ_UNCOMMITTED = Buffer.from([0]);

/** Asks for one offset of one partition. @returns -1 if no record is that new */
export async function listOffset(
  broker: Pick<BrokerConnection, 'version' | 'send'>,
  { topic, partition, leaderEpoch, timestamp }: ListOffsetsFields,
): Promise<number> {
  const version = broker.version('ListOffsets', VERSION);
  const partitions = [
    int32(1),
    int32(partition),
    ...(version < WITH_EPOCH ? [] : [int32(leaderEpoch)]),
    int64(timestamp),
  ];
  const body = [int32(NO_REPLICA), READ_UNCOMMITTED, int32(1), text(topic), ...partitions];
  const reader = new ByteReader(await broker.send({ name: 'ListOffsets', version, body }));
  reader.slice(8); // Throttle time and number of topics.
  reader.text();
  reader.slice(8); // Number of partitions, and the partition.
  expectOk(reader.int16());
  reader.int64(); // Timestamp.
  return reader.int64();
}
