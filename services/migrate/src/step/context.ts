import { type Log, LogError, type LogLayout, type TopicId, topicName } from '@tandem/log';
import { withLayout } from '@tandem/topics/setup';

import type { MigrationContext } from './step.ts';

export type MigrationOptions = Pick<MigrationContext, 'driver' | 'config' | 'report' | 'signal'>;

export function contextOf(options: MigrationOptions, layout: LogLayout): MigrationContext {
  const { driver, config } = options;
  const prefix = config.stream.kafka.topic_prefix;
  const log = withLayout(driver, config, layout);
  const topic = (id: TopicId): string => topicName(prefix, id);
  return { ...options, log, layout, prefix, topic, hasTopic: (id) => isReadable(log, topic(id)) };
}

async function isReadable(log: Log, topic: string): Promise<boolean> {
  try {
    await log.bounds(topic, 0);
    return true;
  } catch (error) {
    if (error instanceof LogError && !error.retryable) return false;
    throw error;
  }
}
