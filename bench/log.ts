import { join } from 'node:path';

import { type Log, type OutgoingRecord, partitionOf, topicName, topicSettings } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { clusterKey, encodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { formatRuns, inflate, targetRuns } from '@tandem/remote-write';

export const PARTITIONS = 8;

export const PREFIX = 'tandem.';

export const SAMPLES_TOPIC = topicName(PREFIX, 'samples');

const TENANT = 'anonymous';

type BodyContent = Required<Pick<SamplesHeaders, 'pair' | 'protocol' | 'samples' | 'span'>>;

export function partitionOfCluster(cluster: string): number {
  return partitionOf(clusterKey(TENANT, cluster), PARTITIONS);
}

/** Builds the record that ingest would write for a body received at the time of its newest sample. */
export function samplesRecord(value: Uint8Array, content: BodyContent): OutgoingRecord {
  const key = clusterKey(TENANT, content.pair.cluster);
  const receivedAtMs = content.span.maxTimestampMs;
  const protocol = content.protocol === '1.0' ? 'v1' : 'v2';
  const read = inflate(value, Infinity, (data) => targetRuns(protocol, data, '__replica__'));
  const listed = read.ok ? formatRuns(read.value, content.span.minTimestampMs) : undefined;
  return {
    topic: SAMPLES_TOPIC,
    partition: partitionOf(key, PARTITIONS),
    key,
    value,
    headers: encodeSamplesHeaders({ ...content, ...listed, tenant: TENANT, receivedAtMs, downTargets: [] }),
  };
}

/** Opens the log in a data directory and creates all topics. `now` supplies the append times. */
export async function openLogOf(dir: string, now?: () => number): Promise<Log> {
  const log = await openEmbeddedLog({ path: join(dir, 'data', 'log'), ...(now === undefined ? {} : { now }) });
  await log.createTopics(topicSettings({ prefix: PREFIX, partitions: PARTITIONS }));
  return log;
}
