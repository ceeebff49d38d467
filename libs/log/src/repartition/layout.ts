import { type TopicId, TOPICS } from '../topics.ts';

/** The log's current partition count and the history of its changes. */
export interface LogLayout {
  /** Starts at 0 and increases with each change. */
  readonly version: number;
  readonly partitions: number;
  /** Earlier layouts, oldest first. */
  readonly past: readonly PastLayout[];
  /** The clusters that are spread over shards. */
  readonly spread: readonly SpreadClusterLayout[];
  /** The partitions in use of the topics that keep their count when the log grows. */
  readonly fixedPartitions: Readonly<Partial<Record<TopicId, number>>>;
  /** Set on Kafka if no release has used the log that listens on all interfaces without users. */
  readonly isLoopbackByDefault?: true | undefined;
  /**
   * Set if the log was moved here from another. Kafka numbers the copies from 0, so this has the offset that the first
   * one had before, by unprefixed physical topic and partition.
   */
  readonly starts?: Readonly<Record<string, readonly number[]>> | undefined;
  /**
   * The end offsets of compacted topics after a migration, by unprefixed physical topic and partition. Below them,
   * readers get only the last record of each key, as if compaction had removed those of the earlier format.
   */
  readonly compactedTo?: Readonly<Record<string, readonly number[]>> | undefined;
}

/** A cluster whose series are spread over shards, each with a key of its own. */
export interface SpreadClusterLayout {
  readonly tenant: string;
  readonly cluster: string;
  readonly shards: number;
  /** What is hashed into the shards. */
  readonly by: 'target' | 'series';
}

/** A superseded layout. Its topics are no longer written to. */
export interface PastLayout {
  readonly version: number;
  readonly partitions: number;
  /** End offsets by topic and partition. In a log that was moved, they include the `starts`. */
  readonly ends: Readonly<Partial<Record<TopicId, readonly number[]>>>;
  /**
   * Keys, decoded as UTF-8, whose records were copied to the next layout under new keys. Readers skip the originals.
   */
  readonly moved?: readonly string[];
}

/**
 * The effect of repartitioning on each topic. With `split`, each partition becomes several. With `same`, the partition
 * count stays, because the key alone does not determine a record's partition.
 */
const ON_REPARTITION = {
  samples: 'split',
  deduped: 'split',
  elections: 'split',
  clusters: 'split',
  heartbeats: 'split',
  commands: 'split',
  ledger: 'split',
  tallies: 'split',
  rejects: 'split',
  partials: 'same',
  rollups: 'same',
} as const satisfies Partial<Record<TopicId, 'split' | 'same'>>;

/** A topic that gets a new physical topic with each layout. The alerting topics do not. */
export type RepartitionedTopic = keyof typeof ON_REPARTITION;

export const REPARTITIONED_TOPICS = Object.keys(ON_REPARTITION) as readonly RepartitionedTopic[];

/** The topics of rollup's merge stage. */
export const MERGE_TOPICS = REPARTITIONED_TOPICS.filter((id) => ON_REPARTITION[id] === 'same');

/** The topics that keep their partition count when the log grows. */
export const FIXED_TOPICS = (Object.keys(TOPICS) as TopicId[]).filter((id) => !isSplit(id));

function isSplit(id: TopicId): boolean {
  return id in ON_REPARTITION && ON_REPARTITION[id as RepartitionedTopic] === 'split';
}

/**
 * Tandem creates `partials` and `rollups` with at most this many partitions. For each evaluation of a rule group,
 * rollup writes a record from every partition of `deduped` to every one of `partials`. 64 of both would make 4,096.
 */
export const MAX_MERGE_PARTITIONS = 8;

/** The part of a logical partition that one layout's physical partition stores. */
export interface Segment {
  readonly version: number;
  readonly partition: number;
  /** The logical offset of its physical offset 0. */
  readonly base: number;
  /** The logical end offset, or `Infinity` for the active segment. */
  readonly end: number;
}

export function partitionsOf(layout: LogLayout, topic: TopicId): number {
  return isSplit(topic) ? layout.partitions : (layout.fixedPartitions[topic] ?? originalPartitions(layout));
}

/** Returns the partition count that the topics were created with. */
export function originalPartitions({ past, partitions }: LogLayout): number {
  return past[0]?.partitions ?? partitions;
}

/**
 * Returns a partition's segments, oldest first. When n partitions grow to a multiple of n, the keys of partition p go
 * to p, p + n, p + 2n and so on. Each partition therefore has a single parent, whose offsets it continues.
 */
export function segmentsOf(layout: LogLayout, topic: RepartitionedTopic, partition: number): readonly Segment[] {
  const segments: Segment[] = [];
  let base = 0;
  for (const { version, partitions, ends } of layout.past) {
    const physical = partition % (ON_REPARTITION[topic] === 'split' ? partitions : partitionsOf(layout, topic));
    const end = base + (ends[topic]?.[physical] ?? 0);
    segments.push({ version, partition: physical, base: base + startOf(layout, topic, version, physical), end });
    base = end;
  }
  const { version } = layout;
  return [...segments, { version, partition, base: base + startOf(layout, topic, version, partition), end: Infinity }];
}

/** Returns the number of offsets that a physical partition lacks at its beginning because the log was moved. */
export function startOf({ starts }: LogLayout, topic: RepartitionedTopic, version: number, partition: number): number {
  return starts?.[physicalTopicName(topic, version)]?.[partition] ?? 0;
}

/** Returns a topic's physical name in a layout. Layout 0 has no suffix. */
export function physicalTopicName(topic: string, version: number): string {
  return version === 0 ? topic : `${topic}.v${version}`;
}

/**
 * Explains why the log cannot grow to `target` partitions. Returns `undefined` if it can, or already has that many.
 */
export function validateGrowth({ partitions }: LogLayout, target: number): string | undefined {
  if (target > 0 && target % partitions === 0) return undefined;
  return `there are ${partitions}, and the new count must be a multiple of that: ${partitions * 2}, ${partitions * 3}, ${partitions * 4} …`;
}
