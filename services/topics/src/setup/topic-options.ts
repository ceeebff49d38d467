import { defined } from '@tandem/admin/defined';
import type { TopicOptions } from '@tandem/log';

import type { LogKeys } from '../config.ts';

export function topicOptions({ stream }: Pick<LogKeys, 'stream'>): TopicOptions {
  return defined({
    prefix: stream.kafka.topic_prefix,
    partitions: stream.partitions,
    replicationFactor: stream.kafka.replication_factor,
    samplesRetentionMs: stream.samples_retention_time,
    samplesRetentionBytes: stream.samples_retention_size,
  });
}
