import { type Override, type OverrideScope, type SettingsOf, settingsResolver } from '../election/overrides.ts';

/** Selects which `up` series is emitted for a filled target. */
export type FillUp =
  /** The elected replica's `up` is emitted, which is 0. */
  | 'leader'
  /** The standby's `up` replaces a 0, so it is 1 while either replica reaches the target. */
  | 'any';

export interface FillSettings {
  /** Whether scrapes that the elected replica misses are filled from a standby. */
  readonly enabled: boolean;
  readonly up: FillUp;
  /**
   * Whether a standby may add a target that the elected replica does not have. It is absent unless the operator has set
   * it, so older releases can read the rest.
   */
  readonly newTargets?: boolean;
}

export const DEFAULT_FILL_SETTINGS: FillSettings = { enabled: true, up: 'leader' };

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
