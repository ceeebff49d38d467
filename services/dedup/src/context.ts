import type { PartitionSource, RecordAppender, RecordReader } from '@tandem/log';
import type { SettingsScope } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import type { DedupMetrics } from './metrics.ts';
import type { DedupTopics, WorkSettings } from './settings/settings.ts';

/** The surroundings of all code in an instance. */
export interface InstanceContext {
  readonly reader: RecordReader;
  readonly appender: RecordAppender;
  readonly topics: DedupTopics;
  readonly settings: WorkSettings;
  /** The unique name of this instance, which is also the owner of its leases. */
  readonly instance: string;
  /** Report results from `Transaction.afterCommit`, so that uncommitted work is never counted or logged. */
  readonly metrics: DedupMetrics;
  readonly logger: Logger;
  readonly clock: Clock;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  /** Resolves to whether senders can deliver samples. Without it, only records make time pass. */
  readonly isReceiving?: () => Promise<boolean>;
}

/** The surroundings of any code that processes a claimed partition. */
export interface PartitionContext extends InstanceContext {
  /** The input topic. */
  readonly scope: SettingsScope;
  readonly partition: number;
  /** The signal is aborted when processing ends. */
  readonly signal: AbortSignal;
}

/** Returns the partition with the same number in one of dedup's topics, by default in its input. */
export function sourceOf(
  { topics, scope, partition, signal }: PartitionContext,
  topic: keyof DedupTopics = scope,
): PartitionSource {
  return { topic: topics[topic], partition, signal };
}

/** Logs a record that dedup has written and cannot read. */
export function skipUnreadable(
  context: PartitionContext,
  topic: keyof DedupTopics,
  offset: number,
  problem: string,
): void {
  const { topics, partition, logger } = context;
  logger.error({ topic: topics[topic], partition, offset, problem }, 'skipping an unreadable internal record');
}
