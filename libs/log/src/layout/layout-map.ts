import { type OutgoingRecord } from '../record.ts';
import { type TopicId, topicName, type TopicSettings } from '../topics.ts';
import {
  firstPartitions,
  LAID_OUT_TOPICS,
  type LaidOutTopic,
  type LogLayout,
  nameInLayout,
  partitionsOf,
  type Stretch,
  stretchesOf,
} from './log-layout.ts';

/** The topics that follow a layout, by their full names. */
export function laidOutNames(prefix: string): ReadonlyMap<string, LaidOutTopic> {
  return new Map(LAID_OUT_TOPICS.map((id) => [topicName(prefix, id satisfies TopicId), id]));
}

/** What the names and offsets of a log are in its driver, by a layout. Topics that follow none are what they are. */
export class LayoutMap {
  readonly layout: LogLayout;
  readonly #ids: ReadonlyMap<string, LaidOutTopic>;
  readonly #names: ReadonlyMap<string, string>;
  /** By topic and partition: worked out once, because every append asks. */
  readonly #stretches = new Map<string, (readonly Stretch[] | undefined)[]>();

  constructor(layout: LogLayout, ids: ReadonlyMap<string, LaidOutTopic>) {
    this.layout = layout;
    this.#ids = ids;
    this.#names = new Map(Array.from(ids.keys(), (topic) => [topic, nameInLayout(topic, layout.version)]));
  }

  /** The name of a topic in the driver. */
  nameOf(topic: string): string {
    return this.#names.get(topic) ?? topic;
  }

  /** How many partitions it has; those of others are as many as there were at first. */
  partitionsOf(topic: string): number {
    const id = this.#ids.get(topic);
    return id === undefined ? firstPartitions(this.layout) : partitionsOf(this.layout, id);
  }

  /** What a partition is made of, the oldest stretch first, the one that is written to last. */
  stretchesOf(topic: string, partition: number): readonly Stretch[] {
    const id = this.#ids.get(topic);
    if (id === undefined) return [{ version: 0, partition, base: 0, end: Infinity }];
    const ofTopic = this.#stretches.get(topic) ?? [];
    this.#stretches.set(topic, ofTopic);
    return (ofTopic[partition] ??= stretchesOf(this.layout, id, partition));
  }

  /** The offset in a partition of the first record that its topic in the driver has. */
  baseOf(topic: string, partition: number): number {
    return this.stretchesOf(topic, partition).at(-1)?.base ?? 0;
  }

  /** Keys under which there is nothing to be seen any more in the topics of a layout before. */
  movedSince(version: number): ReadonlySet<string> {
    return new Set(this.layout.past.flatMap((past) => (past.version < version ? [] : (past.moved ?? []))));
  }

  /** A record as the driver takes it. */
  outgoing(record: OutgoingRecord): OutgoingRecord {
    const { partition, key, value, headers } = record;
    return { topic: this.nameOf(record.topic), partition, key, value, ...(headers === undefined ? {} : { headers }) };
  }

  /** The settings of a topic as the driver has it. */
  settings(settings: TopicSettings): TopicSettings {
    return { ...settings, name: this.nameOf(settings.name), partitions: this.partitionsOf(settings.name) };
  }
}
