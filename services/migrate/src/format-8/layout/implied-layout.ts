// Kafka's tools can add partitions to a topic, and nothing takes them back. Keys would move away from their history
// if Tandem used those, so it keeps to the count that the log was created with.
import {
  countPartitions,
  MAX_MERGE_PARTITIONS,
  MERGE_TOPICS,
  type RecordReader,
  REPARTITIONED_TOPICS,
  type RepartitionedTopic,
  type TopicId,
  topicName,
} from '@tandem/log';

interface ImpliedLayout {
  readonly version: 0;
  readonly partitions: number;
  readonly past: [];
  readonly mergePartitions?: number;
}

/** Dedup writes to every partition of these that is in use, and it starts only once the topics have been checked. */
const WITNESSES: readonly TopicId[] = ['clusters', 'deduped'];

type Reader = Pick<RecordReader, 'partitions' | 'bounds'>;

/**
 * Works out the layout of a log that stores none. If the topics and the configuration do not agree on a partition
 * count, it has the lowest of their counts that includes all partitions with records.
 *
 * @param configured the partition count of the configuration
 * @returns `undefined` if the topics do not exist
 */
export async function impliedLayout(
  log: Reader,
  prefix: string,
  configured: number,
): Promise<ImpliedLayout | undefined> {
  const all = await Promise.all(REPARTITIONED_TOPICS.map((id) => countPartitions(log, topicName(prefix, id))));
  const counts = all.filter((count) => count > 0);
  if (counts.length === 0) return undefined;
  if (counts.every((count) => count === configured)) return { version: 0, partitions: configured, past: [] };
  const written = Math.max(...(await Promise.all(WITNESSES.map((id) => countWritten(log, topicName(prefix, id))))));
  const limited: ImpliedLayout = {
    version: 0,
    partitions: configured,
    mergePartitions: MAX_MERGE_PARTITIONS,
    past: [],
  };
  const limitOf = (id: RepartitionedTopic): number => (MERGE_TOPICS.includes(id) ? MAX_MERGE_PARTITIONS : configured);
  const fitsLimited = REPARTITIONED_TOPICS.every((id, at) => all[at] === 0 || all[at] === limitOf(id));
  // If only eight partitions have records, the log had eight, and an admin has added to the other topics.
  if (configured > MAX_MERGE_PARTITIONS && fitsLimited && (written === 0 || written > MAX_MERGE_PARTITIONS))
    return limited;
  // A log without records cannot show that it was created with the configured count.
  const candidates = written > 0 ? [...counts, configured] : counts;
  return { version: 0, partitions: Math.min(...candidates.filter((count) => count >= written)), past: [] };
}

/** Counts the partitions up to the last one that has ever had a record. */
async function countWritten(log: Reader, topic: string): Promise<number> {
  let count = await countPartitions(log, topic);
  while (count > 0 && (await log.bounds(topic, count - 1)).end === 0) count--;
  return count;
}
