import { formatDuration } from '@tandem/runtime/config/duration';

import type { Override } from './overrides.ts';

/** The bounds of a learned failover timeout. */
interface LearnedTimeout {
  readonly leastMs: number;
  readonly mostMs: number;
}

export const DEFAULT_LEARNED_TIMEOUT: LearnedTimeout = { leastMs: 10_000, mostMs: 300_000 };

/** Controls when a better standby replaces a live elected replica (README.md, "Scores"). */
interface HandoverSettings {
  readonly enabled: boolean;
  /** The lead in score that the standby needs, above 0 and at most 1. */
  readonly margin: number;
  /** The number of consecutive evaluations for which it needs that lead. */
  readonly evaluations: number;
  /** The minimum time since the last handover, whether automatic or manual. */
  readonly coolDownMs: number;
}

/** Election settings. Names and meanings follow the HA tracker. */
export interface ElectionSettings {
  /** The interval for announcing the state to `clusters` and the lease store. It does not affect elections. */
  readonly updateTimeoutMs: number;
  /** The maximum jitter on the update timeout, in either direction. It does not affect elections. */
  readonly updateTimeoutJitterMs: number;
  /** The time the elected replica may be silent, while others are sending, before a failover. */
  readonly failoverTimeoutMs: number;
  /** If set, the failover timeout is learned. `failoverTimeoutMs` applies until there is enough data. */
  readonly learned: LearnedTimeout | null;
  /** The distance that a standby's samples must lie past the elected replica's last record. 0 disables the check. */
  readonly failoverSampleTimeoutMs: number;
  /** The limit on clusters per tenant. 0 means unlimited. */
  readonly maxClusters: number;
  /** The limit on replicas per cluster, at least 1. */
  readonly maxReplicas: number;
  /** The time after which a silent cluster releases its slot. */
  readonly idleTimeoutMs: number;
  /** The time without records after which a silent cluster is forgotten. With 0, it stays until it is retired. */
  readonly forgetAfterMs: number;
  readonly handover: HandoverSettings;
}

/** The timeouts follow the HA tracker where it has the setting, and Mimir where it differs from Cortex. */
export const DEFAULT_ELECTION_SETTINGS: ElectionSettings = {
  updateTimeoutMs: 15_000,
  updateTimeoutJitterMs: 5_000,
  failoverTimeoutMs: 30_000,
  learned: null,
  failoverSampleTimeoutMs: 0,
  maxClusters: 0,
  maxReplicas: 16,
  idleTimeoutMs: 1_800_000,
  forgetAfterMs: 0,
  handover: { enabled: true, margin: 0.25, evaluations: 4, coolDownMs: 600_000 },
};

const DAY_MS = 86_400_000;

/** Returns how long dedup keeps what nobody misses: an expired lease, or a silent name that has no sender of its own. */
export function keptUnmissedMs({ forgetAfterMs }: ElectionSettings): number {
  return forgetAfterMs > 0 ? forgetAfterMs : DAY_MS;
}

/** The failover timeout must exceed the longest announcement interval by this much. */
export const MARGIN_MS = 1_000;
export const MIN_UPDATE_TIMEOUT_MS = 1_000;

/** An invalid combination of settings. `setting` is the one to change. */
interface SettingsProblem {
  readonly setting: keyof ElectionSettings;
  readonly problem: string;
}

/** Validates the settings and returns the first problem, if any. */
export function checkElectionSettings(settings: ElectionSettings): SettingsProblem | undefined {
  for (const [setting, value] of Object.entries(settings) as [keyof ElectionSettings, unknown][]) {
    if (typeof value === 'number' && !(value >= 0)) return { setting, problem: 'it must not be negative' };
  }
  if (settings.maxReplicas < 1) return { setting: 'maxReplicas', problem: 'it must be at least 1' };
  const { margin } = settings.handover;
  if (!(margin > 0 && margin <= 1)) return { setting: 'handover', problem: 'the margin must be above 0 and at most 1' };
  return checkTimeouts(settings);
}

function checkTimeouts(settings: ElectionSettings): SettingsProblem | undefined {
  const { learned, failoverTimeoutMs } = settings;
  const minMs = settings.updateTimeoutMs + settings.updateTimeoutJitterMs + MARGIN_MS;
  // This rule only mirrors the HA tracker, since announcements do not affect elections. Learned timeouts are exempt.
  if (learned === null && failoverTimeoutMs < minMs) {
    const leastMs = MIN_UPDATE_TIMEOUT_MS + MARGIN_MS;
    const problem =
      failoverTimeoutMs < leastMs
        ? `it must be at least ${formatDuration(leastMs)}`
        : `it must be at least ${formatDuration(minMs)}, a second more than update_timeout and its jitter: lower those, or remove them so that they follow it`;
    return { setting: 'failoverTimeoutMs', problem };
  }
  if (learned !== null && learned.leastMs > learned.mostMs) {
    return { setting: 'learned', problem: 'the minimum failover timeout must not be above the maximum' };
  }
  if (settings.idleTimeoutMs < (learned?.mostMs ?? failoverTimeoutMs)) {
    return { setting: 'idleTimeoutMs', problem: 'it must not be below the failover timeout' };
  }
  return undefined;
}

/** Overrides the settings for a tenant or one of its clusters. */
export type ElectionOverride = Override<
  Pick<ElectionSettings, 'failoverTimeoutMs' | 'failoverSampleTimeoutMs' | 'learned' | 'handover' | 'maxClusters'>
>;
