// Makes the log on Kafka what it was at a backup. Kafka cannot cut off the end of a topic, so each topic that has changed
// since is deleted and filled again. Every step can be repeated, and no service starts before the last one.
import { existsSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { formatBytes, plural } from '@tandem/api/format';
import { LogError, type LogRecord, type LostRange, topicSettings, type TopicSettings } from '@tandem/log';
import type { GroupPosition, KafkaLog } from '@tandem/log/kafka';
import { describeError } from '@tandem/runtime/errors';

import { topicOptions } from '../../setup/topic-options.ts';
import { createForFilling, fillTopic, type PartitionContents } from '../copy-topic.ts';
import { markRestored } from '../restore-mark.ts';
import { writeWholeFolder } from '../whole-folder.ts';
import { describeDamaged, type KafkaBackupOptions, type KafkaCopy, sizeOf } from './back-up.ts';
import { findUndelivered, isUnchanged, stillHeld } from './compare.ts';
import {
  fileNameOf,
  filesOf,
  kafkaFolderIn,
  type Manifest,
  readCheckedManifest,
  type SavedTopic,
  writeManifest,
} from './manifest.ts';
import { readRecords } from './records-file.ts';
import { signOfLife } from './running.ts';
import { saveTopic } from './save-topic.ts';
import { idOf, isCompacted, listReaders, listTopics } from './topics.ts';

export interface KafkaRestoreOptions extends KafkaBackupOptions {
  /** Whether topics may exist. */
  readonly mayReplace: boolean;
  /** Whether undelivered samples that came after the backup may go. */
  readonly mayDrop: boolean;
}

/** A topic to fill, and the folder that has its files. */
interface TopicSource {
  readonly topic: SavedTopic;
  readonly folder: string;
}

interface Plan {
  /** The topics to delete, without their prefix. */
  readonly replaced: readonly string[];
  readonly sources: readonly TopicSource[];
}

/** @throws {CommandExit} 1 if the backup is damaged, a process runs, or the options forbid what would be lost */
export function restoreKafka(options: KafkaRestoreOptions): Promise<KafkaCopy> {
  return new Restore(options).run();
}

class Restore {
  readonly #options: KafkaRestoreOptions;
  readonly #prefix: string;
  readonly #folder: string;
  /** Holds the samples that only the brokers had, from before their topic is deleted until the restore is whole. */
  readonly #heldFolder: string;
  readonly #lost: string[] = [];

  constructor(options: KafkaRestoreOptions) {
    this.#options = options;
    this.#prefix = options.config.stream.kafka.topic_prefix;
    this.#folder = kafkaFolderIn(options.folder);
    this.#heldFolder = join(this.#folder, 'held');
  }

  async run(): Promise<KafkaCopy> {
    let remedy = 'Nothing has been changed';
    try {
      const manifest = await readCheckedManifest(this.#folder);
      const { replaced, sources } = await this.#withLog((log) => this.#plan(log, manifest));
      remedy = 'Run this command again with --replace, before you start Tandem';
      await this.#withLog((log) => this.#remove(log, replaced));
      // A client that has seen the former topics would report that they are lost.
      await this.#withLog((log) => this.#rebuild(log, manifest, sources));
      if (existsSync(this.#heldFolder)) await rm(this.#heldFolder, { recursive: true });
      return { ...sizeOf(sources.map(({ topic }) => topic)), lost: this.#lost };
    } catch (error) {
      const folder = resolve(this.#options.folder);
      throw CommandExit.failed(`cannot restore "${folder}": ${describeError(error)}. ${remedy}`);
    }
  }

  /** Decides what to replace, and saves the samples of those topics. It changes no record and no position. */
  async #plan(log: KafkaLog, { topics }: Manifest): Promise<Plan> {
    const { mayReplace, mayDrop, report } = this.#options;
    const prefix = this.#prefix;
    const settings = topics.map((topic) => this.#settingsOf(topic));
    const existing = await listTopics(log, prefix);
    if (existing.length > 0 && !mayReplace)
      throw new Error(`the topics ${prefix}* exist; to discard all that came after the backup, add --replace`);
    const sign = await signOfLife(log, prefix);
    if (sign !== undefined) throw new Error(`${sign}; stop all of Tandem's processes first`);
    await log.maintenance.endFills(settings);
    const kept = new Set<string>();
    for (const topic of topics) {
      // While `layout` is missing or being filled, no service starts on positions that are only partly restored.
      const mayStay = topic.name !== 'layout' && existing.includes(topic.name);
      if (mayStay && (await isUnchanged(log, prefix, topic))) kept.add(topic.name);
    }
    const replaced = existing.filter((name) => !kept.has(name));
    const undelivered = mayDrop ? undefined : await findUndelivered(log, prefix, topics, replaced);
    if (undelivered !== undefined)
      throw new Error(`${undelivered} that came after the backup; deliver them first, or add --drop-undelivered`);
    const sources: TopicSource[] = [];
    for (const topic of topics) {
      if (kept.has(topic.name)) report(`kept ${prefix}${topic.name}, which has not changed`);
      else sources.push(await this.#sourceOf(log, topic, existing.includes(topic.name)));
    }
    return { replaced, sources };
  }

  /** Where the backup lacks a topic's records, it copies those from the brokers that are older than the backup. */
  async #sourceOf(log: KafkaLog, topic: SavedTopic, exists: boolean): Promise<TopicSource> {
    if (filesOf([topic]).length > 0) return { topic, folder: this.#folder };
    const folder = join(this.#heldFolder, topic.name);
    if (!existsSync(folder) && exists && !isCompacted(topic.name)) {
      const held = await stillHeld(log, this.#prefix, topic);
      if (held.partitions.some(({ start, end }) => start < end)) await this.#hold(log, held, folder);
    }
    const [held] = existsSync(folder) ? (await readCheckedManifest(folder)).topics : [];
    const partitions = topic.partitions.map(({ end, last }, partition) => {
      return { start: end, ...held?.partitions[partition], end, last };
    });
    return { topic: { ...topic, partitions }, folder };
  }

  async #hold(log: KafkaLog, held: SavedTopic, folder: string): Promise<void> {
    const onDamage = (range: LostRange): void => void this.#lost.push(describeDamaged(range));
    await writeWholeFolder(folder, async (partial) => {
      const saved = await saveTopic({ log, prefix: this.#prefix, folder: partial, onDamage }, held);
      await writeManifest(partial, { topics: [saved], positions: [] });
      this.#options.report(
        `saved ${this.#prefix}${held.name} from the brokers (${formatBytes(sizeOf([saved]).bytes)})`,
      );
    });
  }

  async #remove(log: KafkaLog, replaced: readonly string[]): Promise<void> {
    const groups = new Set((await listReaders(log, this.#prefix)).map(({ group }) => group));
    await log.maintenance.deleteTopics(replaced.map((name) => this.#prefix + name));
    for (const group of groups) await log.maintenance.deleteGroup(group);
  }

  async #rebuild(log: KafkaLog, { topics, positions }: Manifest, sources: readonly TopicSource[]): Promise<void> {
    const prefix = this.#prefix;
    const created = sources.map(({ topic }) => this.#settingsOf(topic));
    await createForFilling(log, created);
    for (const source of sources) {
      const { topic } = source;
      await fillTopic(log, prefix, this.#settingsOf(topic), (partition) => contentsOf(source, partition));
      if (!isCompacted(topic.name)) await this.#deletePadding(log, topic);
      this.#options.report(`restored ${prefix}${topic.name} (${formatBytes(sizeOf([topic]).bytes)})`);
    }
    for (const position of positions) await this.#setPosition(log, position, topics);
    const layoutTopic = `${prefix}layout`;
    for (const { name } of created) if (name !== layoutTopic) await log.finishFilling(name);
    if (!created.some(({ name }) => name === layoutTopic)) return;
    await markRestored(log, layoutTopic);
    await log.finishFilling(layoutTopic);
  }

  /** Lets each partition begin where its records do, which tells the rules that earlier samples are gone. */
  async #deletePadding(log: KafkaLog, { name, partitions }: SavedTopic): Promise<void> {
    const topic = this.#prefix + name;
    try {
      for (const [partition, { start }] of partitions.entries())
        if (start > 0) await log.deleteBefore({ topic, partition, offset: start });
    } catch (error) {
      // Some Kafka-compatible services delete records only by their age.
      if (!(error instanceof LogError && error.reason === 'misconfigured')) throw error;
      this.#options.report(`${topic} keeps its padding until that expires: ${error.message}`);
    }
  }

  /** A consumer that is behind the first record moves up to it, and this command reports the loss in its stead. */
  async #setPosition(log: KafkaLog, saved: GroupPosition, topics: readonly SavedTopic[]): Promise<void> {
    const { partition, position } = saved;
    const stored = { ...saved, group: this.#prefix + saved.group, topic: this.#prefix + saved.topic };
    const start = isCompacted(saved.topic) ? 0 : (await log.bounds(stored.topic, partition)).start;
    if (position >= start) return log.maintenance.setPosition(stored);
    const lastOffset = topics.find(({ name }) => name === saved.topic)?.partitions[partition]?.last?.offset ?? -1;
    const unread = Math.min(start, lastOffset + 1) - position;
    if (unread > 0) {
      const where = `${stored.topic} partition ${partition}`;
      this.#lost.push(`${stored.group} skips up to ${plural(unread, 'record')} of ${where} that it had not read`);
    }
    return log.maintenance.setPosition({ ...stored, position: start, progress: undefined });
  }

  /** A topic gets the partitions and the retention that it had, and the replicas of the configuration. */
  #settingsOf({ name, limits, partitions }: SavedTopic): TopicSettings {
    const all = topicSettings({ ...topicOptions(this.#options.config), prefix: '', hasRuleSets: true });
    const settings = all.find((one) => one.name === idOf(name));
    if (settings === undefined) throw new Error(`it has the topic "${name}", which only a newer version knows`);
    return { ...settings, name: this.#prefix + name, partitions: partitions.length, limits };
  }

  async #withLog<T>(work: (log: KafkaLog) => Promise<T>): Promise<T> {
    const log = await this.#options.openKafka();
    return work(log).finally(() => log.close());
  }
}

function contentsOf({ topic, folder }: TopicSource, partition: number): PartitionContents {
  const { start = 0, end = 0, file } = topic.partitions[partition] ?? {};
  async function* records(): AsyncGenerator<readonly LogRecord[], void, void> {
    if (file === undefined) return;
    for await (const batch of readRecords(join(folder, fileNameOf(topic.name, partition))))
      yield batch.filter(({ offset }) => offset >= start);
  }
  return { start, end, records: records() };
}
