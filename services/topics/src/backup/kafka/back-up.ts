import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { formatBytes } from '@tandem/api/format';
import type { LostRange } from '@tandem/log';
import type { GroupPosition, KafkaLog } from '@tandem/log/kafka';
import { describeError } from '@tandem/runtime/errors';

import type { LogKeys } from '../../config.ts';
import { isNotState } from '../not-state.ts';
import { writeWholeFolder } from '../whole-folder.ts';
import { filesOf, kafkaFolderIn, type Manifest, type SavedTopic, writeManifest } from './manifest.ts';
import { saveTopic, type Saving } from './save-topic.ts';
import { idOf, listTopics, readEnds, readPositions } from './topics.ts';

export interface KafkaBackupOptions {
  readonly config: Pick<LogKeys, 'stream'>;
  readonly folder: string;
  readonly openKafka: () => Promise<KafkaLog>;
  /** Receives progress messages. */
  readonly report: (text: string) => void;
}

export interface KafkaCopy {
  readonly records: number;
  readonly bytes: number;
  /** A sentence for each range of records that the copy lacks. */
  readonly lost: readonly string[];
}

/** Copies the records and the positions of a log on Kafka, in whatever format. @throws {CommandExit} 1 */
export async function backUpKafka(options: KafkaBackupOptions, isStateOnly: boolean): Promise<KafkaCopy> {
  const { config, folder, report } = options;
  const prefix = config.stream.kafka.topic_prefix;
  const lost: string[] = [];
  const onDamage = (range: LostRange): void => void lost.push(describeDamaged(range));
  const log = await options.openKafka();
  try {
    const { topics } = await writeWholeFolder(kafkaFolderIn(folder), async (partial) => {
      const manifest = await saveLog({ log, prefix, folder: partial, onDamage }, isStateOnly, report);
      await writeManifest(partial, manifest);
      return manifest;
    });
    return { ...sizeOf(topics), lost };
  } catch (error) {
    throw CommandExit.failed(`cannot back up to "${resolve(folder)}": ${describeError(error)}`);
  } finally {
    await log.close();
  }
}

/**
 * While Tandem runs, the order matters. The state comes before the ends of the samples, so that it cites no later
 * offset. The positions come after those ends, so that no consumer repeats an output that the backup has.
 */
async function saveLog(saving: Saving, isStateOnly: boolean, report: (text: string) => void): Promise<Manifest> {
  const { log, prefix } = saving;
  const names = await listTopics(log, prefix);
  if (names.length === 0) throw new Error(`there are no topics ${prefix}*; check stream.kafka.topic_prefix`);
  const describe = async (name: string): Promise<SavedTopic> => {
    const { limits } = await log.maintenance.stateOf(prefix + name);
    return { name, limits, partitions: await readEnds(log, prefix + name) };
  };
  const save = async (topic: SavedTopic): Promise<SavedTopic> => {
    const saved = await saveTopic(saving, topic);
    report(`copied ${prefix}${topic.name} (${formatBytes(sizeOf([saved]).bytes)})`);
    return saved;
  };
  await requireWhole(log, prefix, names);
  const topics: SavedTopic[] = [];
  const ofState = names.filter((name) => !isNotState('', name)).sort((a, b) => turnOf(a) - turnOf(b));
  for (const name of ofState) topics.push(await save(await describe(name)));
  const ofSamples = await Promise.all(names.filter((name) => isNotState('', name)).map(describe));
  const positions = await readPositions(log, prefix, names);
  for (const topic of ofSamples) topics.push(isStateOnly ? topic : await save(topic));
  await requireSameLayout(saving, topics);
  return { topics, positions: positions.map((position) => withinEnd(position, ofSamples)) };
}

/** An entry of `window-index` is written after the part in `windows` that it names. Elections should be the newest. */
function turnOf(name: string): number {
  const id = idOf(name);
  if (id === 'window-index' || id === 'layout') return 0;
  return id === 'clusters' ? 2 : 1;
}

async function requireWhole(log: KafkaLog, prefix: string, names: readonly string[]): Promise<void> {
  for (const name of names) {
    if ((await log.maintenance.stateOf(prefix + name)).isBeingFilled)
      throw new Error(`"${prefix}${name}" has no append times; finish the restore, or run "tandem topics apply"`);
  }
}

async function requireSameLayout({ log, prefix }: Saving, topics: readonly SavedTopic[]): Promise<void> {
  const saved = topics.find(({ name }) => name === 'layout')?.partitions[0];
  if (saved !== undefined && (await log.bounds(`${prefix}layout`, 0)).end !== saved.end)
    throw new Error('the layout has changed meanwhile; run this command again');
}

function withinEnd(stored: GroupPosition, topics: readonly SavedTopic[]): GroupPosition {
  const { end = Infinity } = topics.find(({ name }) => name === stored.topic)?.partitions[stored.partition] ?? {};
  return stored.position <= end ? stored : { ...stored, position: end, progress: undefined };
}

export function sizeOf(topics: readonly SavedTopic[]): Omit<KafkaCopy, 'lost'> {
  const files = filesOf(topics);
  return {
    records: files.reduce((sum, { records }) => sum + records, 0),
    bytes: files.reduce((sum, { bytes }) => sum + bytes, 0),
  };
}

export function describeDamaged({ topic, partition, from, to }: LostRange): string {
  return `the offsets ${from} to ${to - 1} of ${topic} partition ${partition} are damaged on the brokers`;
}
