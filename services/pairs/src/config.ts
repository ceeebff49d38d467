import type { StreamConfig } from '@tandem/admin/context';
import { type DedupSettings, dedupSettings } from '@tandem/dedup';
import type { dedupSection } from '@tandem/dedup/config';
import { MAX_BODY_BYTES, type SpreadCluster } from '@tandem/records';
import type { ConfigOf } from '@tandem/runtime/config';

/** The keys of `tandem.yaml` that this package reads. */
export interface PairsConfig extends StreamConfig {
  readonly dedup: ConfigOf<typeof dedupSection>;
  readonly ingest: { readonly max_decoded_size: number };
  readonly stream: StreamConfig['stream'] & { readonly spread: readonly SpreadCluster[] };
}

/** The commands also read the keys that say where a sender's samples go. */
export type CommandsConfig = PairsConfig & {
  readonly ingest: { readonly default_tenant: string; readonly tenant_header: string };
  readonly stream: { readonly partitions: number };
};

export function dedupSettingsOf({ dedup, ingest, stream }: PairsConfig): DedupSettings {
  return dedupSettings(dedup, {
    prefix: stream.kafka.topic_prefix,
    spread: stream.spread,
    maxDecodedBytes: ingest.max_decoded_size,
    maxRecordBytes: MAX_BODY_BYTES,
  });
}
