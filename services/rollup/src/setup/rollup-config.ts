import type { AggregateEntry } from '@tandem/aggregates/entries';
import type { StreamConfig } from '@tandem/admin/context';
import type { SpreadCluster } from '@tandem/records';
import { hasAnyRules, hasRuleSets } from '@tandem/rule-sources';
import type { RuleConfig, WithExternalUrl } from '@tandem/rule-sources/config';
import type { ConfigOf } from '@tandem/runtime/config';
import type { LogFormat } from '@tandem/runtime/telemetry';

import type { rollupSection } from '../config.ts';

interface AggregatingTarget {
  readonly name: string;
  readonly aggregate: readonly AggregateEntry[];
  readonly aggregate_interval?: number | undefined;
}

/** The keys of `tandem.yaml` that rollup reads. */
export interface RollupConfig extends StreamConfig {
  readonly rollup: ConfigOf<typeof rollupSection>;
  readonly stream: StreamConfig['stream'] & {
    readonly driver: string;
    readonly samples_retention_time: number;
    readonly windows_retention_size?: number | undefined;
    readonly spread: readonly SpreadCluster[];
  };
  readonly ingest: {
    readonly default_tenant: string;
    readonly tenant_header: string;
    readonly max_decoded_size: number;
    readonly credentials: { readonly length: number };
  };
  readonly dedup: {
    readonly cluster_label: string;
    readonly names: RuleConfig['dedup']['names'];
    readonly overrides: readonly { readonly tenant: string; readonly cluster_label?: string | undefined }[];
    readonly ephemeral_clusters: readonly string[];
    readonly forget_after?: number | undefined;
    readonly watermark_delay: number;
    readonly watermark_patience: number;
  };
  readonly alerts: RuleConfig['alerts'];
  readonly forward: { readonly targets: readonly AggregatingTarget[] };
  readonly web: { readonly external_url?: URL | undefined };
  readonly log: { readonly format: LogFormat };
}

/** Returns whether any rules or stream aggregations are configured, whose results the targets get. */
export function hasRules({ rollup }: Pick<RollupConfig, 'rollup'>): boolean {
  return hasRuleSets(rollup) || rollup.rule_files.length + rollup.stream_aggregation_files.length > 0;
}

/** Returns whether forward reads `rollups`. An earlier release has left the aggregates of targets there too. */
export function forwardsRollups(config: Pick<RollupConfig, 'rollup' | 'forward'>): boolean {
  return hasRules(config) || config.forward.targets.some(({ aggregate }) => aggregate.length > 0);
}

/** Returns whether any rules or aggregations are configured. */
export function hasRollups(config: Pick<RollupConfig, 'rollup'>): boolean {
  return hasAnyRules(config.rollup);
}

/** Returns a copy that has no secrets and can be sent to a thread, with the files once rules have been read by it. */
export function ruleConfigOf({
  rollup,
  web,
  dedup,
  stream,
  forward,
  alerts,
}: RollupConfig): RuleConfig & Required<Pick<RuleConfig, 'seen'>> {
  const { backfill: _, ...planned } = rollup;
  const { enabled, own_service, external_labels, silent_cluster } = rollup.alerting;
  const alertmanagers = { length: rollup.alerting.alertmanagers.length };
  const urlOf = ({ external_url: url }: WithExternalUrl): WithExternalUrl => ({
    external_url: url && { href: url.href },
  });
  return {
    rollup: {
      ...planned,
      alerting: { enabled, own_service, alertmanagers, external_labels, silent_cluster, ...urlOf(rollup.alerting) },
    },
    alerts: { config_file: alerts.config_file },
    web: urlOf(web),
    dedup: { cluster_label: dedup.cluster_label, names: dedup.names, overrides: dedup.overrides },
    stream: { samples_retention_time: stream.samples_retention_time },
    forward: { targets: forward.targets.map(({ name }) => ({ name })) },
    seen: { files: new Map(), texts: new Map() },
  };
}
