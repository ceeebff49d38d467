// Only rules with long windows need `windows` and `window-index`, so an installation on Kafka may lack these topics
// or their ACLs. The same holds for those of aggregates.
import { describeMismatches } from '@tandem/admin/log/topic-problems';
import {
  firstRecordFrom,
  type Log,
  LogError,
  type TopicId,
  topicName,
  topicSettings,
  type TopicSettings,
} from '@tandem/log';
import { hasRuleSets } from '@tandem/rule-sources';
import { TandemError } from '@tandem/runtime/errors';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { topicOptions } from '@tandem/topics/setup';

import { type LogConfig, openLog } from './drivers.ts';

/** No part has this key. */
const PROBE_KEY = new TextEncoder().encode('probe');

/** Only a target with `aggregate` entries needs these. */
const AGGREGATE_TOPICS: readonly TopicId[] = ['aggregates', 'aggregate-forms'];

function isWindowTopic({ stream }: LogConfig, { name }: TopicSettings): boolean {
  return (['windows', 'window-index'] as const).some((id) => name === topicName(stream.kafka.topic_prefix, id));
}

/** Returns the topics that every process needs. The embedded log always gets all of them. */
export function requiredTopics(config: LogConfig): readonly TopicSettings[] {
  return config.stream.driver === 'embedded' ? topicSettings(topicOptions(config)) : essentialTopics(config);
}

/** Returns the topics without which Tandem cannot run. Kafka's admin may leave out the others. */
export function essentialTopics(config: LogConfig): readonly TopicSettings[] {
  return topicSettings(topicOptions(config)).filter((topic) => !isOptional(config, topic));
}

/** Returns the topics that are not essential. */
export function optionalTopics(config: LogConfig): readonly TopicSettings[] {
  return topicSettings(topicOptions(config)).filter((topic) => isOptional(config, topic));
}

function isOptional(config: LogConfig, topic: TopicSettings): boolean {
  const isNamed = (id: TopicId): boolean => topic.name === topicName(config.stream.kafka.topic_prefix, id);
  if (isNamed('rule-sets')) return config.rollup === undefined || !hasRuleSets(config.rollup);
  return isWindowTopic(config, topic) || isNamed('instances') || AGGREGATE_TOPICS.some(isNamed);
}

/**
 * Checks that the topics of long windows exist, and that this process may write and read them.
 *
 * @param purpose what the error says cannot be done
 * @throws {TandemError} if they are missing, wrong or forbidden
 * @throws {LogError} a retryable one if the log is unavailable
 */
export async function requireWindowTopics(
  config: LogConfig,
  signal: AbortSignal,
  purpose = 'keep windows longer than rollup.max_window',
): Promise<void> {
  if (config.stream.driver === 'embedded') return;
  const topics = topicSettings(topicOptions(config)).filter((topic) => isWindowTopic(config, topic));
  const problem = await withOwnConnection(config, async (log) => {
    const mismatches = await log.checkTopics(topics);
    if (mismatches.length > 0) return describeMismatches(mismatches);
    for (const { name } of topics) await probe(log, name, signal);
    return undefined;
  }).catch((error: unknown) => {
    if (!(error instanceof LogError) || error.retryable) throw error;
    return `${error.message}: rollup needs Read and Write on ${topics.map(({ name }) => name).join(' and ')}`;
  });
  if (problem === undefined) return;
  throw new TandemError('TANDEM_LOG_MISCONFIGURED', `cannot ${purpose}: ${problem}`);
}

/**
 * Whether `window-index` has ever had a record, and the topics are usable. It does not touch an index that was never
 * used, so that Kafka logs no denied request.
 *
 * @throws {TandemError} if the topics have been used, but are now wrong or forbidden
 * @throws {LogError} a retryable one if the log is unavailable
 */
export async function hasStoredWindows(config: LogConfig, log: Log, signal: AbortSignal): Promise<boolean> {
  const topic = topicName(config.stream.kafka.topic_prefix, 'window-index');
  const isUsed = async (from: Log): Promise<boolean> => (await from.bounds(topic, 0)).end > 0;
  try {
    if (!(await (config.stream.driver === 'embedded' ? isUsed(log) : withOwnConnection(config, isUsed)))) return false;
  } catch (error) {
    if (error instanceof LogError && !error.retryable) return false;
    throw error;
  }
  await requireWindowTopics(config, signal);
  return true;
}

/** On the services' connection, a missing ACL would stall a read and make the process unready. */
export async function withOwnConnection<T>(config: LogConfig, work: (log: Log) => Promise<T>): Promise<T> {
  const log = await openLog(config, NO_LOGGER);
  try {
    return await work(log);
  } finally {
    await log.close();
  }
}

/** Writes a tombstone, which leaves nothing behind, and reads from the topic. */
export async function probe(log: Log, topic: string, signal: AbortSignal): Promise<void> {
  await log.append([{ topic, partition: 0, key: PROBE_KEY, value: null }]);
  const { start, end } = await log.bounds(topic, 0);
  await firstRecordFrom(log, { topic, partition: 0, signal }, { from: start, until: end });
}
