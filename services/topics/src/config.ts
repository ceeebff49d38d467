import type { PairsConfig } from '@tandem/pairs';
import type { RollupConfig } from '@tandem/rollup/setup';

export interface SpreadEntry {
  readonly tenant: string;
  readonly cluster: string;
  readonly shards: number;
  readonly by: 'target' | 'series';
}

/** The keys that say where the log is, and which topics it has. */
export interface LogKeys {
  readonly storage: { readonly path: string; readonly max_size?: number | undefined };
  readonly stream: {
    readonly driver: 'embedded' | 'kafka';
    readonly partitions: number;
    readonly spread: readonly SpreadEntry[];
    readonly samples_retention_time: number;
    readonly keep_backlog?: boolean;
    readonly samples_retention_size?: number | undefined;
    readonly kafka: {
      readonly topic_prefix: string;
      readonly replication_factor?: number | undefined;
      readonly request_timeout: number;
    };
  };
}

/** The keys that say who reads the topics. */
export interface ConsumerKeys extends PairsConfig, Pick<RollupConfig, 'rollup' | 'forward'> {}

/** The keys of `tandem.yaml` that a change of the topics depends on. */
export type TopicsConfig = LogKeys & Omit<ConsumerKeys, 'stream'>;
