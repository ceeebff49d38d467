import type { ClientConfig } from '@tandem/alerts/admin';
import type { TargetConfig } from '@tandem/forward';
import type { PairsConfig } from '@tandem/pairs';
import type { RollupConfig } from '@tandem/rollup/setup';
import type { Address, SecretUrl } from '@tandem/runtime/config';
import type { KafkaAccess } from '@tandem/runtime/connection-config';

/** The keys of `tandem.yaml` that this package reads. */
export type DoctorConfig = OwnKeys & PairsConfig & RollupConfig & ClientConfig;

interface OwnKeys {
  readonly web: {
    readonly listen_address?: Address | undefined;
    readonly senders_listen_address?: Address | undefined;
    readonly config_file?: string | undefined;
  };
  readonly storage: { readonly path: string; readonly max_size?: number | undefined };
  readonly stream: {
    readonly driver: 'embedded' | 'kafka';
    readonly partitions: number;
    readonly encoding?: 'snappy' | 'compact';
    readonly keep_backlog?: boolean;
    readonly samples_retention_size?: number | undefined;
    readonly kafka: KafkaAccess & { readonly client_rack?: string | undefined };
  };
  readonly lease: {
    readonly driver: 'embedded' | 'redis';
    readonly redis: {
      readonly url?: SecretUrl | undefined;
      readonly sentinels: readonly string[];
      readonly sentinel_name: string;
      readonly cluster_nodes: readonly string[];
      readonly key_prefix: string;
    };
  };
  readonly ingest: {
    readonly credentials: readonly { readonly tenant?: string | undefined; readonly username?: string | undefined }[];
  };
  readonly forward: { readonly targets: readonly TargetConfig[]; readonly commit_interval: number };
  readonly alerts: { readonly drop_labels: readonly string[] };
}
