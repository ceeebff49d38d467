import { LogError, topicName, topicSettings } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';
import { topicOptions } from '@tandem/topics/setup';

import type { TandemConfig } from '../config/schema.ts';
import { AGGREGATE_TOPICS, withOwnConnection } from './window-topics.ts';

/**
 * Creates the topics of aggregates on Kafka if a target has entries and the log is from a release that had no such
 * topics. If it may not, forward says what to do.
 *
 * @throws {LogError} a retryable one if the log is unavailable
 */
export async function addAggregateTopics(config: TandemConfig, logger: Logger): Promise<void> {
  const { driver, kafka } = config.stream;
  if (driver !== 'kafka' || config.forward.targets.every(({ aggregate }) => aggregate.length === 0)) return;
  const names = AGGREGATE_TOPICS.map((id) => topicName(kafka.topic_prefix, id));
  const topics = topicSettings(topicOptions(config)).filter(({ name }) => names.includes(name));
  try {
    await withOwnConnection(config, async (log) => {
      if ((await log.checkTopics(topics)).every(({ actual }) => actual !== 'missing')) return;
      await log.createTopics(topics);
      logger.info({ topics: names.join() }, 'created the topics of aggregates');
    });
  } catch (error) {
    if (!(error instanceof LogError) || error.retryable) throw error;
    logger.warn({ error }, 'cannot create the topics of aggregates');
  }
}
