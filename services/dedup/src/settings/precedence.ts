import { isFarAhead } from '@tandem/prometheus/series';

/** The fields that decide which of two sets of settings wins. */
export interface SettingsVersion {
  /** The time the configuration was read, Unix ms. For settings in the log it is capped at the append time. */
  readonly readAtMs: number;
  /** Equal settings have equal hashes. */
  readonly hash: string;
}

/** The `commands` topic stores these outcomes verbatim. */
export type SettingsOutcome =
  | 'applied'
  /** The settings are already active but were read again, so they now outrank anything read in between. */
  | 'renewed'
  /** The settings are already active. */
  | 'unchanged'
  /** The active settings were read later. They stay, however often an outdated instance comes back. */
  | 'older';

/**
 * Decides whether offered settings replace the active ones (README.md). The hash breaks ties.
 *
 * @param nowMs the time of the offer, Unix ms
 */
export function settingsOutcome(
  activeSettings: SettingsVersion,
  offered: SettingsVersion,
  nowMs: number,
): SettingsOutcome {
  if (isFarAhead(activeSettings.readAtMs, nowMs)) return offered.hash === activeSettings.hash ? 'renewed' : 'applied';
  if (offered.hash === activeSettings.hash) return offered.readAtMs > activeSettings.readAtMs ? 'renewed' : 'unchanged';
  const later =
    offered.readAtMs === activeSettings.readAtMs
      ? offered.hash > activeSettings.hash
      : offered.readAtMs > activeSettings.readAtMs;
  return later ? 'applied' : 'older';
}
