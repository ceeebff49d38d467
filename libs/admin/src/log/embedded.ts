import { type Log, RepartitionedLog, type TopicId, topicName } from '@tandem/log';
import type { EmbeddedLog, LogUsage } from '@tandem/log/embedded';

/** In an outage of the store these pile up, while dedup and rollup go on and let the log free the others. */
export const FORWARDED: readonly TopicId[] = ['deduped', 'rollups', 'aggregates'];

/** Returns the driver under a log if it is the embedded one. */
export function embeddedDriverOf(log: Log): EmbeddedLog | undefined {
  const driver = log instanceof RepartitionedLog ? log.driver : log;
  return 'usage' in driver ? (driver as EmbeddedLog) : undefined;
}

/** Whether a topic of the driver is one of the given ones, in any layout. */
export function isTopicOf(prefix: string, ids: readonly TopicId[], topic: string): boolean {
  const name = topic.replace(/\.v\d+$/u, '');
  return ids.some((id) => name === topicName(prefix, id));
}

export function topicsOf({ topics }: LogUsage, prefix: string, ids: readonly TopicId[]): LogUsage['topics'] {
  return topics.filter(({ topic }) => isTopicOf(prefix, ids, topic));
}

/** Returns the time from which a replay finds every sample, or `undefined` if none was ever removed. */
export function replayableFromMs(usage: LogUsage, prefix: string): number | undefined {
  const times = topicsOf(usage, prefix, FORWARDED).flatMap(({ reachesBackToMs }) => reachesBackToMs ?? []);
  return times.length === 0 ? undefined : Math.max(...times);
}
