import type { OutgoingRecord } from '../record.ts';
import { type TopicId, topicName, type TopicSettings } from '../topics.ts';
import {
  type LogLayout,
  partitionsOf,
  physicalTopicName,
  REPARTITIONED_TOPICS,
  type RepartitionedTopic,
  type Segment,
  segmentsOf,
} from './layout.ts';

/** Maps the full names of the topics that a layout affects to their ids. */
export function repartitionedTopicsByName(prefix: string): ReadonlyMap<string, RepartitionedTopic> {
  return new Map(REPARTITIONED_TOPICS.map((id) => [topicName(prefix, id satisfies TopicId), id]));
}

/** Translates logical topic names and offsets to the driver's. Topics that layouts do not affect are unchanged. */
export class LayoutMap {
  readonly layout: LogLayout;
  readonly #prefix: string;
  readonly #ids: ReadonlyMap<string, RepartitionedTopic>;
  readonly #names: ReadonlyMap<string, string>;
  /** Cached by topic and partition, because every append needs them. */
  readonly #segments = new Map<string, (readonly Segment[] | undefined)[]>();

  constructor(layout: LogLayout, prefix: string) {
    const ids = repartitionedTopicsByName(prefix);
    this.#prefix = prefix;
    this.layout = layout;
    this.#ids = ids;
    this.#names = new Map(Array.from(ids.keys(), (topic) => [topic, physicalTopicName(topic, layout.version)]));
  }

  /** Returns a topic's physical name. */
  nameOf(topic: string): string {
    return this.#names.get(topic) ?? topic;
  }

  partitionsOf(topic: string): number {
    return partitionsOf(this.layout, topic.slice(this.#prefix.length) as TopicId);
  }

  /** Returns a partition's segments, oldest first. The last is the active one. */
  segmentsOf(topic: string, partition: number): readonly Segment[] {
    const id = this.#ids.get(topic);
    if (id === undefined) return [{ version: 0, partition, base: 0, end: Infinity }];
    const byPartition = this.#segments.get(topic) ?? [];
    this.#segments.set(topic, byPartition);
    return (byPartition[partition] ??= segmentsOf(this.layout, id, partition));
  }

  /** Returns the logical offset at which a partition's active segment starts. */
  baseOf(topic: string, partition: number): number {
    return this.segmentsOf(topic, partition).at(-1)?.base ?? 0;
  }

  /** Returns the logical offset below which a partition is read as if it were fully compacted, or else 0. */
  compactedTo(topic: string, partition: number): number {
    const end = this.layout.compactedTo?.[this.nameOf(topic).slice(this.#prefix.length)]?.[partition] ?? 0;
    return end === 0 ? 0 : end + this.baseOf(topic, partition);
  }

  /** Returns the keys that are hidden in the topics of layout `version` because their records have since moved. */
  movedSince(version: number): ReadonlySet<string> {
    return new Set(this.layout.past.flatMap((past) => (past.version < version ? [] : (past.moved ?? []))));
  }

  /** Readdresses a record to its physical topic. */
  outgoing(record: OutgoingRecord): OutgoingRecord {
    return { ...record, topic: this.nameOf(record.topic) };
  }

  /** Returns the settings of the physical topic. */
  settings(settings: TopicSettings): TopicSettings {
    return { ...settings, name: this.nameOf(settings.name), partitions: this.partitionsOf(settings.name) };
  }

  /** Returns the settings of the physical topics that only earlier layouts have, oldest first. */
  pastSettings(topics: readonly TopicSettings[]): readonly TopicSettings[] {
    const { past } = this.layout;
    return past.flatMap(({ version, partitions }, at) => {
      const earlier = new LayoutMap({ ...this.layout, version, partitions, past: past.slice(0, at) }, this.#prefix);
      return topics.filter(({ name }) => this.#ids.has(name)).map((topic) => earlier.settings(topic));
    });
  }
}
