import { type Override, type OverrideScope, type SettingsOf, settingsResolver } from '../election/overrides.ts';

export interface FillSettings {
  /** Whether scrapes that the elected replica misses are filled from a standby. */
  readonly enabled: boolean;
}

export const DEFAULT_FILL_SETTINGS: FillSettings = { enabled: true };

/** The general fill settings and their overrides. */
export interface FillChoices {
  /** Fills are enabled by default. */
  readonly fill?: FillSettings;
  readonly fillOverrides?: readonly Override<FillSettings>[];
}

export function fillSettingsResolver({
  fill = DEFAULT_FILL_SETTINGS,
  fillOverrides = [],
}: FillChoices): SettingsOf<FillSettings> {
  return settingsResolver(fill, fillOverrides);
}

/** The treatment of a sample that is older than the last one in its series but is not a repeat. */
export type OutOfOrderRule = 'drop' | 'pass';

export interface OutOfOrderSettings {
  readonly rule: OutOfOrderRule;
  readonly overrides: readonly (OverrideScope & { readonly rule: OutOfOrderRule })[];
}

export function outOfOrderResolver({ rule, overrides }: OutOfOrderSettings): SettingsOf<OutOfOrderRule> {
  const settingsOf = settingsResolver(
    { rule },
    overrides.map((own) => ({ ...own, settings: { rule: own.rule } })),
  );
  return (tenant, clusterId) => settingsOf(tenant, clusterId).rule;
}

export interface WatermarkSettings {
  /** The distance behind a key's newest sample. It covers late requests and one scrape interval at a seam. */
  readonly delayMs: number;
  /** The time to wait for a silent key, counted only while the partition receives records. */
  readonly timeoutMs: number;
}
