// What a move and a restore share: both fill new topics on Kafka with the records of another log.
import { isTopicOf } from '@tandem/admin/log/embedded';
import type { LogRecord, TopicId, TopicSettings } from '@tandem/log';
import type { KafkaLog } from '@tandem/log/kafka';

/**
 * These compacted topics have far more offsets than records, and nothing cites their offsets. Their gaps close. In all
 * other topics each record keeps its offset, so that positions and the offsets inside records stay right.
 */
const RENUMBERED: readonly TopicId[] = [
  'clusters',
  'alerts',
  'silences',
  'nflog',
  'members',
  'instances',
  'window-index',
  'aggregate-forms',
];

const PARTITIONS_AT_ONCE = 8;

/** The contents of a partition. No record lies below `start`. */
export interface PartitionContents {
  readonly start: number;
  readonly end: number;
  readonly records: AsyncIterable<readonly LogRecord[]>;
}

/** Creates topics that no service accepts before `finishFilling`. @throws {Error} if one of them exists */
export async function createForFilling(log: KafkaLog, topics: readonly TopicSettings[]): Promise<void> {
  const outcomes = await log.createTopics(topics.map((topic) => ({ ...topic, isBeingFilled: true })));
  const taken = outcomes.find(({ outcome }) => outcome === 'exists');
  if (taken !== undefined) throw new Error(`something else has created the topic "${taken.topic}"`);
}

/** Fills a topic that `createForFilling` has made. */
export async function fillTopic(
  log: KafkaLog,
  prefix: string,
  { name: topic, partitions }: TopicSettings,
  contentsOf: (partition: number) => Promise<PartitionContents> | PartitionContents,
): Promise<void> {
  await forPartitions(partitions, async (partition) => {
    const contents = await contentsOf(partition);
    const stored = isTopicOf(prefix, RENUMBERED, topic) ? renumbered(contents) : contents;
    await log.maintenance.fill({ topic, partition, ...stored });
  });
}

/** Works on some partitions at a time, and returns the results by partition. Nothing runs any more when it rejects. */
export async function forPartitions<T>(count: number, work: (partition: number) => Promise<T>): Promise<readonly T[]> {
  const results: T[] = [];
  while (results.length < count) {
    const length = Math.min(PARTITIONS_AT_ONCE, count - results.length);
    const running = Array.from({ length }, (_, index) => work(results.length + index));
    await Promise.allSettled(running);
    results.push(...(await Promise.all(running)));
  }
  return results;
}

function renumbered({ records }: PartitionContents): PartitionContents {
  let next = 0;
  return { start: 0, end: 0, records: withOffsets(records, () => next++) };
}

export async function* withOffsets(
  batches: AsyncIterable<readonly LogRecord[]>,
  offsetOf: (record: LogRecord) => number,
): AsyncGenerator<readonly LogRecord[], void, void> {
  for await (const batch of batches) {
    yield batch.map((record) => {
      const { timestampMs, key, value, headers } = record;
      return { offset: offsetOf(record), timestampMs, key, value, headers };
    });
  }
}
