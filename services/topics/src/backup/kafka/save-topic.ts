import { join } from 'node:path';

import { type LogRecord, lostBefore, type LostRange } from '@tandem/log';
import type { KafkaLog } from '@tandem/log/kafka';

import { forPartitions } from '../copy-topic.ts';
import { fileNameOf, type SavedPartition, type SavedTopic } from './manifest.ts';
import { writeRecords } from './records-file.ts';
import { isCompacted } from './topics.ts';

export interface Saving {
  readonly log: KafkaLog;
  readonly prefix: string;
  readonly folder: string;
  /** Called for records that the brokers hold, but that fail their checksum. */
  readonly onDamage: (range: LostRange) => void;
}

/**
 * Writes the records of a topic between the given bounds to files. A compacted topic is read on to its present end,
 * because a key that is written again meanwhile may vanish below the given one.
 */
export async function saveTopic(saving: Saving, topic: SavedTopic): Promise<SavedTopic> {
  const partitions = await forPartitions(topic.partitions.length, (partition) =>
    savePartition(saving, topic.name, partition, topic.partitions[partition] ?? { start: 0, end: 0 }),
  );
  return { ...topic, partitions };
}

async function savePartition(
  { log, prefix, folder, onDamage }: Saving,
  name: string,
  partition: number,
  bounds: SavedPartition,
): Promise<SavedPartition> {
  const topic = prefix + name;
  const catchUp = isCompacted(name);
  let { start, end, last } = bounds;
  async function* batches(): AsyncGenerator<readonly LogRecord[], void, void> {
    if (start >= end) return;
    for await (const batch of log.read({ topic, partition, from: start, until: end, catchUp })) {
      const lost = lostBefore(batch);
      if (lost !== undefined) {
        // If retention has overtaken this read, the copy begins after the gap, as the partition now does.
        const retainedFrom = (await log.bounds(topic, partition)).start;
        if (lost.from >= retainedFrom) onDamage(lost);
        else if (!catchUp) start = Math.min(retainedFrom, end);
      }
      const newest = batch.records.at(-1);
      if (newest === undefined) continue;
      last = { offset: newest.offset, timestampMs: newest.timestampMs };
      end = Math.max(end, newest.offset + 1);
      yield batch.records;
    }
  }
  const file = await writeRecords(join(folder, fileNameOf(name, partition)), batches());
  return { start, end, last, file };
}
