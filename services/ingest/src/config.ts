import { duration, filePath, section, size, type ConfigOf } from '@tandem/runtime/config';
import { isTenant, TENANT_RULE } from '@tandem/records';
import { z } from 'zod';

import { type LimitSettings, type TenantLimits } from './limits.ts';

const count = (): z.ZodInt => z.int().min(1);
const rate = (): z.ZodInt => z.int().min(0);

const credential = z
  .strictObject({
    username: z.string().min(1).optional().describe('A user of web.config_file.'),
    bearer_token_file: filePath()
      .optional()
      .describe('File with a bearer token, or several, one a line; read again when it changes.'),
    tenant: z
      .string()
      .refine(isTenant, `expected ${TENANT_RULE}`)
      .optional()
      .describe('The tenant of its requests; where the header names another one, the answer is 403.'),
    any_tenant: z
      .boolean()
      .default(false)
      .describe(
        'In place of tenant: that of the header, whatever it is. For a gateway, or who reads the roll-ups of all.',
      ),
  })
  .refine(({ username, bearer_token_file: file }) => (username === undefined) !== (file === undefined), {
    error: 'expected one of username and bearer_token_file',
  })
  .refine(({ tenant, any_tenant: any }) => (tenant === undefined) === any, {
    error: 'expected one of tenant and any_tenant',
  });

/** Keys of `ingest` in the configuration. */
export const ingestSection = section({
  max_body_size: size({ min: '1KiB', max: '1GiB' })
    .default(32 * 1_048_576)
    .describe('Largest request body as received; a larger one is answered 413.'),
  max_decoded_size: size({ min: '1KiB', max: '1GiB' })
    .default(32 * 1_048_576)
    .describe('Largest request body once inflated; one that declares more is answered 400.'),
  max_inflight_size: size({ min: '1MiB' })
    .default(256 * 1_048_576)
    .describe('Bytes of all requests under way; beyond, requests are answered 503 with Retry-After.'),
  retry_after: z
    .int()
    .min(1)
    .max(3600)
    .default(5)
    .describe('What Retry-After says when the log cannot take a request, in seconds.'),
  max_future: duration({ min: '1s' })
    .prefault('10m')
    .describe('How far ahead of the clock samples may be; later ones are left out and answered 400.'),
  credentials: z
    .array(credential)
    .default([])
    .describe(
      'Who may write samples and read /federate, and for which tenant; others are answered 401. One that is listed several times has all these tenants, the first where the header names none. Without any, tenant_header is trusted, whoever sends it.',
    ),
  tenant_header: z
    .string()
    .regex(/^[A-Za-z0-9-]+$/, 'expected the name of a header')
    .default('X-Scope-OrgID')
    .describe('Header that names the tenant of a request.'),
  default_tenant: z.string().min(1).default('anonymous').describe('Tenant of requests without that header.'),
  first_series_decides: z
    .boolean()
    .default(false)
    .describe(
      'Whether a request is of the cluster and replica that its first series names, as a whole, as the HA tracker has it. Otherwise each series is of those that it names itself.',
    ),
  max_samples: count()
    .default(100_000)
    .describe(
      'Samples of one request, and likewise its series, exemplars and metadata entries; one with more is answered 400.',
    ),
  max_labels: count()
    .default(128)
    .describe('Labels of a series; those with more are left out, and the request is answered 400.'),
  max_label_name_length: size({ min: '1B' })
    .default(1024)
    .describe('Longest name of a label, in UTF-8; series with a longer one are left out.'),
  max_label_value_length: size({ min: '1B' })
    .default(4096)
    .describe('Longest value of a label, in UTF-8; series with a longer one are left out.'),
  max_samples_per_second: rate()
    .default(0)
    .describe(
      'Samples a second that one instance takes of a tenant, after a burst of 20 seconds’ worth; beyond, requests are answered 429 with Retry-After. Prometheus sends those again only with retry_on_http_429. 0: any number.',
    ),
  max_tenants: rate()
    .default(10_000)
    .describe(
      'Tenants that one instance takes, beside those that this section names. One more is answered 429. A tenant counts until it has been silent for an hour. 0: any number.',
    ),
  overrides: z
    .array(
      z.strictObject({
        tenant: z.string().min(1).describe('The tenant this is for.'),
        max_samples: count().optional().describe('In place of ingest.max_samples.'),
        max_labels: count().optional().describe('In place of ingest.max_labels.'),
        max_label_name_length: size({ min: '1B' }).optional().describe('In place of ingest.max_label_name_length.'),
        max_label_value_length: size({ min: '1B' }).optional().describe('In place of ingest.max_label_value_length.'),
        max_samples_per_second: rate().optional().describe('In place of ingest.max_samples_per_second.'),
      }),
    )
    .default([])
    .describe('Limits of some tenants.'),
});

/** The section as it is after parsing. */
export type IngestConfig = ConfigOf<typeof ingestSection>;

/** The limits of a configuration. */
export function limitSettings(config: IngestConfig): LimitSettings {
  return {
    general: limitsOf(config),
    maxTenants: config.max_tenants,
    namedTenants: new Set([
      config.default_tenant,
      ...[...config.overrides, ...config.credentials].flatMap(({ tenant }) => tenant ?? []),
    ]),
    tenants: new Map(config.overrides.map((own) => [own.tenant, limitsOf(config, own)])),
  };
}

function limitsOf(general: IngestConfig, own: Partial<IngestConfig['overrides'][number]> = {}): TenantLimits {
  return {
    maxSamples: own.max_samples ?? general.max_samples,
    maxLabels: own.max_labels ?? general.max_labels,
    maxNameBytes: own.max_label_name_length ?? general.max_label_name_length,
    maxValueBytes: own.max_label_value_length ?? general.max_label_value_length,
    samplesPerSecond: own.max_samples_per_second ?? general.max_samples_per_second,
  };
}
