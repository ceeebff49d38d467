import { DEFAULT_FILL_SETTINGS, type FillSettings } from '../election/fill/fill-settings.ts';

export interface FillOverride {
  readonly tenant: string;
  /** The cluster id, which includes the tenant. Without it the override applies to the whole tenant. */
  readonly cluster?: string;
  readonly settings: Partial<FillSettings>;
}

/** The general fill settings and their overrides. */
export interface FillChoices {
  /** Fills are enabled by default. */
  readonly fill?: FillSettings;
  readonly fillOverrides?: readonly FillOverride[];
}

/** Looks settings up by tenant and cluster id. */
export type FillSettingsOf = (tenant: string, cluster: string) => FillSettings;

/** Resolves fill settings. Cluster overrides win over tenant overrides and general settings. */
export function fillSettingsResolver({
  fill = DEFAULT_FILL_SETTINGS,
  fillOverrides = [],
}: FillChoices): FillSettingsOf {
  const tenants = new Map<string, FillSettings>();
  const clusters = new Map<string, FillSettings>();
  for (const { tenant, cluster, settings } of fillOverrides) {
    if (cluster === undefined) tenants.set(tenant, { ...fill, ...settings });
  }
  for (const { tenant, cluster, settings } of fillOverrides) {
    if (cluster !== undefined) clusters.set(cluster, { ...(tenants.get(tenant) ?? fill), ...settings });
  }
  return (tenant, cluster) => clusters.get(cluster) ?? tenants.get(tenant) ?? fill;
}
