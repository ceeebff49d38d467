// Formats 1 to 7 store a layout only in part, or not at all. What it leaves out follows from the topics.
import {
  countPartitions,
  defaultPartitions,
  FIXED_TOPICS,
  type Log,
  LogError,
  type LogLayout,
  type LogRecord,
  MERGE_TOPICS,
  type SpreadClusterLayout,
  type TopicId,
  topicName,
} from '@tandem/log';
import { type ClusterName, readClusters } from '@tandem/pairs';

import type { MigrationConfig, MigrationContext } from '../../step/step.ts';
import { impliedLayout } from './implied-layout.ts';

interface StoredLayout extends Pick<LogLayout, 'version' | 'partitions' | 'isLoopbackByDefault'> {
  readonly past?: LogLayout['past'];
  /** Takes the place of `past` in a log that was moved to Kafka. */
  readonly copied?: Pick<LogLayout, 'past' | 'starts'>;
  /** Without it, each process spread the clusters of its configuration by series. */
  readonly spread?: readonly (Omit<SpreadClusterLayout, 'by'> & Partial<SpreadClusterLayout>)[];
  /** Set if the topics that hold little have one partition each. */
  readonly isLean?: true;
  /** Set if series without a replica go to the partition of their cluster. Otherwise their fingerprint decides. */
  readonly isByCluster?: true;
  /** The partitions of `partials` and `rollups`, if they have fewer than the log was created with. */
  readonly mergePartitions?: number;
}

/** Takes the place of the stored layout from the first step on. The releases that read a layout refuse this one. */
interface UnfinishedLayout {
  readonly beforeMigration: StoredLayout | null;
}

export interface OldLayout {
  /** What marks the log as being migrated, as the value of its layout. */
  readonly unfinished: Uint8Array;
  /** Whether the log has stored a layout. Otherwise it follows from the topics. */
  readonly isStored: boolean;
  /** The same layout in today's form. */
  readonly layout: LogLayout;
  /** Whether the log has stored `layout.spread`. Otherwise it is that of the configuration. */
  readonly hasSpread: boolean;
  /** Whether the series of a sender without a replica label are scattered over the partitions. */
  readonly isScattered: boolean;
}

/** @param record the last record of the topic `layout`, if there is one */
export async function readOldLayout(
  driver: Log,
  { stream }: MigrationConfig,
  record: LogRecord | undefined,
): Promise<OldLayout> {
  const prefix = stream.kafka.topic_prefix;
  const beforeMigration = storedIn(record);
  const stored: StoredLayout = beforeMigration ??
    (await impliedLayout(driver, prefix, stream.partitions)) ?? { version: 0, partitions: stream.partitions };
  const { version, partitions, copied, isLoopbackByDefault } = stored;
  const past = copied?.past ?? stored.past ?? [];
  const original = past[0]?.partitions ?? partitions;
  const options = { prefix, hasOtherAdmins: stream.driver === 'kafka' };
  const countOf = async (id: TopicId): Promise<number> => {
    if (MERGE_TOPICS.some((merged) => merged === id)) return stored.mergePartitions ?? original;
    const actual = await visiblePartitions(driver, topicName(prefix, id));
    const wanted = defaultPartitions(id, original, options);
    if (actual === 0) return wanted;
    if (!options.hasOtherAdmins) return actual;
    return Math.min(actual, stored.isLean === true ? wanted : original);
  };
  const fixed = await Promise.all(FIXED_TOPICS.map(async (id) => [id, await countOf(id)] as const));
  const spread = stored.spread ?? stream.spread.map(({ tenant, cluster, shards }) => ({ tenant, cluster, shards }));
  return {
    unfinished: Buffer.from(JSON.stringify({ beforeMigration } satisfies UnfinishedLayout)),
    isStored: beforeMigration !== null,
    layout: {
      version,
      partitions,
      past,
      spread: spread.map((entry) => ({ by: 'series', ...entry })),
      fixedPartitions: Object.fromEntries(fixed),
      isLoopbackByDefault,
      starts: copied?.starts,
    },
    hasSpread: stored.spread !== undefined,
    isScattered: stored.isByCluster !== true && partitions > 1,
  };
}

function storedIn(record: LogRecord | undefined): StoredLayout | null {
  if (record?.value == null) return null;
  const stored = JSON.parse(Buffer.from(record.value).toString()) as StoredLayout | UnfinishedLayout;
  return 'beforeMigration' in stored ? stored.beforeMigration : stored;
}

/** Kafka's ACLs may hide a topic that the installation does not use. */
async function visiblePartitions(driver: Log, topic: string): Promise<number> {
  try {
    return await countPartitions(driver, topic);
  } catch (error) {
    if (error instanceof LogError && error.reason === 'misconfigured') return 0;
    throw error;
  }
}

/** Returns how the clusters of a log that stores no list are spread. Their shard counts override `stream.spread`. */
export async function actualSpread({ log, layout, topic }: MigrationContext): Promise<LogLayout['spread']> {
  const { clusters } = await readClusters(log, topic('clusters'));
  const nameOf = ({ tenant, cluster }: ClusterName): string => JSON.stringify([tenant, cluster]);
  const shards = new Map(clusters.map((entry) => [nameOf(entry), entry.shards]));
  const listed = new Set(layout.spread.map(nameOf));
  return [
    ...layout.spread.map((entry) => ({ ...entry, shards: shards.get(nameOf(entry)) ?? entry.shards })),
    ...clusters
      .filter((entry) => entry.shards > 1 && !listed.has(nameOf(entry)))
      .map(({ tenant, cluster, shards: count }) => ({ tenant, cluster, shards: count, by: 'series' as const })),
  ];
}
