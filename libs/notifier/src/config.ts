import { relabelConfigs } from '@tandem/remote-write/relabel-config';
import { type ConfigOf, duration, ignored, quotesOptional, section, url, verbatim } from '@tandem/runtime/config';
import { httpKeys, httpRules } from '@tandem/runtime/http-config';
import { z } from 'zod';

const { remote_timeout: _, timeout: __, ...clientKeys } = httpKeys;

/** Whether a target is a host with an optional port, and nothing else. */
export function isAddress(text: string): boolean {
  return !/[/?#@\\\s]/u.test(text) && URL.canParse(`http://${text}`);
}

const staticConfig = z.strictObject({
  targets: z.array(z.string().min(1)).default([]).describe('Addresses, as host:port.'),
  labels: z.record(z.string().min(1), verbatim()).default({}).describe('Labels that relabel_configs can read.'),
});

const dnsConfig = z
  .strictObject({
    names: z.array(z.string().min(1)).min(1).describe('DNS names, such as that of a headless service.'),
    type: z.enum(['SRV', 'A', 'AAAA']).default('SRV').describe('Type of the records.'),
    port: z.int().min(1).max(65_535).optional().describe('Port, for the types A and AAAA.'),
    refresh_interval: ignored('names are looked up every 30 seconds'),
  })
  .refine(({ type, port }) => type === 'SRV' || port !== undefined, {
    path: ['port'],
    error: 'expected a port, which only SRV records contain',
  });

const alertmanager = z
  .strictObject({
    static_configs: z.array(staticConfig).default([]).describe('Alertmanagers at fixed addresses.'),
    dns_sd_configs: z.array(dnsConfig).default([]).describe('Alertmanagers that are found through DNS.'),
    relabel_configs: relabelConfigs.describe('Relabeling rules for the Alertmanagers that are found.'),
    alert_relabel_configs: relabelConfigs.describe('Relabeling rules for their alerts, after the common ones.'),
    scheme: z.enum(['http', 'https']).default('http').describe('Scheme of the requests.'),
    path_prefix: z.string().default('').describe('Path before /api/v2/alerts.'),
    api_version: z.enum(['v2']).default('v2').describe('Version of Alertmanager’s API.'),
    timeout: duration({ min: '100ms', max: '1h' }).default(10_000).describe('Timeout for each request.'),
    tenant_header: z
      .string()
      .regex(/^[A-Za-z0-9-]+$/u, 'expected the name of a header')
      .optional()
      .describe('Header that names the tenant of each request, such as X-Scope-OrgID.'),
    survive_outages: z
      .boolean()
      .default(false)
      .describe(
        'Makes firing alerts valid for outage_tolerance, so that they do not resolve while Tandem is down. Otherwise they are valid for four resend delays or intervals, as in Prometheus.',
      ),
    ...clientKeys,
  })
  .check(...httpRules)
  .superRefine(({ static_configs: statics, dns_sd_configs: names, relabel_configs: rules }, context) => {
    if (statics.length + names.length === 0) context.addIssue('expected static_configs or dns_sd_configs');
    // Relabeling may turn any text into an address.
    if (rules.length > 0) return;
    for (const [index, { targets }] of statics.entries()) {
      const path = ['static_configs', index, 'targets', targets.findIndex((target) => !isAddress(target))];
      const message = 'expected host:port; scheme, path_prefix and basic_auth have the other parts of a URL';
      if (!targets.every(isAddress)) context.addIssue({ code: 'custom', path, message });
    }
  });

/** The keys of `rollup.alerting` that say where and how alerts are sent. */
export const notifierKeys = {
  external_labels: z
    .record(z.string().min(1), quotesOptional(z.string()))
    .default({})
    .describe(
      'Labels added to every alert that lacks them when it is sent, and $externalLabels in templates, like Prometheus’ global.external_labels.',
    ),
  external_url: url()
    .optional()
    .describe('$externalURL in templates and the base of each alert’s link. Defaults to web.external_url.'),
  own_service: z
    .boolean()
    .optional()
    .describe(
      'Whether alerts go to Tandem’s own alerts service. By default they do if one runs. Set true if it runs separately, and this file has no alerts.config_file.',
    ),
  alertmanagers: z.array(alertmanager).default([]).describe('Alertmanagers that get the alerts, as in Prometheus.'),
  alert_relabel_configs: relabelConfigs.describe('Relabeling rules for all alerts, after the external labels.'),
  resend_delay: duration({ min: '1s', max: '1h' })
    .default(60_000)
    .describe('Time after which an alert is sent again, like Prometheus’ --rules.alert.resend-delay.'),
  outage_tolerance: duration({ max: '6h' })
    .default(3_600_000)
    .describe('How long firing alerts stay firing while their rules are not evaluated in time.'),
  silent_cluster: section({
    after: duration({ max: '1d' })
      .default(120_000)
      .describe(
        'Time without samples from any replica after which TandemClusterSilent fires. 0s turns it off, and rules then go on without a silent cluster, so that absent fires.',
      ),
    hold: duration({ max: '6h' })
      .default(3_600_000)
      .describe(
        'How long the alerts of a silent cluster stay as they were, beyond the five minutes for which its series last.',
      ),
    labels: z
      .record(z.string().min(1), quotesOptional(z.string()))
      .default({ severity: 'critical' })
      .describe('Labels of TandemClusterSilent, besides the cluster label.'),
  }),
};

export type NotifierConfig = ConfigOf<z.ZodObject<typeof notifierKeys>>;
export type AlertmanagerConfig = NotifierConfig['alertmanagers'][number];

const OTHER_DISCOVERIES =
  'aws azure consul digitalocean docker dockerswarm ec2 ecs eureka file gce hetzner http ionos kubernetes kuma lightsail linode marathon nerve nomad openstack outscale ovhcloud puppetdb scaleway serverset stackit triton uyuni vultr';

/** What to tell a user who pastes one of Prometheus' other kinds of service discovery, by its key. */
export const UNSUPPORTED_DISCOVERIES: Readonly<Record<string, string>> = Object.fromEntries(
  OTHER_DISCOVERIES.split(' ').map((kind) => [
    `${kind}_sd_configs`,
    'this kind of discovery is not supported: use static_configs, or dns_sd_configs with a name such as that of a headless service',
  ]),
);
