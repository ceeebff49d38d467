import { clusterKey, encodeSamplesHeaders, type SamplesHeaders } from '@tandem/records';
import { partitionOf, topicName, type OutgoingRecord } from '@tandem/log';

/** Partitions of all topics. */
export const PARTITIONS = 8;

/** Prefix of the topics, as by default. */
export const PREFIX = 'tandem.';

/** Full name of the topic that ingest writes to. */
export const SAMPLES_TOPIC = topicName(PREFIX, 'samples');

const TENANT = 'anonymous';

/** What a body holds, and whose it is. */
export type BodyContent = Required<Pick<SamplesHeaders, 'pair' | 'protocol' | 'samples' | 'span'>>;

/** The record that ingest makes of a body: received when its newest sample was taken. */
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
