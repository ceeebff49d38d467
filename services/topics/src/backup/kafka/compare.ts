// Tells what has happened to a topic since a backup. A restore gives topics new IDs, so records are compared instead.
import { firstRecordFrom } from '@tandem/log';
import type { KafkaLog } from '@tandem/log/kafka';

import { forPartitions } from '../copy-topic.ts';
import type { RecordMark, SavedPartition, SavedTopic } from './manifest.ts';
import { idOf, readEnds, readPositions, sourceOf } from './topics.ts';

/** Whether a topic is as a restore would leave it. Samples that the backup lacks may have expired meanwhile. */
export async function isUnchanged(log: KafkaLog, prefix: string, saved: SavedTopic): Promise<boolean> {
  const topic = prefix + saved.name;
  if ((await log.maintenance.stateOf(topic)).isBeingFilled) return false;
  const present = await readEnds(log, topic);
  return saved.partitions.length === present.length && saved.partitions.every((then, at) => isSame(then, present[at]));
}

function isSame(then: SavedPartition, now: SavedPartition | undefined): boolean {
  if (now === undefined || now.end < then.end || !isSameRecord(then.last, now.last)) return false;
  return then.file === undefined || now.start <= then.start;
}

function isSameRecord(one: RecordMark | undefined, other: RecordMark | undefined): boolean {
  return one?.offset === other?.offset && one?.timestampMs === other?.timestampMs;
}

/** Returns the topic with the bounds between which the brokers still have the records from before the backup. */
export async function stillHeld(log: KafkaLog, prefix: string, saved: SavedTopic): Promise<SavedTopic> {
  const topic = prefix + saved.name;
  const count = await log.partitions(topic);
  const partitions = await forPartitions(saved.partitions.length, async (partition): Promise<SavedPartition> => {
    const { last, end = 0 } = saved.partitions[partition] ?? {};
    const none = { start: end, end };
    if (last === undefined || partition >= count) return none;
    const now = await log.bounds(topic, partition);
    if (last.offset < now.start || last.offset >= now.end) return none;
    const found = await firstRecordFrom(log, sourceOf(topic, partition), { from: last.offset, until: last.offset + 1 });
    return isSameRecord(last, found) ? { start: now.start, end: last.offset + 1 } : none;
  });
  return { ...saved, partitions };
}

/**
 * Names a group of dedup or forward that has yet to read samples which came after the backup, if there is one.
 *
 * @param replaced the topics that the restore deletes
 */
export async function findUndelivered(
  log: KafkaLog,
  prefix: string,
  saved: readonly SavedTopic[],
  replaced: readonly string[],
): Promise<string | undefined> {
  const ofSamples = replaced.filter((name) => idOf(name) === 'samples' || idOf(name) === 'deduped');
  for (const { group, topic: name, partition, position } of await readPositions(log, prefix, ofSamples)) {
    if (group !== 'dedup' && !group.startsWith('forward.')) continue;
    const topic = prefix + name;
    const { end = 0, last } = saved.find((one) => one.name === name)?.partitions[partition] ?? {};
    // A topic that was deleted and created again has later records at earlier offsets.
    const lastMs = last?.timestampMs ?? 0;
    const from = Math.max(position, Math.min(end, await log.offsetAt(topic, partition, lastMs + 1)));
    const { end: until } = await log.bounds(topic, partition);
    if (from >= until) continue;
    for await (const { records } of log.read({ topic, partition, from, until })) {
      const later = records.filter(({ offset, timestampMs }) => offset >= end || timestampMs > lastMs);
      // Watermarks and commands have no such header, and a consumer need not have committed them.
      if (later.some(({ headers }) => Number(headers['samples']) > 0))
        return `"${prefix}${group}" has yet to read samples in "${topic}"`;
    }
  }
  return undefined;
}
