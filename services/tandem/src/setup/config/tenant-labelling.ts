import { TENANT_LABEL } from '@tandem/alertmanager';
import type { NotifierSettings } from '@tandem/rollup';

import type { TandemConfig } from './schema.ts';

/** Says how the alerts of rules name their tenant. */
export function tenantLabelling({ ingest }: TandemConfig): Pick<NotifierSettings, 'tenantLabel' | 'unlabelledTenant'> {
  // The alerts that a tenant's user posts get the label, even those of the default tenant.
  const hasUser = ingest.credentials.some(
    ({ tenant, username }) => tenant === ingest.default_tenant && username !== undefined,
  );
  return { tenantLabel: TENANT_LABEL, unlabelledTenant: hasUser ? undefined : ingest.default_tenant };
}
