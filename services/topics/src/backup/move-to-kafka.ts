// Kafka gets the embedded log's records with their offsets and append times, and its consumers' positions. The services
// therefore go on as they do after a restart.
import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { isInherited } from '@tandem/admin/log/storage-folder';
import { registryPlace } from '@tandem/admin/log/target-registry';
import { formatBytes, formatSeconds } from '@tandem/api/format';
import {
  backlogMsOnKafka,
  LayoutMap,
  type LogLayout,
  type LogRecord,
  physicalTopicName,
  type ReadRequest,
  REPARTITIONED_TOPICS,
  restoreRecord,
  topicName,
  topicSettings,
  type TopicSettings,
} from '@tandem/log';
import type { Backup, EmbeddedLog } from '@tandem/log/embedded';
import type { GroupPosition, KafkaLog } from '@tandem/log/kafka';
import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TopicsConfig } from '../config.ts';
import { consumersOf, partitionLag } from '../lag/consumer-lag.ts';
import { currentLayout } from '../layout/layout.ts';
import { withActiveLayout } from '../setup/active-layout.ts';
import { openExistingDriver } from '../setup/storage-path.ts';
import { topicOptions } from '../setup/topic-options.ts';
import { requireBackup } from './backup.ts';
import { createForFilling, fillTopic, withOffsets } from './copy-topic.ts';

interface MoveOptions {
  /** The configuration for Kafka. */
  readonly config: TopicsConfig;
  /** A backup, or the `storage.path` of a Tandem that is stopped. */
  readonly folder: string;
  readonly openKafka: () => Promise<KafkaLog>;
  readonly logger: Logger;
  /** Receives progress messages. */
  readonly report: (text: string) => void;
}

/**
 * Creates the topics and fills them. It changes nothing in the folder, and no service starts on the topics before it has
 * finished.
 *
 * @throws {CommandExit} 1 if the folder is in use, a topic exists, or the configuration does not fit the log
 */
export async function moveToKafka(options: MoveOptions): Promise<Backup> {
  const { config, folder, logger } = options;
  requireBackup(folder);
  const from = await openExistingDriver({ storage: { ...config.storage, path: folder } }, logger);
  try {
    const to = await options.openKafka();
    return await new Move(from, to, options).run().finally(() => to.close());
  } finally {
    await from.close();
  }
}

class Move {
  readonly #from: EmbeddedLog;
  readonly #to: KafkaLog;
  readonly #options: MoveOptions;
  readonly #prefix: string;
  /** The folder's topics and groups may have another prefix. */
  readonly #oldPrefix: string;
  readonly #oldTopics: ReadonlySet<string>;
  /** By the unprefixed names of the topics whose offsets stay. */
  readonly #starts: Record<string, number[]> = {};
  readonly #copied = { records: 0, bytes: 0 };

  constructor(from: EmbeddedLog, to: KafkaLog, options: MoveOptions) {
    this.#from = from;
    this.#to = to;
    this.#options = options;
    this.#prefix = options.config.stream.kafka.topic_prefix;
    this.#oldTopics = new Set(from.usage().topics.map(({ topic }) => topic));
    const prefixes = [...this.#oldTopics].flatMap((topic) => /^(.*)deduped$/u.exec(topic)?.[1] ?? []);
    const [only, ...others] = prefixes.includes(this.#prefix) ? [this.#prefix] : prefixes;
    if (only === undefined) throw this.#refusal('its log has no topics');
    if (others.length > 0) throw this.#refusal(`set stream.kafka.topic_prefix to one of ${prefixes.join(', ')}`);
    this.#oldPrefix = only;
  }

  async run(): Promise<Backup> {
    const { config } = this.#options;
    const kafka = { ...config.stream.kafka, topic_prefix: this.#oldPrefix };
    const oldConfig = { ...config, stream: { ...config.stream, kafka } };
    const layout = await currentLayout(this.#from, oldConfig);
    const topics = this.#topicsOf(layout);
    this.#requireFit(layout);
    await this.#requireUnexpired(oldConfig);
    await this.#requireMissing(topics);
    try {
      await this.#to.maintenance.endFills(topics);
      await createForFilling(this.#to, topics);
      await this.#fill(topics, layout);
      for (const { name } of topics) await this.#to.finishFilling(name);
    } catch (error) {
      const remedy = `The folder is unchanged. Delete the topics ${this.#prefix}*, and run this command again`;
      throw this.#refusal(`${describeError(error)}. ${remedy}`);
    }
    return { ...this.#copied, damage: this.#from.damage() };
  }

  /** Returns the physical topics of all layouts, with the retention and the replicas of the configuration. */
  #topicsOf(layout: LogLayout): readonly TopicSettings[] {
    const settings = topicSettings(topicOptions(this.#options.config));
    const map = new LayoutMap(layout, this.#prefix);
    return [...map.pastSettings(settings), ...settings.map((topic) => map.settings(topic))];
  }

  #requireFit(layout: LogLayout): void {
    const [pid] = this.#from.consumerPids();
    if (pid !== undefined) throw this.#refusal(`process ${pid} is using it; stop Tandem first`);
    const { partitions } = this.#options.config.stream;
    if (![layout, ...layout.past].some((one) => one.partitions === partitions))
      throw this.#refusal(`stream.partitions is ${partitions}, but its log has ${layout.partitions}`);
  }

  /** The embedded log counts only the time in which Tandem runs, and Kafka would delete such records at once. */
  async #requireUnexpired(oldConfig: TopicsConfig): Promise<void> {
    const log = withActiveLayout(this.#from, oldConfig);
    for (const consumer of await consumersOf(log, oldConfig)) {
      const { name, topic } = consumer;
      if (!this.#oldTopics.has(topic) || topic === topicName(this.#oldPrefix, 'heartbeats')) continue;
      for (let partition = await log.partitions(topic); partition-- > 0;) {
        const { oldestMs = Infinity } = await partitionLag(log, consumer, { topic, partition });
        const ageMs = Date.now() - oldestMs;
        if (ageMs < backlogMsOnKafka(oldConfig.stream)) continue;
        throw this.#refusal(
          `${name} has yet to read records that are ${formatSeconds(ageMs / 1000)} old, which Kafka would delete; raise stream.samples_retention_time`,
        );
      }
    }
  }

  async #requireMissing(topics: readonly TopicSettings[]): Promise<void> {
    const mismatches = await this.#to.checkTopics(topics);
    const missing = new Set(mismatches.flatMap(({ topic, actual }) => (actual === 'missing' ? topic : [])));
    const existing = topics.find(({ name }) => !missing.has(name));
    if (existing === undefined) return;
    throw this.#refusal(
      `the topic "${existing.name}" exists, and this command creates its own; delete the topics ${this.#prefix}*, or set another stream.kafka.topic_prefix`,
    );
  }

  async #fill(topics: readonly TopicSettings[], layout: LogLayout): Promise<void> {
    const versions = [...layout.past, layout].map(({ version }) => version);
    // Positions and stored state cite offsets of these topics. Nothing cites those of `clusters`.
    const cited = new Set(REPARTITIONED_TOPICS.flatMap((id) => versions.map((one) => physicalTopicName(id, one))));
    const ends: { readonly topic: string; readonly partition: number; readonly end: number }[] = [];
    for (const topic of topics) {
      const { name, policy } = topic;
      const id = name.slice(this.#prefix.length);
      const source = this.#oldPrefix + id;
      if (id === 'layout' || !this.#oldTopics.has(source)) continue;
      const bytesBefore = this.#copied.bytes;
      await fillTopic(this.#to, this.#prefix, topic, async (partition) => {
        const { start, end } = await this.#from.bounds(source, partition);
        // The layout remembers the offsets before the first record, which spares filling them.
        const shift = policy === 'delete' ? start : 0;
        if ((cited.has(id) || id === 'aggregates') && policy === 'delete') (this.#starts[id] ??= [])[partition] = start;
        ends.push({ topic: source, partition, end });
        const records = this.#read({ topic: source, partition, from: start, until: end });
        return { start: 0, end: end - shift, records: withOffsets(records, ({ offset }) => offset - shift) };
      });
      this.#options.report(`copied ${name} (${formatBytes(this.#copied.bytes - bytesBefore)})`);
    }
    // Only positions cite the offsets of `aggregates`, and those are moved.
    const { aggregates: _, ...starts } = this.#starts;
    const moved: LogLayout = {
      ...layout,
      starts,
      isLoopbackByDefault: isInherited(this.#options.folder) ? undefined : true,
    };
    await this.#to.append([restoreRecord(topicName(this.#prefix, 'layout'), moved)]);
    await this.#copyPositions();
    for (const { topic, partition, end } of ends) {
      if ((await this.#from.bounds(topic, partition)).end !== end)
        throw new Error('a process has written to it meanwhile; stop Tandem first');
    }
  }

  async *#read(request: ReadRequest): AsyncGenerator<readonly LogRecord[], void, void> {
    for await (const { records } of this.#from.read(request)) {
      this.#copied.records += records.length;
      for (const { key, value } of records) this.#copied.bytes += (key?.length ?? 0) + (value?.length ?? 0);
      yield records;
    }
  }

  async #copyPositions(): Promise<void> {
    const places: GroupPosition[] = [];
    for (const { group, topic, partition } of this.#from.claimed()) {
      const id = topic.slice(this.#oldPrefix.length);
      const start = topic.startsWith(this.#oldPrefix) ? this.#starts[id]?.[partition] : undefined;
      const position = await this.#from.committed(group, topic, partition);
      if (start === undefined || position === undefined) continue;
      const stored = await this.#from.committedProgress(group, topic, partition);
      // A progress counts from its position, which moves if retention has overtaken it.
      const progress = position >= start ? stored?.progress : undefined;
      const name = this.#prefix + group.slice(this.#oldPrefix.length);
      places.push({
        group: name,
        topic: this.#prefix + id,
        partition,
        position: Math.max(0, position - start),
        progress,
      });
    }
    const old = registryPlace(this.#oldPrefix);
    const registry = await this.#from.committedProgress(old.group, old.topic, old.partition);
    if (registry !== undefined)
      places.push({ ...registryPlace(this.#prefix), position: 0, progress: registry.progress });
    for (const place of places) await this.#to.maintenance.setPosition(place);
  }

  #refusal(cause: string): CommandExit {
    return CommandExit.failed(`cannot restore "${resolve(this.#options.folder)}" to Kafka: ${cause}`);
  }
}
