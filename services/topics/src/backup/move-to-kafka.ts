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
  REPARTITIONED_TOPICS,
  restoreRecord,
  topicName,
  topicSettings,
  type TopicSettings,
} from '@tandem/log';
import type { Backup, EmbeddedLog } from '@tandem/log/embedded';
import type { KafkaLog } from '@tandem/log/kafka';
import { windowPartRecord } from '@tandem/records';
import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';
import { sleep, whenAborted } from '@tandem/runtime/time';

import type { TopicsConfig } from '../config.ts';
import { consumersOf, partitionLag } from '../lag/consumer-lag.ts';
import { currentLayout } from '../layout/layout.ts';
import { withActiveLayout } from '../setup/active-layout.ts';
import { openExistingDriver } from '../setup/storage-path.ts';
import { topicOptions } from '../setup/topic-options.ts';
import { requireBackup } from './backup.ts';
import { copyPartition } from './copy-topic.ts';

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

/** A group gets its partitions within the brokers' delay of a first rebalance, which is 3 s by default. */
const JOIN_TIMEOUT_MS = 120_000;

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
  /** The offsets that the records of `windows` had, by partition. Their copies are numbered without gaps. */
  readonly #windowOffsets: number[][] = [];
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
      await this.#to.createTopics(topics.map((topic) => ({ ...topic, isBeingFilled: true })));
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
    for (const { name, partitions, policy } of topics) {
      const id = name.slice(this.#prefix.length);
      const source = this.#oldPrefix + id;
      if (id === 'layout' || !this.#oldTopics.has(source)) continue;
      const keepsDistances = (cited.has(id) || id === 'aggregates') && policy === 'delete';
      const bytesBefore = this.#copied.bytes;
      for (let partition = 0; partition < partitions; partition++) {
        if (id === 'windows') this.#windowOffsets.push([]);
        const map = (record: LogRecord): LogRecord => this.#see(id, partition, record);
        const copy = { from: this.#from, source, to: this.#to, destination: name, partition, keepsDistances, map };
        const { start, end } = await copyPartition(copy);
        if (keepsDistances) (this.#starts[id] ??= []).push(start);
        ends.push({ topic: source, partition, end });
      }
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

  /** Counts a record, and points an entry of `window-index` to the copies of its part, which are made before it. */
  #see(id: string, partition: number, record: LogRecord): LogRecord {
    this.#copied.records++;
    this.#copied.bytes += (record.key?.length ?? 0) + (record.value?.length ?? 0);
    if (id === 'windows') this.#windowOffsets[partition]?.push(record.offset);
    const part = id === 'window-index' && record.value !== null ? windowPartRecord.decode(record) : undefined;
    if (part?.ok !== true) return record;
    const offsets = this.#windowOffsets[part.value.partition % this.#windowOffsets.length] ?? [];
    const renumbered = (offset: number): number => offsets.findLastIndex((one) => one < offset) + 1;
    const { fromOffset, untilOffset } = part.value;
    const moved = { ...part.value, fromOffset: renumbered(fromOffset), untilOffset: renumbered(untilOffset) };
    return { ...record, value: windowPartRecord.encode(moved).value };
  }

  async #copyPositions(): Promise<void> {
    const places = new Map<string, Place[]>();
    for (const { group, topic, partition } of this.#from.claimed()) {
      const id = topic.slice(this.#oldPrefix.length);
      const start = topic.startsWith(this.#oldPrefix) ? this.#starts[id]?.[partition] : undefined;
      const position = await this.#from.committed(group, topic, partition);
      if (start === undefined || position === undefined) continue;
      const stored = await this.#from.committedProgress(group, topic, partition);
      // A progress counts from its position, which moves if retention has overtaken it.
      const progress = position >= start ? stored?.progress : undefined;
      const name = this.#prefix + group.slice(this.#oldPrefix.length);
      const place = { topic: this.#prefix + id, partition, position: Math.max(0, position - start), progress };
      places.set(name, [...(places.get(name) ?? []), place]);
    }
    const old = registryPlace(this.#oldPrefix);
    const registry = await this.#from.committedProgress(old.group, old.topic, old.partition);
    const { group: ofRegistry, ...partition } = registryPlace(this.#prefix);
    if (registry !== undefined) places.set(ofRegistry, [{ ...partition, position: 0, progress: registry.progress }]);
    await Promise.all(Array.from(places, ([group, own]) => commitAll(this.#to, group, own)));
  }

  #refusal(cause: string): CommandExit {
    return CommandExit.failed(`cannot restore "${resolve(this.#options.folder)}" to Kafka: ${cause}`);
  }
}

interface Place {
  readonly topic: string;
  readonly partition: number;
  readonly position: number;
  readonly progress: string | undefined;
}

/** Joins a group as its only member, and commits its positions. */
async function commitAll(log: KafkaLog, group: string, places: readonly Place[]): Promise<void> {
  const open = new Set(places);
  const over = new AbortController();
  let failure: unknown = 'another process has joined it';
  const membership = await log.join({
    group,
    topics: [...new Set(places.map(({ topic }) => topic))],
    onError: (error) => (failure = error),
    onClaim: async (claim) => {
      const place = places.find(({ topic, partition }) => topic === claim.topic && partition === claim.partition);
      if (place !== undefined) {
        await claim.commit(place.position, [], place.progress);
        open.delete(place);
      }
      if (open.size === 0) over.abort();
      await whenAborted(claim.signal);
    },
  });
  await sleep(JOIN_TIMEOUT_MS, over.signal);
  await membership.leave();
  if (open.size > 0) throw new Error(`cannot store the position of group "${group}": ${describeError(failure)}`);
}
