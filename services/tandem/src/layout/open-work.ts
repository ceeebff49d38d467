import { dedupTopics, electorGroup } from '@tandem/dedup';
import {
  firstRecordFrom,
  topicName,
  type LaidOutLog,
  type ReadRequest,
  type RecordReader,
  type TopicId,
} from '@tandem/log';

import { dedupSettings, forwardSettings } from '../compose/settings.ts';
import type { TandemConfig } from '../config/schema.ts';

/** The log as one looks for what is unread. */
export type WorkLog = RecordReader & Pick<LaidOutLog, 'committed' | 'beginOf'>;

const MAX_LISTED = 5;

/** Who reads a topic. */
export interface Reader {
  /** As people call it. */
  readonly name: string;
  readonly group: string;
  readonly topic: string;
}

/** Who has to have read everything before partitions may be others, the first in the pipeline first. */
export function readersOf(config: TandemConfig): readonly Reader[] {
  const prefix = config.stream.kafka.topic_prefix;
  const { targets, topics } = forwardSettings(config);
  return [
    { name: 'dedup', group: dedupSettings(config).group, topic: dedupTopics(prefix).samples },
    electorOf(config),
    ...targets.flatMap(({ name }) =>
      topics.sources.map((topic) => ({
        name: `forward to ${name}`,
        group: `${prefix}forward.${name}`,
        topic,
      })),
    ),
  ];
}

/** Who elects in spread clusters. Where there are none, there is nothing to read either: what is in force may not be in a configuration. */
export function electorOf(config: TandemConfig): Reader {
  const { heartbeats } = dedupTopics(config.stream.kafka.topic_prefix);
  return { name: 'dedup', group: electorGroup(dedupSettings(config)), topic: heartbeats };
}

/** Where the partitions of a topic end. */
export async function endsOf(
  log: Pick<RecordReader, 'bounds' | 'partitions'>,
  topic: string,
): Promise<readonly number[]> {
  const partitions = Array.from({ length: await log.partitions(topic) }, (_, partition) => partition);
  return Promise.all(partitions.map(async (partition) => (await log.bounds(topic, partition)).end));
}

/** Whether somebody has read everything before these offsets, one of each partition. */
export async function hasRead(log: WorkLog, { group, topic }: Reader, ends: readonly number[]): Promise<boolean> {
  const left = await Promise.all(ends.map((until, partition) => unread(log, group, { topic, partition, until })));
  return left.every((count) => count === 0);
}

/** What somebody has not read yet, in words; nothing where all have read everything. */
export async function openWork(log: WorkLog, readers: readonly Reader[]): Promise<readonly string[]> {
  const open = await Promise.all(
    readers.map(async ({ name, group, topic }) => {
      const partitions = Array.from({ length: await log.partitions(topic) }, (_, partition) => partition);
      const left = await Promise.all(partitions.map((partition) => unread(log, group, { topic, partition })));
      const records = left.reduce((sum, count) => sum + count, 0);
      const behind = partitions.filter((partition) => left[partition] !== 0);
      return records === 0 ? [] : [`${name} (${records} unread in ${topic}, partitions ${listed(behind)})`];
    }),
  );
  return open.flat();
}

function listed(partitions: readonly number[]): string {
  const more = partitions.length - MAX_LISTED;
  return partitions.slice(0, MAX_LISTED).join(', ') + (more > 0 ? ` and ${more} more` : '');
}

/** Offsets a group has to go in a partition; 0 where there is no record in them. */
async function unread(
  log: WorkLog,
  group: string,
  { topic, partition, until = Infinity }: Pick<ReadRequest, 'topic' | 'partition' | 'until'>,
): Promise<number> {
  const bounds = await log.bounds(topic, partition);
  const { start } = bounds;
  const end = Math.min(bounds.end, until);
  const committed = await log.committed(group, topic, partition);
  const from = Math.max(start, committed ?? (await log.beginOf(topic, partition)));
  if (from >= end) return 0;
  // Behind the last record there may be a marker of its transaction, which nobody is given.
  const source = { topic, partition, withMoved: true, signal: new AbortController().signal };
  return (await firstRecordFrom(log, source, { from, until: end })) === undefined ? 0 : end - from;
}

/** What dedup and roll-ups write. */
const WRITTEN = [
  'samples',
  'heartbeats',
  'deduped',
  'elections',
  'clusters',
  'commands',
  'ledger',
  'tallies',
  'rollups',
] as const satisfies readonly TopicId[];

/** Where the topics end: as long as that moves, somebody is at work. */
export async function endsOfWork(log: Pick<RecordReader, 'bounds' | 'partitions'>, prefix: string): Promise<string> {
  const topics = WRITTEN.map((id) => topicName(prefix, id));
  return JSON.stringify(await Promise.all(topics.map((topic) => endsOf(log, topic))));
}
