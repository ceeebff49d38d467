import { clusterKey, encodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { partitionOf, topicName, type OutgoingRecord } from '@tandem/log';

export const PARTITIONS = 8;

export const PREFIX = 'tandem.';

export const SAMPLES_TOPIC = topicName(PREFIX, 'samples');

const TENANT = 'anonymous';

export type BodyContent = Required<Pick<SamplesHeaders, 'pair' | 'protocol' | 'samples' | 'span'>>;

/** Builds the record that ingest would write for a body received at the time of its newest sample. */
export function samplesRecord(value: Uint8Array, content: BodyContent): OutgoingRecord {
  const key = clusterKey(TENANT, content.pair.cluster);
  const receivedAtMs = content.span.maxTimestampMs;
  return {
    topic: SAMPLES_TOPIC,
    partition: partitionOf(key, PARTITIONS),
    key,
    value,
    headers: encodeSamplesHeaders({ ...content, tenant: TENANT, receivedAtMs, downTargets: [] }),
  };
}
