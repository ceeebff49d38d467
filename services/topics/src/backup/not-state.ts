import { isTopicOf } from '@tandem/admin/log/embedded';
import type { TopicId } from '@tandem/log';

/** The samples, and what describes only them or the running processes. */
const NOT_STATE: readonly TopicId[] = [
  'samples',
  'heartbeats',
  'deduped',
  'tallies',
  'partials',
  'rollups',
  'aggregates',
  'rejects',
  'members',
  'instances',
];

/** Whether a backup with `--state-only` leaves out the records of a topic. */
export function isNotState(prefix: string, topic: string): boolean {
  return isTopicOf(prefix, NOT_STATE, topic);
}
