import { webSection } from '@tandem/access/config';
import { alertsSection } from '@tandem/alerts/config';
import { dedupSection } from '@tandem/dedup/config';
import { forwardSection } from '@tandem/forward/config';
import { ingestSection } from '@tandem/ingest/config';
import { UNSUPPORTED_DISCOVERIES } from '@tandem/notifier/config';
import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { rollupSection } from '@tandem/rollup/config';
import { type ConfigOf, derived, duration, section, size, withForeignKeys } from '@tandem/runtime/config';
import { LOG_FORMATS, LOG_LEVELS } from '@tandem/runtime/telemetry';
import { z } from 'zod';

import { consoleSection } from './console-section.ts';
import { leaseSection } from './lease-section.ts';
import { streamSection } from './stream-section.ts';

const reloadSection = section({
  poll_interval: duration({ max: '1d' })
    .default(0)
    .describe(
      'How often to look for changes in this file, the rule files, alertmanager.yml and its templates. What has changed is reloaded as by SIGHUP, once two looks agree. 0s turns this off.',
    ),
});

const processSection = section({
  threads: z
    .int()
    .min(1)
    .max(64)
    .optional()
    .describe(
      "Threads that handle samples. The first one receives them, and the others share the partitions of dedup and forward. By default their number follows the load, up to the cores or the container's CPU limit.",
    ),
});

export const DEFAULT_STORAGE_PATH = 'data';

const storageSection = section({
  path: z
    .string()
    .min(1)
    .default(DEFAULT_STORAGE_PATH)
    .describe('Directory of the embedded log and the embedded leases. The default lies beside the configuration file.'),
  max_size: size({ min: '16MiB' })
    .optional()
    .describe(
      'Largest size of the embedded log. Near it, delivered samples are freed before their retention time, and writes are refused if only undelivered ones are left. By default the free space of the disk is the limit.',
    ),
  when_full: derived(z.enum(['refuse', 'drop-oldest']), 'drop-oldest').describe(
    'What happens when a store’s backlog fills the embedded log. With `drop-oldest` that store loses its oldest samples. With `refuse` senders get 503, which is the default if there are no rules and no other store.',
  ),
});

const logSection = section({
  level: z.enum(LOG_LEVELS).default('info').describe('Minimum severity of log messages.'),
  format: z.enum(LOG_FORMATS).default('logfmt').describe('Format of log messages.'),
});

const sections = section({
  web: webSection,
  log: logSection,
  reload: reloadSection,
  process: processSection,
  storage: storageSection,
  stream: streamSection,
  lease: leaseSection,
  ingest: ingestSection,
  dedup: dedupSection,
  rollup: rollupSection,
  forward: forwardSection,
  alerts: alertsSection,
  console: consoleSection,
}).superRefine(({ dedup, ingest }, context) => {
  for (const [index, { tenant }] of dedup.overrides.entries()) {
    if (isValidTenant(tenant) || tenant === ingest.default_tenant) continue;
    const message = `invalid tenant ${JSON.stringify(tenant)}: expected ${TENANT_RULE}`;
    context.addIssue({ code: 'custom', path: ['dedup', 'overrides', index, 'tenant'], message });
  }
});

const TO_TARGETS = 'put its entries under forward.targets, which takes the keys of remote_write in prometheus.yml';
const TO_PROMETHEUS = 'this belongs in prometheus.yml: Tandem does not scrape, and the senders set the labels';
const TO_ALERTMANAGER = 'keep it in alertmanager.yml, and name that file in alerts.config_file';
const REMOVED = 'it has been removed; delete it, and see CHANGELOG.md';
const TO_DEDUP = 'the settings of the HA tracker are in the section dedup, such as cluster_label and failover_timeout';

/**
 * The schema for `tandem.yaml`, flags and environment variables. Most commands load it, so it imports only the
 * services' configuration modules.
 */
export const tandemSchema = withForeignKeys(sections, {
  remote_write: TO_TARGETS,
  remoteWrite: TO_TARGETS,
  global: `${TO_PROMETHEUS}. If it is Alertmanager's, ${TO_ALERTMANAGER}`,
  external_labels: `${TO_PROMETHEUS}. Those of alerts from rules go into rollup.alerting.external_labels`,
  scrape_configs: TO_PROMETHEUS,
  route: TO_ALERTMANAGER,
  receivers: TO_ALERTMANAGER,
  inhibit_rules: TO_ALERTMANAGER,
  groups: 'keep rules in a file of their own, and name it in rollup.rule_files',
  ...UNSUPPORTED_DISCOVERIES,
  seam_window: REMOVED,
  fill_up: REMOVED,
  fill_new_targets: REMOVED,
  watermark_early: REMOVED,
  merge_tenants: REMOVED,
  retry_after: REMOVED,
  distributor: TO_DEDUP,
  ha_tracker: TO_DEDUP,
  basic_auth_users: 'keep it in a file of its own, and name that in web.config_file',
  tls_server_config: 'keep it in a file of its own, and name that in web.config_file',
});

export type TandemConfig = ConfigOf<typeof tandemSchema>;
