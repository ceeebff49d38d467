import type { TopicPartition } from '../../assignment.ts';
import type { BrokerConnection } from './connection.ts';
import { ByteReader, compactText, int32, NO_TAGS, skipTags, uvarint } from './primitives.ts';

/** One of a broker's `log.dirs`. */
export interface BrokerDisk {
  /** The size that the partitions in question have there. */
  readonly usedBytes: number;
  readonly freeBytes: number;
}

/** The first version with the free space (KIP-827). It has the flexible encoding. */
const VERSION = 4;

/** Leaves out the disks whose free space the broker does not tell. It needs the right `Describe` on the cluster. */
export async function describeDisks(
  broker: Pick<BrokerConnection, 'knows' | 'send'>,
  partitions: readonly TopicPartition[],
): Promise<readonly BrokerDisk[]> {
  if (!broker.knows('DescribeLogDirs', VERSION)) return [];
  const byTopic = Map.groupBy(partitions, ({ topic }) => topic);
  const entries = [...byTopic].flatMap(([topic, own]) => [
    compactText(topic),
    uvarint(own.length + 1),
    ...own.map(({ partition }) => int32(partition)),
    NO_TAGS,
  ]);
  const body = [NO_TAGS, uvarint(byTopic.size + 1), ...entries, NO_TAGS];
  const reader = new ByteReader(
    await broker.send({ name: 'DescribeLogDirs', version: VERSION, isFlexible: true, body }),
  );
  skipTags(reader);
  reader.int32(); // Throttle time.
  reader.int16(); // With an error, the list is empty.
  const disks = Array.from({ length: lengthIn(reader) }, () => readDisk(reader));
  return disks.filter(({ freeBytes }) => freeBytes >= 0);
}

function readDisk(reader: ByteReader): BrokerDisk {
  reader.int16(); // With an error, the free space is -1.
  reader.slice(lengthIn(reader)); // Path.
  let usedBytes = 0;
  for (let topics = lengthIn(reader); topics > 0; topics--) {
    reader.slice(lengthIn(reader)); // Name.
    for (let partitions = lengthIn(reader); partitions > 0; partitions--) {
      reader.int32(); // Partition.
      usedBytes += reader.int64();
      reader.int64(); // Lag.
      reader.int8(); // Whether it is moving to this disk.
      skipTags(reader);
    }
    skipTags(reader);
  }
  reader.int64(); // Total size.
  const freeBytes = reader.int64();
  skipTags(reader);
  return { usedBytes, freeBytes };
}

/** Reads the length of a text or an array in the flexible encoding. */
function lengthIn(reader: ByteReader): number {
  return Math.max(0, reader.uvarint() - 1);
}
