import { TENANT_LABEL } from '@tandem/alertmanager';
import type { NotifierSettings } from '@tandem/notifier';

interface TenantKeys {
  readonly default_tenant: string;
  readonly credentials: readonly { readonly tenant?: string | undefined; readonly username?: string | undefined }[];
}

/** Says how the alerts of rules name their tenant. */
export function tenantLabelling({
  ingest,
}: {
  readonly ingest: TenantKeys;
}): Pick<NotifierSettings, 'tenantLabel' | 'unlabelledTenant'> {
  // The alerts that a tenant's user posts get the label, even those of the default tenant.
  const hasUser = ingest.credentials.some(
    ({ tenant, username }) => tenant === ingest.default_tenant && username !== undefined,
  );
  return { tenantLabel: TENANT_LABEL, unlabelledTenant: hasUser ? undefined : ingest.default_tenant };
}
