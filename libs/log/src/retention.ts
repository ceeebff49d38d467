import type { TopicDifference } from './log.ts';
import type { TopicSettings } from './topics.ts';

/** All drivers report a topic's limits under Kafka's names. */
export const RETENTION_TIME = 'retention.ms';
export const RETENTION_SIZE = 'retention.bytes';

/** The value of a limit that is not set. */
export const UNLIMITED = -1;

export type Retention = Pick<TopicSettings, 'retentionMs' | 'retentionBytes'>;

/** Compares the limits that a topic has with the wanted ones. */
export function retentionDifferences(wanted: TopicSettings, actual: Retention): readonly TopicDifference[] {
  return [
    ...compare(wanted.name, RETENTION_TIME, wanted.backlogMs ?? wanted.retentionMs, actual.retentionMs),
    ...compare(wanted.name, RETENTION_SIZE, wanted.retentionBytes, actual.retentionBytes),
  ];
}

function compare(topic: string, setting: string, wanted = UNLIMITED, actual = UNLIMITED): readonly TopicDifference[] {
  if (reachOf(actual) === reachOf(wanted)) return [];
  const effect = reachOf(actual) < reachOf(wanted) ? 'keeps-less' : 'keeps-more';
  return [{ topic, setting, expected: String(wanted), actual: String(actual), effect }];
}

function reachOf(limit: number): number {
  return limit < 0 ? Infinity : limit;
}
