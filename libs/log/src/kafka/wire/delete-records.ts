import type { Position } from '../../record.ts';
import type { BrokerConnection } from './connection.ts';
import { BrokerError, expectOk } from './errors.ts';
import { int32, int64, text } from './primitives.ts';

const VERSION = 1;
const UNSUPPORTED_VERSION = 35;
/** The leader waits this long for its followers. It has moved its own start even if it then reports a timeout. */
const FOLLOWERS_MS = 3000;

/** Moves a partition's start up to an offset (KIP-107). The brokers later remove the segments that lie before it. */
export async function deleteRecordsBefore(
  leader: Pick<BrokerConnection, 'knows' | 'send'>,
  { topic, partition, offset }: Position,
): Promise<void> {
  if (!leader.knows('DeleteRecords', VERSION)) throw new BrokerError(UNSUPPORTED_VERSION);
  const body = [int32(1), text(topic), int32(1), int32(partition), int64(offset), int32(FOLLOWERS_MS)];
  const response = await leader.send({ name: 'DeleteRecords', version: VERSION, body });
  // The response ends with the error code of its one partition.
  expectOk(response.readInt16BE(response.length - 2));
}
