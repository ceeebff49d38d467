import { defined } from '@tandem/admin/defined';
import { backlogMsOnKafka, type TopicOptions } from '@tandem/log';
import { hasAnyRules } from '@tandem/rule-sources';

import type { ConsumerKeys, LogKeys } from '../config.ts';

export function topicOptions({
  stream,
  rollup,
}: Pick<LogKeys, 'stream'> & Partial<Pick<ConsumerKeys, 'rollup'>>): TopicOptions {
  return defined({
    prefix: stream.kafka.topic_prefix,
    partitions: stream.partitions,
    replicationFactor: stream.kafka.replication_factor,
    samplesRetentionMs: stream.samples_retention_time,
    samplesRetentionBytes: stream.samples_retention_size,
    samplesBacklogMs: stream.driver === 'kafka' ? backlogMsOnKafka(stream) : undefined,
    hasRuleSets: rollup !== undefined && hasAnyRules(rollup) ? true : undefined,
  });
}
