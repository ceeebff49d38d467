import { idOfTarget, readTargetRegistry, targetGroup } from '@tandem/admin/log/target-registry';
import { endOffsets } from '@tandem/admin/read-topic';
import { firstFew } from '@tandem/admin/text/words';
import { dedupTopics, electorGroup } from '@tandem/dedup';
import {
  hasRecords,
  firstRecordFrom,
  type ReadRequest,
  type RecordReader,
  type RepartitionedLog,
  type TopicId,
  topicName,
} from '@tandem/log';
import { dedupSettingsOf } from '@tandem/pairs';
import { forwardsRollups, hasRollups } from '@tandem/rollup/setup';

import type { ConsumerKeys } from '../config.ts';

export type LagLog = RecordReader & Pick<RepartitionedLog, 'committed' | 'committedProgress' | 'initialOffset'>;

const MAX_LISTED = 5;

export interface Consumer {
  /** The name shown in progress messages. */
  readonly name: string;
  readonly group: string;
  readonly topic: string;
  /** Set if it forwards to a target. */
  readonly target?: string;
  /** Whether it skips the records from before its first commit. */
  readonly startsAtEnd?: boolean;
}

/** Lists the consumers that must catch up before the layout can change, in pipeline order. */
export async function consumersOf(log: LagLog, config: ConsumerKeys): Promise<readonly Consumer[]> {
  const prefix = config.stream.kafka.topic_prefix;
  const registry = config.forward.targets.length === 0 ? [] : await readTargetRegistry(log, prefix);
  const sources: readonly TopicId[] = forwardsRollups(config) ? ['deduped', 'rollups'] : ['deduped'];
  const hasEntries = config.forward.targets.some(({ aggregate }) => aggregate.length > 0);
  const hasAggregates = hasEntries && (await hasRecords(log, topicName(prefix, 'aggregates')));
  return [
    { name: 'dedup', group: dedupSettingsOf(config).group, topic: dedupTopics(prefix).samples },
    electorOf(config),
    ...config.forward.targets.flatMap(({ name, aggregate }) =>
      sources.concat(hasAggregates && aggregate.length > 0 ? 'aggregates' : []).map((id) => ({
        name: `forward to ${name}`,
        group: targetGroup(prefix, idOfTarget(registry, name)),
        topic: topicName(prefix, id),
        target: name,
      })),
    ),
  ];
}

/** Also lists rollup. Its second stage is left out, because it holds its offset back until an evaluation is complete. */
export async function allConsumersOf(log: LagLog, config: ConsumerKeys): Promise<readonly Consumer[]> {
  const prefix = config.stream.kafka.topic_prefix;
  const rollup = { name: 'rollup', group: `${prefix}rollup`, topic: topicName(prefix, 'deduped'), startsAtEnd: true };
  return [...(await consumersOf(log, config)), ...(hasRollups(config) ? [rollup] : [])];
}

/** The elector of spread clusters is always included, because the active list may differ from the configured one. */
export function electorOf(config: ConsumerKeys): Consumer {
  const { heartbeats } = dedupTopics(config.stream.kafka.topic_prefix);
  return { name: 'dedup', group: electorGroup(dedupSettingsOf(config)), topic: heartbeats };
}

/** Returns whether a consumer has reached the given offset in every partition. */
export async function hasRead(log: LagLog, { group, topic }: Consumer, ends: readonly number[]): Promise<boolean> {
  const lags = await Promise.all(
    ends.map((until, partition) => partitionLag(log, { group }, { topic, partition, until })),
  );
  return lags.every(({ records }) => records === 0);
}

/** Describes the lag of each consumer that has not caught up. */
export async function describeLag(log: LagLog, consumers: readonly Consumer[]): Promise<readonly string[]> {
  const descriptions = await Promise.all(
    consumers.map(async ({ name, group, topic }) => {
      const partitions = Array.from({ length: await log.partitions(topic) }, (_, partition) => partition);
      const lags = await Promise.all(partitions.map((partition) => partitionLag(log, { group }, { topic, partition })));
      const records = lags.reduce((sum, lag) => sum + lag.records, 0);
      const behind = partitions.filter((partition) => lags[partition]?.records !== 0);
      return records === 0
        ? []
        : [`${name} (${records} unread in ${topic}, partitions ${firstFew(behind, MAX_LISTED)})`];
    }),
  );
  return descriptions.flat();
}

interface PartitionLag {
  /** In offsets. It is 0 if the remaining offsets hold no records. */
  readonly records: number;
  /** The append time of the oldest unread record, Unix ms. */
  readonly oldestMs?: number;
}

/** Measures how far a group's committed offset is behind. */
export async function partitionLag(
  log: LagLog,
  { group, startsAtEnd = false }: Pick<Consumer, 'group' | 'startsAtEnd'>,
  request: Pick<ReadRequest, 'topic' | 'partition' | 'until' | 'signal'>,
): Promise<PartitionLag> {
  const { topic, partition, until = Infinity, signal = new AbortController().signal } = request;
  const bounds = await log.bounds(topic, partition);
  const end = Math.min(bounds.end, until);
  const committed = await log.committed(group, topic, partition);
  const from = Math.max(bounds.start, committed ?? (startsAtEnd ? end : await log.initialOffset(topic, partition)));
  if (from >= end) return { records: 0 };
  // The last record may be followed by a transaction marker, which consumers never see.
  const first = await firstRecordFrom(log, { topic, partition, withMoved: true, signal }, { from, until: end });
  return first === undefined ? { records: 0 } : { records: end - from, oldestMs: first.timestampMs };
}

/** The topics that the pipeline writes to. */
const WRITTEN = [
  'samples',
  'heartbeats',
  'deduped',
  'elections',
  'clusters',
  'commands',
  'ledger',
  'tallies',
  'rollups',
] as const satisfies readonly TopicId[];

/** Serialises the end offsets of all topics. They keep changing while any service is writing. */
export async function snapshotEndOffsets(
  log: Pick<RecordReader, 'bounds' | 'partitions'>,
  prefix: string,
): Promise<string> {
  const topics = WRITTEN.map((id) => topicName(prefix, id));
  return JSON.stringify(await Promise.all(topics.map((topic) => endOffsets(log, topic))));
}
