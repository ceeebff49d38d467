import type { Relabeling } from '@tandem/prometheus/relabel';
import { TENANT_PLACEHOLDER } from '@tandem/remote-write/client';
import { type ConfigOf, quotesOptional } from '@tandem/runtime/config';
import { z } from 'zod';

import { relabelConfigs, relabelingOf } from '@tandem/remote-write/relabel-config';
import { type Routing, routingOf, tenantFrom, tenantName } from './tenant-from.ts';

/** The keys of a target that say what becomes of tenants. */
export const tenantKeys = {
  tenant_header: z
    .string()
    .regex(/^[A-Za-z0-9-]+$/u, 'expected the name of a header')
    .optional()
    .describe(
      'Header that names the tenant of each request, such as X-Scope-OrgID or THANOS-TENANT. For a Kafka topic it defaults to tenant.',
    ),
  tenant_from: tenantFrom
    .optional()
    .describe('Sends each series to the tenant that one of its labels names, in tenant_header or the URL.'),
  tenant_label: z
    .string()
    .regex(/^(?!__)[A-Za-z_]\w*$/u, 'expected a label name that does not begin with __')
    .optional()
    .describe('Label that gets the tenant, before write_relabel_configs. A value that it had moves to exported_NAME.'),
  tenant_ids: z
    .record(tenantName, quotesOptional(z.string().regex(/^[!-~]{1,150}$/u, 'expected ASCII text without spaces')))
    .optional()
    .describe('The ID that the store knows a tenant by. Other tenants keep their names.'),
  tenants: z.array(quotesOptional(tenantName)).min(1).optional().describe('The only tenants to send. By default, all.'),
};

type TenantConfig = ConfigOf<z.ZodObject<typeof tenantKeys>> & {
  readonly url?: { reveal(): string } | undefined;
  readonly kafka?: object | undefined;
  readonly headers: object;
  readonly http_headers?: object | undefined;
};

export function checkTenantKeys(
  config: TenantConfig & { readonly aggregate: readonly { readonly without: readonly string[] }[] },
  context: z.RefinementCtx,
): void {
  const refuse = (key: string, message: string): void => context.addIssue({ code: 'custom', path: [key], message });
  const fixed = Object.keys({ ...config.headers, ...config.http_headers }).map((name) => name.toLowerCase());
  if (fixed.includes(config.tenant_header?.toLowerCase() ?? ''))
    refuse('tenant_header', 'expected a header that headers and http_headers do not set');
  if (config.url?.reveal().split('/')[2]?.includes(TENANT_PLACEHOLDER) === true)
    refuse('url', `expected ${TENANT_PLACEHOLDER} in the path or the query, not in the host`);
  if (config.tenant_ids !== undefined && !isInRequest(config) && config.tenant_label === undefined)
    refuse('tenant_ids', `expected tenant_header, tenant_label or ${TENANT_PLACEHOLDER} in the url together with it`);
  if (config.tenant_from === undefined) return;
  if (!isInRequest(config))
    refuse('tenant_from', `expected tenant_header or ${TENANT_PLACEHOLDER} in the url together with it`);
  const { label } = config.tenant_from;
  const message = `expected labels other than "${label}", from which tenant_from takes the tenant`;
  for (const [index, { without }] of config.aggregate.entries())
    if (without.includes(label)) context.addIssue({ code: 'custom', path: ['aggregate', index, 'without'], message });
}

/** What becomes of tenants at one target. */
export interface Tenancy {
  /** Whether the tenant is in a header or the URL, so that a request can hold only one. */
  readonly isInRequest: boolean;
  readonly label: string | undefined;
  readonly ids: ReadonlyMap<string, string>;
  /** This is absent if all tenants are sent. */
  readonly only: ReadonlySet<string> | undefined;
  readonly routing?: Routing | undefined;
}

export function tenancyOf(config: TenantConfig): Tenancy {
  return {
    isInRequest: isInRequest(config),
    label: config.tenant_label,
    ids: new Map(Object.entries(config.tenant_ids ?? {})),
    only: config.tenants && new Set(config.tenants),
    routing: config.tenant_from && routingOf(config.tenant_from),
  };
}

function isInRequest({ tenant_header: header, url, kafka }: TenantConfig): boolean {
  return header !== undefined || kafka !== undefined || url?.reveal().includes(TENANT_PLACEHOLDER) === true;
}

export function isSent({ only }: Tenancy, tenant: string): boolean {
  return only?.has(tenant) ?? true;
}

/**
 * Returns whether a tenant's results need a label, because they could meet those of another tenant at a target. The
 * default tenant gets none, nor does a tenant whose ID is only the name of another. That other one gets it.
 */
export function needsLabel(tenancy: Tenancy, tenant: string, defaultTenant: string): boolean {
  const { isInRequest, routing, label, ids, only } = tenancy;
  if (tenant === defaultTenant || only?.size === 1) return false;
  const isPassedOn = (isInRequest && routing === undefined) || label !== undefined;
  const idOf = (name: string): string => ids.get(name) ?? name;
  const meets = (other: string): boolean => other !== tenant && isSent(tenancy, other) && idOf(other) === idOf(tenant);
  return !isPassedOn || [defaultTenant, ...ids.keys()].some(meets);
}

/** Tandem's alerts carry their tenant in the same label. */
const RESULT_LABEL = 'tandem_tenant';

type Rules = ConfigOf<typeof relabelConfigs>;

/** Beyond this many tenants, their rules are compiled again. */
const MAX_RELABELINGS = 1000;

/** Returns a function that gives a tenant's relabeling: the rules that set `tenant_label`, and then the target's own. */
export function tenantRelabelings(config: TenantConfig, own: Rules): (tenant: string) => Relabeling | undefined {
  const tenancy = tenancyOf(config);
  if (tenancy.label !== undefined) return compiled((tenant) => [...tenantLabelRules(tenancy, tenant), ...own]);
  const shared = relabelingOf(own);
  return () => shared;
}

/** Returns the same for the results of a tenant that {@link needsLabel}. */
export function resultRelabelings(config: TenantConfig, own: Rules): (tenant: string) => Relabeling | undefined {
  const tenancy = tenancyOf(config);
  return compiled((tenant) => [...labelRules(RESULT_LABEL, tenant), ...tenantLabelRules(tenancy, tenant), ...own]);
}

function tenantLabelRules({ label, ids }: Tenancy, tenant: string): Rules {
  return label === undefined ? [] : labelRules(label, ids.get(tenant) ?? tenant);
}

function labelRules(label: string, value: string): Rules {
  return relabelConfigs.parse([
    { source_labels: [label], regex: '(.+)', target_label: `exported_${label}` },
    { target_label: label, replacement: value.split('$').join('$$') },
  ]);
}

function compiled(rulesOf: (tenant: string) => Rules): (tenant: string) => Relabeling | undefined {
  const relabelings = new Map<string, Relabeling | undefined>();
  return (tenant) => {
    if (relabelings.has(tenant)) return relabelings.get(tenant);
    if (relabelings.size >= MAX_RELABELINGS) relabelings.clear();
    relabelings.set(tenant, relabelingOf(rulesOf(tenant)));
    return relabelings.get(tenant);
  };
}
