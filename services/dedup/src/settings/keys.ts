import { compileAnchored } from '@tandem/prometheus/series';
import { derived, duration, durationOr, section, size } from '@tandem/runtime/config';
import { z } from 'zod';

import { DEFAULT_LABELS, presetOf, refuseConflicts } from './labels.ts';

const label = (): z.ZodString => z.string().min(1);

const pattern = (): z.ZodString =>
  z.string().superRefine((text, context) => {
    const compiled = compileAnchored(text);
    if (!compiled.ok) context.addIssue({ code: 'custom', message: compiled.error });
  });

/** Without these, different series of one sender would become one. */
const SERIES_LABELS: readonly string[] = ['__name__', 'job', 'instance', 'le', 'quantile'];

const extraLabels = (): z.ZodArray<z.ZodString> =>
  z.array(label()).superRefine((names, context) => {
    for (const [index, name] of names.entries()) {
      const refuse = (message: string): void => context.addIssue({ code: 'custom', path: [index], message });
      if (names.indexOf(name) < index) refuse(`${name} is listed twice`);
      else if (SERIES_LABELS.includes(name)) refuse(`${name} tells series apart, so it cannot be removed from them`);
      else if (/[,=]/u.test(name)) refuse('must be the name of one label, without "," or "="');
    }
  });

const preset = z.enum(['prometheus-operator']).optional();
const outOfOrderRule = z.enum(['drop', 'pass']);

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
    labels: preset.describe('Overrides dedup.labels, for a whole tenant only.'),
    cluster_label: label().optional().describe('Overrides dedup.cluster_label, for a whole tenant only.'),
    replica_label: label()
      .optional()
      .describe(
        "Overrides dedup.replica_label, for a whole tenant only. Alerts have no tenant, so tandem up also removes this label from any alert that has this tenant's cluster label.",
      ),
    extra_replica_labels: extraLabels()
      .optional()
      .describe('Replaces dedup.extra_replica_labels, for a whole tenant only.'),
    max_clusters: z.int().min(0).optional().describe('Overrides dedup.max_clusters, for a whole tenant only.'),
    handover: z.boolean().optional().describe('Overrides dedup.handover.'),
    fill: z.boolean().optional().describe('Overrides dedup.fill.'),
    out_of_order: outOfOrderRule.optional().describe('Overrides dedup.out_of_order.'),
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

/** The keys of the `dedup` section, before the defaults that depend on other keys are filled in. */
export const writtenSection = section({
  labels: preset.describe(
    'prometheus-operator stands for cluster_label: prometheus and replica_label: prometheus_replica. Pairs with those labels are recognised without it, but with it, rules for each cluster run for each Prometheus resource and shard.',
  ),
  cluster_label: derived(label(), DEFAULT_LABELS.cluster_label).describe('Label that names the cluster of a series.'),
  replica_label: derived(label(), DEFAULT_LABELS.replica_label).describe(
    'Label that names the replica of a series. It is removed from the output.',
  ),
  extra_replica_labels: extraLabels()
    .default([])
    .describe(
      'Further labels that name a replica. A sender may have any of them, with or without replica_label. Ingest folds them into replica_label, so they are removed too.',
    ),
  update_timeout: derived(duration({ min: '1s' }), '15s').describe(
    "The interval at which a cluster's last-seen time is announced. It does not affect elections. The default shrinks to fit a failover_timeout below 21s.",
  ),
  update_timeout_jitter: derived(duration(), '5s').describe(
    'The maximum jitter on update_timeout in either direction, which spreads out announcements. The default shrinks as that of update_timeout does.',
  ),
  failover_timeout: durationOr('auto')
    .prefault('30s')
    .describe(
      'The log time for which the elected replica may be silent before another is elected. auto uses twice its usual pause between requests, and 30s until that is known.',
    ),
  failover_timeout_min: duration({ min: '1s' }).prefault('10s').describe('The lower bound for failover_timeout: auto.'),
  failover_timeout_max: duration({ min: '1s' }).prefault('5m').describe('The upper bound for failover_timeout: auto.'),
  failover_sample_timeout: duration()
    .prefault('0s')
    .describe(
      "The distance that a standby's samples must lie past the elected replica's last record for a failover. 0s disables the check.",
    ),
  max_clusters: z
    .int()
    .default(0)
    .describe(
      'The maximum number of clusters per tenant. The samples of further ones are dropped, and Tandem pages. 0 means unlimited.',
    ),
  max_replicas: z
    .int()
    .max(256)
    .default(16)
    .describe(
      'The number of replicas per cluster that an election chooses from. A further one is a standby until one of those is silent.',
    ),
  idle_timeout: duration()
    .prefault('30m')
    .describe(
      'The log time after which a silent cluster has no elected replica, and no longer counts towards max_clusters.',
    ),
  forget_after: duration()
    .optional()
    .describe(
      'The log time after which a silent cluster is forgotten, which ends its page. Without it, and with 0s, a silent cluster stays until it is retired.',
    ),
  names: section({
    clusters: z
      .array(pattern())
      .default([])
      .describe(
        'Regular expressions for the whole values of the cluster label that are clusters. If set, all others are only labels. Otherwise a value is a cluster if a URL names it or an up bears it.',
      ),
    labels: z
      .array(pattern())
      .default([])
      .describe(
        'The same for values that are only labels, also if names.clusters has them. They are deduplicated, but never silent, and rules for each cluster miss nothing in them.',
      ),
  }),
  ephemeral_clusters: z
    .array(pattern())
    .default([])
    .describe(
      'Regular expressions for the whole names of clusters that come and go, such as ci-.*. When one falls silent, nobody is paged and no alert is held.',
    ),
  handover: z
    .boolean()
    .default(true)
    .describe(
      'Whether a live elected replica is replaced by a standby that has fresher samples, more samples or more targets up.',
    ),
  handover_margin: z.number().default(0.25).describe('The lead in score (0 to 1) that a standby needs for a handover.'),
  handover_after: duration({ min: '15s', max: '1h' })
    .prefault('1m')
    .describe('The time for which the standby must keep that lead, in steps of 15s.'),
  handover_cool_down: duration()
    .prefault('10m')
    .describe('The minimum time from an automatic or manual handover to the next automatic one.'),
  overrides: overrideList
    .default([])
    .describe("Settings for individual tenants and clusters. A cluster's override wins over its tenant's."),
  fill: z
    .boolean()
    .default(true)
    .describe(
      'Whether a standby fills in while the elected replica is silent or cannot reach a target, and at an election. Without it, only the samples of the elected replica are used.',
    ),
  replay_window: duration({ min: '1s' })
    .prefault('2m')
    .describe(
      'The least span of the deduped topic that is read when a partition is taken over. Older samples are looked up on demand.',
    ),
  out_of_order: outOfOrderRule
    .default('pass')
    .describe(
      'The treatment of samples that come too late to be put in order, but are not repeats. pass forwards them, so that each store decides. drop puts them in rejects.',
    ),
  watermark_delay: duration({ min: '10s', max: '1h' })
    .prefault('70s')
    .describe(
      "The distance by which watermarks in the deduped topic trail the newest samples. Allow 10s for the senders' shards plus the slowest scrape interval, so that watermarks wait for a failover.",
    ),
  watermark_patience: duration({ min: '10s', max: '1d' })
    .prefault('2m')
    .describe(
      "The time for which a silent cluster holds back its partition's watermark. It should be longer than a failover takes.",
    ),
  commit_interval: duration({ min: '1ms', max: '10s' })
    .prefault('100ms')
    .describe(
      'The time for which input is collected into one transaction. Any but the default makes commit_spacing default to 0s.',
    ),
  commit_spacing: duration({ max: '5s' })
    .optional()
    .describe(
      'Under a steady load, partitions rest between transactions and commit together, at most this far apart. That saves CPU and delays samples by up to this time. The default is 500ms, and 0s means no rest.',
    ),
  commit_bytes: size({ min: '64KiB', max: '64MiB' })
    .prefault('4MiB')
    .describe('The maximum input size of one transaction.'),
  // The audit runs beside dedup, and takes no part in its decisions.
  audit: z
    .boolean()
    .default(true)
    .describe(
      'Whether the output is compared with the input all the time: all of it up to 5,000 series, and beyond that a sample and the time around every election.',
    ),
  audit_budget: z
    .number()
    .min(0)
    .max(10)
    .default(0.03)
    .describe(
      'The CPU time that the audit may use, as a share of what the rest of the process uses. Up to 5,000 series are audited whole with any share above 0. With 0, only elections are audited.',
    ),
});
