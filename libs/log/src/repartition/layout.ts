import { LogError } from '../log-error.ts';
import type { RecordReader } from '../log.ts';
import { readToBarrier } from '../read.ts';
import type { OutgoingRecord } from '../record.ts';
import type { TopicId } from '../topics.ts';

/** The log's current partition count and the history of its changes. */
export interface LogLayout {
  /** Starts at 0 and increases with each change. */
  readonly version: number;
  readonly partitions: number;
  /** Earlier layouts, oldest first. */
  readonly past: readonly PastLayout[];
  /** The clusters that are spread over shards. If absent, each process uses its own configuration. */
  readonly spread?: readonly SpreadClusterLayout[];
  /** Set if the topics that hold little have one partition each. Otherwise they have as many as the log was created with. */
  readonly isLean?: true | undefined;
  /** Set if series without a replica go to the partition of their cluster. Otherwise their fingerprint decides. */
  readonly isByCluster?: true | undefined;
  /** Set on Kafka if no release has used the log that listens on all interfaces without users. */
  readonly isLoopbackByDefault?: true | undefined;
  /** The partitions of `partials` and `rollups`, if they have fewer than the log was created with. */
  readonly mergePartitions?: number | undefined;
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
  /** What is hashed into the shards. `series` is the default, and is not stored. */
  readonly by?: 'target' | 'series';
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

export function partitionsOf(layout: LogLayout, topic: RepartitionedTopic): number {
  return ON_REPARTITION[topic] === 'split' ? layout.partitions : (layout.mergePartitions ?? originalPartitions(layout));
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

const KEY = new TextEncoder().encode('layout');
/** The `layout` topic uses only this partition. */
export const LAYOUT_PARTITION = 0;

/** A release that knows no `starts` would misread every offset. It refuses this form, in which it finds no `past`. */
interface StoredLayout extends Partial<LogLayout> {
  readonly copied?: Pick<LogLayout, 'past' | 'starts'>;
}

/** Builds the record that activates a layout. */
export function layoutRecord(topic: string, layout: LogLayout): OutgoingRecord {
  const { past, starts, ...rest } = layout;
  const stored: StoredLayout = starts === undefined ? layout : { ...rest, copied: { past, starts } };
  const json = JSON.stringify(stored, (key, value: unknown) =>
    key === 'by' && value === 'series' ? undefined : value,
  );
  return { topic, partition: LAYOUT_PARTITION, key: KEY, value: new TextEncoder().encode(json) };
}

/**
 * Reads the active layout. Returns `undefined` if the log stores none.
 *
 * @param topic the full name of the `layout` topic
 * @throws {LogError} `unavailable`, or `misconfigured` if a newer version wrote the layout
 */
export async function readLayout(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  topic: string,
): Promise<LogLayout | undefined> {
  const source = { topic, partition: LAYOUT_PARTITION, signal: new AbortController().signal };
  let layout: LogLayout | undefined;
  try {
    const { start } = await log.bounds(topic, LAYOUT_PARTITION);
    await readToBarrier(log, source, start, ({ value }) => {
      layout = decode(topic, value);
    });
  } catch (error) {
    // The log is new or predates the `layout` topic.
    if (error instanceof LogError && error.reason === 'unknown-topic') return undefined;
    throw error;
  }
  return layout;
}

/**
 * Waits until the log stores another layout than `own`. That is an older one if the log was deleted and created again.
 * Returns `undefined` if the signal aborts first.
 */
export async function waitForOtherLayout(
  log: Pick<RecordReader, 'read' | 'bounds'>,
  topic: string,
  own: LogLayout | undefined,
  signal: AbortSignal,
): Promise<LogLayout | undefined> {
  const { start, end } = await log.bounds(topic, LAYOUT_PARTITION);
  const request = { topic, partition: LAYOUT_PARTITION, from: start, failsPastEnd: true, signal };
  let latest: LogLayout | undefined;
  for await (const { records, nextOffset } of log.read(request)) {
    for (const { value } of records) latest = decode(topic, value);
    // Past layouts are read first and may arrive in separate batches.
    if (nextOffset >= end && latest !== undefined && JSON.stringify(latest) !== JSON.stringify(own)) return latest;
  }
  return undefined;
}

function decode(topic: string, value: Uint8Array | null): LogLayout | undefined {
  if (value === null) return undefined;
  const parsed = JSON.parse(new TextDecoder().decode(value)) as StoredLayout;
  const { version, partitions, spread, isLean, isByCluster, isLoopbackByDefault, mergePartitions, copied } = parsed;
  const { past } = copied ?? parsed;
  if (version !== undefined && partitions !== undefined && past !== undefined) {
    return {
      version,
      partitions,
      past,
      ...(spread === undefined ? {} : { spread }),
      ...(isLean && { isLean }),
      ...(isByCluster && { isByCluster }),
      ...(isLoopbackByDefault && { isLoopbackByDefault }),
      ...(mergePartitions !== undefined && { mergePartitions }),
      ...(parsed.compactedTo !== undefined && { compactedTo: parsed.compactedTo }),
      ...copied,
    };
  }
  throw new LogError('misconfigured', `cannot read the layout in "${topic}": a newer version has written it`);
}
