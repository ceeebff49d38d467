import type { PairsConfig } from '../config.ts';
import type { AuditSettings } from './stream-audit.ts';

export function auditSettings(config: PairsConfig): AuditSettings & { readonly group: string } {
  const { dedup, ingest, stream } = config;
  return {
    group: `${stream.kafka.topic_prefix}dedup`,
    replicaLabel: dedup.replica_label,
    maxDecodedBytes: ingest.max_decoded_size,
  };
}
