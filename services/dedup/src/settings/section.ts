import { matchesAny, rolesOf } from '@tandem/prometheus/series';
import { clusterIdOf, type SpreadCluster } from '@tandem/records';
import type { ConfigOf } from '@tandem/runtime/config';
import type { z } from 'zod';

import { EVALUATION_INTERVAL_MS } from '../election/observe-record.ts';
import type { OverrideScope } from '../election/overrides.ts';
import {
  checkElectionSettings,
  DEFAULT_ELECTION_SETTINGS,
  type ElectionOverride,
  type ElectionSettings,
  MARGIN_MS,
  MIN_UPDATE_TIMEOUT_MS,
} from '../election/settings.ts';
import { writtenSection } from './keys.ts';
import { labelNamesOf, labelProblems, refuseConflicts } from './labels.ts';
import type { DedupSettings } from './settings.ts';

type Written = z.output<typeof writtenSection>;
type Complete = Written & ReturnType<typeof labelNamesOf> & ReturnType<typeof updateTimeoutsOf>;

function complete(written: Written): Complete {
  const filledIn = { ...labelNamesOf(written), ...updateTimeoutsOf(written) };
  // The first spread keeps these keys at the top of the printed section.
  return { ...filledIn, ...written, ...filledIn };
}

/** Fills in the update timeout and its jitter. They get their defaults, or less to fit the shortest failover timeout. */
function updateTimeoutsOf(config: Written): Record<'update_timeout' | 'update_timeout_jitter', number> {
  const { updateTimeoutMs, updateTimeoutJitterMs } = DEFAULT_ELECTION_SETTINGS;
  const { update_timeout: ownMs, update_timeout_jitter: ownJitterMs } = config;
  const fixed = [config, ...config.overrides].map((own) => own.failover_timeout).filter((ms) => typeof ms === 'number');
  const roomMs = Math.min(...fixed) - MARGIN_MS;
  // The defaults share their time in this ratio too.
  const shareMs = ownJitterMs === undefined ? Math.floor((roomMs * 0.75) / 1000) * 1000 : roomMs - ownJitterMs;
  const updateMs = ownMs ?? Math.min(updateTimeoutMs, Math.max(MIN_UPDATE_TIMEOUT_MS, ownJitterMs ?? 0, shareMs));
  const jitterMs = ownJitterMs ?? Math.max(0, Math.min(updateTimeoutJitterMs, updateMs, roomMs - updateMs));
  return { update_timeout: updateMs, update_timeout_jitter: jitterMs };
}

/** The key of each setting, for messages. */
const KEY_OF: Readonly<Record<keyof ElectionSettings, string>> = {
  updateTimeoutMs: 'update_timeout',
  updateTimeoutJitterMs: 'update_timeout_jitter',
  failoverTimeoutMs: 'failover_timeout',
  learned: 'failover_timeout_min',
  failoverSampleTimeoutMs: 'failover_sample_timeout',
  maxClusters: 'max_clusters',
  maxReplicas: 'max_replicas',
  idleTimeoutMs: 'idle_timeout',
  forgetAfterMs: 'forget_after',
  handover: 'handover_margin',
};

function refuseContradictions(written: Written, context: z.RefinementCtx): void {
  refuseConflicts(written, context);
  const config = complete(written);
  const found = checkElectionSettings(electionSettings(config));
  const refuse = (key: string, message: string): void => context.addIssue({ code: 'custom', path: [key], message });
  if (found !== undefined) refuse(KEY_OF[found.setting], found.problem);
  for (const [index, { settings }] of electionOverrides(config).entries()) {
    const wrong = found === undefined ? checkElectionSettings({ ...electionSettings(config), ...settings }) : undefined;
    if (wrong !== undefined) {
      context.addIssue({ code: 'custom', path: ['overrides', index, KEY_OF[wrong.setting]], message: wrong.problem });
    }
  }
  for (const { path, message } of labelProblems(config)) context.addIssue({ code: 'custom', path: [...path], message });
  if (config.update_timeout_jitter > config.update_timeout) {
    refuse('update_timeout_jitter', 'must not be above update_timeout');
  }
}

/** The `dedup` section. Names and defaults follow the HA tracker where it has the same setting. */
export const dedupSection = writtenSection.superRefine(refuseContradictions).transform(complete);

/** The parsed section, with durations in ms and sizes in bytes. */
export type DedupConfig = ConfigOf<typeof dedupSection>;

export interface DedupEnvironment {
  /** Prefix of topics and groups, `tandem.` by default. */
  readonly prefix: string;
  /** Clusters whose series are spread over partitions. */
  readonly spread: readonly SpreadCluster[];
  /** The largest decompressed body that ingest accepts. */
  readonly maxDecodedBytes: number;
  /** The largest record value, which is the topic limit minus room for the key and headers. */
  readonly maxRecordBytes: number;
}

export function dedupSettings(config: Readonly<DedupConfig>, environment: DedupEnvironment): DedupSettings {
  const elections = electionSettings(config);
  return {
    group: `${environment.prefix}dedup`,
    elections,
    overrides: electionOverrides(config),
    fill: { enabled: config.fill },
    fillOverrides: config.overrides.flatMap(({ fill: enabled, ...own }) =>
      enabled === undefined ? [] : { ...scopeOf(own), settings: { enabled } },
    ),
    outOfOrder: {
      rule: config.out_of_order,
      overrides: config.overrides.flatMap(({ out_of_order: rule, ...own }) => (rule ? { ...scopeOf(own), rule } : [])),
    },
    watermark: { delayMs: config.watermark_delay, timeoutMs: config.watermark_patience },
    spread: environment.spread,
    ...(config.ephemeral_clusters.length > 0 && { isEphemeral: matchesAny(config.ephemeral_clusters) }),
    ...(config.names.clusters.length + config.names.labels.length > 0 && { roleOf: rolesOf(config.names) }),
    replicaLabel: config.replica_label,
    replayWindowMs: config.replay_window,
    commitIntervalMs: config.commit_interval,
    // Whoever has chosen an interval has chosen a delay.
    commitSpacingMs: config.commit_spacing ?? (config.commit_interval === 100 ? 500 : 0),
    commitBytes: config.commit_bytes,
    maxDecodedBytes: environment.maxDecodedBytes,
    maxRecordBytes: environment.maxRecordBytes,
    // Two announcements may be missed before an owner is presumed gone.
    leaseTtlMs: 3 * (elections.updateTimeoutMs + elections.updateTimeoutJitterMs),
  };
}

function electionSettings(config: DedupConfig): ElectionSettings {
  return {
    updateTimeoutMs: config.update_timeout,
    updateTimeoutJitterMs: config.update_timeout_jitter,
    ...timeoutOf(config.failover_timeout, config),
    failoverSampleTimeoutMs: config.failover_sample_timeout,
    maxClusters: config.max_clusters,
    maxReplicas: config.max_replicas,
    idleTimeoutMs: config.idle_timeout,
    forgetAfterMs: config.forget_after ?? 0,
    handover: handoverOf(config.handover, config),
  };
}

function electionOverrides(config: DedupConfig): readonly ElectionOverride[] {
  return config.overrides.map(({ failover_timeout, failover_sample_timeout, handover, ...own }) => ({
    ...scopeOf(own),
    settings: {
      ...(own.max_clusters === undefined ? {} : { maxClusters: own.max_clusters }),
      ...(failover_timeout === undefined ? {} : timeoutOf(failover_timeout, config)),
      ...(failover_sample_timeout === undefined ? {} : { failoverSampleTimeoutMs: failover_sample_timeout }),
      ...(handover === undefined ? {} : { handover: handoverOf(handover, config) }),
    },
  }));
}

function timeoutOf(
  timeout: number | 'auto',
  { failover_timeout_min: leastMs, failover_timeout_max: mostMs }: DedupConfig,
): Pick<ElectionSettings, 'failoverTimeoutMs' | 'learned'> {
  if (timeout !== 'auto') return { failoverTimeoutMs: timeout, learned: null };
  return { failoverTimeoutMs: DEFAULT_ELECTION_SETTINGS.failoverTimeoutMs, learned: { leastMs, mostMs } };
}

function handoverOf(enabled: boolean, config: DedupConfig): ElectionSettings['handover'] {
  return {
    enabled,
    margin: config.handover_margin,
    evaluations: Math.ceil(config.handover_after / EVALUATION_INTERVAL_MS),
    coolDownMs: config.handover_cool_down,
  };
}

function scopeOf({ tenant, cluster }: { tenant: string; cluster?: string | undefined }): OverrideScope {
  return cluster === undefined ? { tenant } : { tenant, cluster: clusterIdOf(tenant, cluster) };
}
