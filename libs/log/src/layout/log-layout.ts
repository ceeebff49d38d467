import { type TopicId } from '../topics.ts';

/** How many partitions the topics have, and where those lie that they had before. */
export interface LogLayout {
  /** Grows with each change; 0: the topics are as they were created. */
  readonly version: number;
  readonly partitions: number;
  /** The layouts before it, the oldest first. */
  readonly past: readonly PastLayout[];
  /** Clusters whose series are spread over shards; absent: each process goes by its configuration. */
  readonly spread?: readonly SpreadInLayout[];
}

/** A cluster whose series are spread over shards, each with a key of its own. */
export interface SpreadInLayout {
  readonly tenant: string;
  readonly cluster: string;
  readonly shards: number;
}

/** A layout that is in force no more. Nothing is written to its topics. */
export interface PastLayout {
  readonly version: number;
  readonly partitions: number;
  /** By topic and partition: the offset behind its last record. */
  readonly ends: Readonly<Partial<Record<TopicId, readonly number[]>>>;
  /** Keys, in UTF-8, of what was written down once more behind it, under other keys: here it is passed over. */
  readonly moved?: readonly string[];
}

/**
 * What becomes of a topic when the number of partitions grows: `split`: each partition becomes several; `same`: it has as many as
 * before, because what is in one of its partitions is no function of a key alone.
 */
const CHANGES = {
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

/** A topic that has other partitions, or begins anew, with another layout. Those of alerts are what they are. */
export type LaidOutTopic = keyof typeof CHANGES;

/** All of them. */
export const LAID_OUT_TOPICS = Object.keys(CHANGES) as readonly LaidOutTopic[];

/** Whether a topic follows the layout. */
export function isLaidOut(topic: TopicId): topic is LaidOutTopic {
  return topic in CHANGES;
}

/** One stretch of a partition: a partition of a topic as it was in some layout. */
export interface Stretch {
  readonly version: number;
  readonly partition: number;
  /** The offset in the whole partition at which it begins. */
  readonly base: number;
  /** Where it ends there; `Infinity`: it is the one that is written to. */
  readonly end: number;
}

/** How many partitions a topic has in a layout. */
export function partitionsOf(layout: LogLayout, topic: LaidOutTopic): number {
  return CHANGES[topic] === 'split' ? layout.partitions : firstPartitions(layout);
}

/** How many partitions the topics were created with. */
export function firstPartitions({ past, partitions }: LogLayout): number {
  return past[0]?.partitions ?? partitions;
}

/**
 * What a partition is made of, the oldest stretch first. With k times as many partitions, partition p becomes p, p + n, p + 2n …: a
 * key whose hash was p modulo n is in one of those, so all of a partition's past is in one partition, at the same offsets.
 */
export function stretchesOf(layout: LogLayout, topic: LaidOutTopic, partition: number): readonly Stretch[] {
  const stretches: Stretch[] = [];
  let base = 0;
  for (const { version, partitions, ends } of layout.past) {
    const own = partition % (CHANGES[topic] === 'split' ? partitions : firstPartitions(layout));
    const end = base + (ends[topic]?.[own] ?? 0);
    stretches.push({ version, partition: own, base, end });
    base = end;
  }
  return [...stretches, { version: layout.version, partition, base, end: Infinity }];
}

/** The name of a topic in a layout: the first one has none of its own. */
export function nameInLayout(topic: string, version: number): string {
  return version === 0 ? topic : `${topic}.v${version}`;
}

/** Why a log cannot be given so many partitions, or `undefined`: also where there are as many already. */
export function whyNotGrow({ partitions }: LogLayout, wanted: number): string | undefined {
  if (wanted > 0 && wanted % partitions === 0) return undefined;
  return `there are ${partitions}, and each can only become several: ${partitions * 2}, ${partitions * 3}, ${partitions * 4} …`;
}
