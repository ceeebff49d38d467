import { createHash } from 'node:crypto';

import { isValidTenant, TENANT_RULE } from '@tandem/records';
import { type ConfigOf, quotesOptional } from '@tandem/runtime/config';
import { z } from 'zod';

export const tenantName = z.string().refine(isValidTenant, `expected ${TENANT_RULE}`);

export const tenantFrom = z.strictObject({
  label: z
    .string()
    .regex(/^[^\0]{1,1024}$/u, 'expected the name of a label')
    .describe('Label whose value is the tenant, such as namespace. It is read before write_relabel_configs.'),
  map: z
    .record(z.string().min(1), quotesOptional(tenantName))
    .default({})
    .describe('The tenants of some values. Several values can share one.'),
  default: quotesOptional(tenantName)
    .optional()
    .describe('Tenant of the series without the label. By default, the tenant that wrote them to Tandem.'),
  only_mapped: z
    .boolean()
    .default(false)
    .describe('Sends the values that map lacks to the default tenant, instead of tenants of their own.'),
  max_tenants: z
    .int()
    .min(1)
    .max(10_000)
    .default(10_000)
    .describe('Most tenants that a thread sends to, besides those in map and default. Further ones go to rejects.'),
});

/** How a target takes the tenant of each series from a label. */
export interface Routing {
  readonly label: string;
  readonly map: ReadonlyMap<string, string>;
  readonly defaultTenant: string | undefined;
  readonly isOnlyMapped: boolean;
  readonly maxTenants: number;
  /** Changes with whatever can give a series another tenant. */
  readonly digest: string;
}

export function routingOf(config: ConfigOf<typeof tenantFrom>): Routing {
  const { label, default: defaultTenant, only_mapped: isOnlyMapped, max_tenants: maxTenants } = config;
  const entries = Object.entries(config.map).sort(([a], [b]) => (a < b ? -1 : 1));
  const hash = createHash('sha256').update(JSON.stringify([label, entries, defaultTenant, isOnlyMapped]));
  const digest = hash.digest('hex').slice(0, 16);
  return { label, map: new Map(entries), defaultTenant, isOnlyMapped, maxTenants, digest };
}
