import { dedupSection } from '@tandem/dedup/config';
import { forwardSection } from '@tandem/forward/config';
import { ingestSection } from '@tandem/ingest/config';
import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { rollupSection, UNSUPPORTED_DISCOVERIES } from '@tandem/rollup/config';
import {
  address,
  type ConfigOf,
  duration,
  filePath,
  section,
  size,
  url,
  withForeignKeys,
} from '@tandem/runtime/config';
import { LOG_FORMATS, LOG_LEVELS } from '@tandem/runtime/telemetry';
import { z } from 'zod';

import { consoleSection } from './console-section.ts';
import { leaseSection } from './lease-section.ts';
import { streamSection } from './stream-section.ts';

/** Holds the alerting settings that have no equivalent Alertmanager flag. */
const alertsSection = section({
  config_file: filePath()
    .optional()
    .describe(
      'Path to alertmanager.yml. If set, `tandem up` also receives alerts and sends notifications. `tandem alerts` uses it unless --config.file is given.',
    ),
  cors_origin: z
    .string()
    .optional()
    .describe(
      'Anchored regular expression for the origins whose pages may call the alerts API. An empty value allows none. If unset, web.allowed_origins decides, and without that any origin may read and post. `tandem alerts` uses it unless --web.cors.origin is given.',
    ),
  drop_labels: z
    .array(z.string().min(1))
    .default([])
    .describe(
      'Labels to remove from incoming alerts, so that alerts differing only in them are merged. Use it for a replica label that Prometheus does not drop itself. `tandem up` always removes dedup.replica_label and extra_replica_labels, and removes a tenant’s own in dedup.overrides from alerts that have that tenant’s cluster label.',
    ),
  mode: z
    .enum(['all', 'owners'])
    .default('all')
    .describe(
      'Selects the instances that notify for a group. With `all`, each instance waits its turn and sends unless an earlier one has. With `owners`, only the group’s owner sends, so the instances share the work.',
    ),
});

const hostName = z
  .string()
  .regex(
    /^(?:\*\.)?[\w-]+(?:\.[\w-]+)*\.?$/u,
    'expected a host name without scheme or port, such as tandem.example.org or *.example.org',
  );

const origin = z
  .string()
  .refine(
    (text) => !text.includes('*') && URL.parse(text)?.origin === text,
    'expected an origin as browsers send it, such as https://karma.example.org: lower case, no path, no default port',
  );

const webSection = section({
  listen_address: address()
    .optional()
    .describe(
      'Address to listen on. The default depends on the command: up :9460, ingest :9461, dedup :9462, rollup :9463, forward :9464, console :9465.',
    ),
  senders_listen_address: address()
    .optional()
    .describe(
      'A second address, which serves only remote write, posted alerts and the health checks. The main address then refuses samples and posted alerts. Only processes that run ingest or alerts listen on it.',
    ),
  allowed_hosts: z
    .array(hostName)
    .default([])
    .describe(
      'Host names under which Tandem answers, so that a web page cannot point its own name at it. `*.example.org` stands for all names below. IP addresses, localhost and the host of the external URL always pass, as do the samples and alerts of senders. An empty list allows all names.',
    ),
  allowed_origins: z
    .array(origin)
    .optional()
    .describe(
      'Origins of other web pages that may call the alerts API, such as https://karma.example.org. Pages of any other origin can neither read nor change anything, so [] allows none. If unset, alerts.cors_origin alone decides.',
    ),
  config_file: filePath()
    .optional()
    .describe(
      'File that configures TLS, users and headers, in the Prometheus exporter-toolkit format. It is reloaded when it changes.',
    ),
  steering_users: z
    .array(z.string().min(1))
    .optional()
    .describe(
      'Users of web.config_file who may do everything. If this is set, users who are neither here nor in sending_users may only read. If unset, no user is limited to reading.',
    ),
  sending_users: z
    .array(z.string().min(1))
    .optional()
    .describe(
      'Users of web.config_file who may only write samples, post alerts, and read /federate, /metrics and the health checks. The users of ingest.credentials need not be listed, and those with a tenant cannot read /metrics. Set it together with steering_users.',
    ),
  external_url: url()
    .optional()
    .describe(
      'External URL of `tandem up`, used for links in notifications. A reverse proxy must strip any path in it. Defaults to the hostname and port.',
    ),
  enable_lifecycle: z
    .boolean()
    .default(false)
    .describe('Enables POST /-/reload. SIGHUP always reloads the configuration.'),
});

/** Requiring both lists keeps a forgotten sender from becoming a reader, whose samples would be lost. */
function roleProblems(web: ConfigOf<typeof webSection>): readonly (readonly [key: string, message: string])[] {
  const { steering_users: steering, sending_users: sending } = web;
  if (steering === undefined) {
    return sending === undefined ? [] : [['steering_users', 'required with web.sending_users, and may be []']];
  }
  if (sending === undefined) {
    return [['sending_users', 'required with web.steering_users: list the users of Prometheus, or write []']];
  }
  const both = sending.filter((user) => steering.includes(user));
  return both.map((user) => ['sending_users', `${JSON.stringify(user)} is also in web.steering_users`]);
}

const reloadSection = section({
  poll_interval: duration({ max: '1d' })
    .default(0)
    .describe(
      'How often to look for changes in this file, the rule files, alertmanager.yml and its templates. What has changed is reloaded as by SIGHUP, once two looks agree. 0s turns this off.',
    ),
});

const storageSection = section({
  path: z.string().min(1).default('data').describe('Directory of the embedded log and the embedded leases.'),
  max_size: size({ min: '16MiB' })
    .optional()
    .describe(
      'Largest size of the embedded log. Near it, delivered samples are freed before their retention time, and writes are refused if only undelivered ones are left. By default the free space of the disk is the limit.',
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
  storage: storageSection,
  stream: streamSection,
  lease: leaseSection,
  ingest: ingestSection,
  dedup: dedupSection,
  rollup: rollupSection,
  forward: forwardSection,
  alerts: alertsSection,
  console: consoleSection,
}).superRefine(({ web, dedup, ingest }, context) => {
  for (const [key, message] of roleProblems(web)) context.addIssue({ code: 'custom', path: ['web', key], message });
  for (const [index, { tenant }] of dedup.overrides.entries()) {
    if (isValidTenant(tenant) || tenant === ingest.default_tenant) continue;
    const message = `invalid tenant ${JSON.stringify(tenant)}: expected ${TENANT_RULE}`;
    context.addIssue({ code: 'custom', path: ['dedup', 'overrides', index, 'tenant'], message });
  }
});

const TO_TARGETS = 'put its entries under forward.targets, which takes the keys of remote_write in prometheus.yml';
const TO_PROMETHEUS = 'this belongs in prometheus.yml: Tandem does not scrape, and the senders set the labels';
const TO_ALERTMANAGER = 'keep it in alertmanager.yml, and name that file in alerts.config_file';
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
  distributor: TO_DEDUP,
  ha_tracker: TO_DEDUP,
  basic_auth_users: 'keep it in a file of its own, and name that in web.config_file',
  tls_server_config: 'keep it in a file of its own, and name that in web.config_file',
});

export type TandemConfig = ConfigOf<typeof tandemSchema>;
