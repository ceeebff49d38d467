import { address, filePath, section, url, type ConfigOf } from '@tandem/runtime/config';
import { dedupSection } from '@tandem/dedup/config';
import { forwardSection } from '@tandem/forward/config';
import { ingestSection } from '@tandem/ingest/config';
import { rollupSection } from '@tandem/rollup/config';
import { isTenant, TENANT_RULE } from '@tandem/records';
import { LOG_FORMATS, LOG_LEVELS } from '@tandem/runtime/telemetry';
import { z } from 'zod';

import { alertsSection } from './alerts-section.ts';
import { leaseSection } from './lease-section.ts';
import { streamSection } from './stream-section.ts';

const webSection = section({
  listen_address: address()
    .optional()
    .describe('Where to listen. Default: up :9460, ingest :9461, dedup :9462, rollup :9463, forward :9464.'),
  config_file: filePath()
    .optional()
    .describe(
      'File with TLS, users and headers, as Prometheus’ exporter-toolkit reads it; read again when it changes.',
    ),
  external_url: url()
    .optional()
    .describe(
      'What people reach up by; links in notifications begin with it. A path in it is for the proxy in front to take off. Default: name of the machine, and port.',
    ),
  enable_lifecycle: z
    .boolean()
    .default(false)
    .describe('Whether POST /-/reload reads the configuration again. SIGHUP always does.'),
});

const storageSection = section({
  path: z.string().min(1).default('data').describe('Directory of the embedded log and the embedded leases.'),
});

const logSection = section({
  level: z.enum(LOG_LEVELS).default('info').describe('Least level of the lines that are logged.'),
  format: z.enum(LOG_FORMATS).default('logfmt').describe('How log lines are written.'),
});

/** The whole configuration, without the services it is for: each command reads it, and few run them all; `tandem.yaml`, flags and environment all read this. */
export const tandemSchema = section({
  web: webSection,
  log: logSection,
  storage: storageSection,
  stream: streamSection,
  lease: leaseSection,
  ingest: ingestSection,
  dedup: dedupSection,
  rollup: rollupSection,
  forward: forwardSection,
  alerts: alertsSection,
}).superRefine(({ dedup, ingest }, context) => {
  for (const [index, { tenant }] of dedup.overrides.entries()) {
    if (isTenant(tenant) || tenant === ingest.default_tenant) continue;
    const message = `no request is of the tenant ${JSON.stringify(tenant)}: expected ${TENANT_RULE}`;
    context.addIssue({ code: 'custom', path: ['dedup', 'overrides', index, 'tenant'], message });
  }
});

/** The configuration as it is after parsing. */
export type TandemConfig = ConfigOf<typeof tandemSchema>;
