import { type ConfigOf, derived, duration, durationOr, unlisted } from '@tandem/runtime/config';
import { z } from 'zod';

import { EVALUATION_INTERVAL_MS } from '../election/observe-record.ts';
import { DEFAULT_ELECTION_SETTINGS, type ElectionOverride, type ElectionSettings } from '../election/settings.ts';
import { labelOverrideKeys, presetOf, refuseConflicts } from './label-keys.ts';
import { fillOverrideKeys, outOfOrderOverrideKeys } from './output-keys.ts';
import { scopeOf } from './override-scope.ts';

/** The key of each setting, for messages. */
export const KEY_OF: Readonly<Record<keyof ElectionSettings, string>> = {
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

/** These keys identify or count clusters, so they cannot be set for a single cluster. */
const TENANT_ONLY_KEYS = ['labels', 'cluster_label', 'replica_label', 'extra_replica_labels', 'max_clusters'] as const;

const override = z
  .strictObject({
    tenant: z.string().min(1).default('anonymous').describe('The tenant that this override applies to.'),
    cluster: z
      .string()
      .min(1)
      .optional()
      .describe('The cluster that this override applies to. Without it, the override applies to the whole tenant.'),
    failover_timeout: durationOr('auto').optional().describe('Overrides dedup.failover_timeout.'),
    failover_sample_timeout: duration().optional().describe('Overrides dedup.failover_sample_timeout.'),
    ...labelOverrideKeys,
    max_clusters: z.int().min(0).optional().describe('Overrides dedup.max_clusters, for a whole tenant only.'),
    handover: z.boolean().optional().describe('Overrides dedup.handover.'),
    ...fillOverrideKeys,
    ...outOfOrderOverrideKeys,
  })
  .superRefine((own, context) => {
    for (const key of TENANT_ONLY_KEYS) {
      if (own.cluster === undefined || own[key] === undefined) continue;
      context.addIssue({ code: 'custom', path: [key], message: 'is for a tenant, not for one of its clusters' });
    }
    refuseConflicts(own, context);
  })
  .overwrite((own) => (own.cluster === undefined ? { ...own, ...presetOf(own) } : own));

/** Duplicate entries are rejected because only one of them would apply. */
const overrideList = z.array(override).superRefine((list, context) => {
  const seen = new Set<string>();
  for (const [index, { tenant, cluster }] of list.entries()) {
    const name = JSON.stringify([tenant, cluster]);
    const [key, value] = cluster === undefined ? ['tenant', tenant] : ['cluster', cluster];
    if (seen.has(name)) context.addIssue({ code: 'custom', path: [index, key], message: `${value} is listed twice` });
    seen.add(name);
  }
});

export const electionKeys = {
  update_timeout: derived(duration({ min: '1s' }), '15s').describe(
    "The interval at which a cluster's last-seen time is announced. It does not affect elections. The default shrinks to fit a failover_timeout below 21s.",
  ),
  update_timeout_jitter: derived(duration(), '5s').describe(
    'The maximum jitter on update_timeout in either direction, which spreads out announcements. The default shrinks as that of update_timeout does.',
  ),
  failover_timeout: durationOr('auto')
    .prefault('30s')
    .describe(
      'The log time for which the elected replica may be silent before another is elected. auto uses twice the longest usual gap between its records, and 30s until there is enough data.',
    ),
  failover_timeout_min: duration({ min: '1s' }).prefault('10s').describe('The lower bound for failover_timeout: auto.'),
  failover_timeout_max: duration({ min: '1s' }).prefault('5m').describe('The upper bound for failover_timeout: auto.'),
  failover_sample_timeout: duration()
    .prefault('0s')
    .describe(
      "The distance that a standby's samples must lie past the elected replica's last record for a failover. 0s disables the check.",
    ),
  max_clusters: z.int().default(100).describe('The maximum number of clusters per tenant. 0 means unlimited.'),
  max_replicas: z
    .int()
    .max(256)
    .default(16)
    .describe('The maximum number of replicas per cluster. Samples from further replicas are dropped.'),
  idle_timeout: duration()
    .prefault('30m')
    .describe('The log time after which a cluster whose elected replica is silent releases its max_clusters slot.'),
  forget_after: duration()
    .prefault('24h')
    .describe(
      "The log time after which a silent cluster's state, lease and status are deleted. 0s keeps them forever.",
    ),
  handover: z
    .boolean()
    .default(true)
    .describe(
      'Whether a live elected replica is replaced by a standby that has fresher samples, more samples or more targets up.',
    ),
  handover_margin: unlisted(
    z.number().default(0.25).describe('The lead in score (0 to 1) that a standby needs for a handover.'),
  ),
  handover_after: unlisted(
    duration({ min: '15s', max: '1h' })
      .prefault('1m')
      .describe('The time for which the standby must keep that lead, in steps of 15s.'),
  ),
  handover_cool_down: unlisted(
    duration()
      .prefault('10m')
      .describe('The minimum time from an automatic or manual handover to the next automatic one.'),
  ),
  overrides: overrideList
    .default([])
    .describe("Settings for individual tenants and clusters. A cluster's override wins over its tenant's."),
};

interface ElectionConfig {
  readonly update_timeout: number;
  readonly update_timeout_jitter: number;
  readonly failover_timeout: number | 'auto';
  readonly failover_timeout_min: number;
  readonly failover_timeout_max: number;
  readonly failover_sample_timeout: number;
  readonly max_clusters: number;
  readonly max_replicas: number;
  readonly idle_timeout: number;
  readonly forget_after: number;
  readonly handover: boolean;
  readonly handover_margin: number;
  readonly handover_after: number;
  readonly handover_cool_down: number;
  readonly overrides: readonly ConfigOf<typeof override>[];
}

export function electionSettings(config: ElectionConfig): ElectionSettings {
  return {
    updateTimeoutMs: config.update_timeout,
    updateTimeoutJitterMs: config.update_timeout_jitter,
    ...timeoutOf(config.failover_timeout, config),
    failoverSampleTimeoutMs: config.failover_sample_timeout,
    maxClusters: config.max_clusters,
    maxReplicas: config.max_replicas,
    idleTimeoutMs: config.idle_timeout,
    forgetAfterMs: config.forget_after,
    handover: handoverOf(config.handover, config),
  };
}

export function electionOverrides(config: ElectionConfig): readonly ElectionOverride[] {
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
  { failover_timeout_min: leastMs, failover_timeout_max: mostMs }: ElectionConfig,
): Pick<ElectionSettings, 'failoverTimeoutMs' | 'learned'> {
  if (timeout !== 'auto') return { failoverTimeoutMs: timeout, learned: null };
  return { failoverTimeoutMs: DEFAULT_ELECTION_SETTINGS.failoverTimeoutMs, learned: { leastMs, mostMs } };
}

function handoverOf(enabled: boolean, config: ElectionConfig): ElectionSettings['handover'] {
  return {
    enabled,
    margin: config.handover_margin,
    evaluations: Math.ceil(config.handover_after / EVALUATION_INTERVAL_MS),
    coolDownMs: config.handover_cool_down,
  };
}
