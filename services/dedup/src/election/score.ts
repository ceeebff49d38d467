import type { ReplicaLife } from './replica-life.ts';

/** A replica's score relative to the others in its cluster. The score and its factors range from 0 to 1. */
export interface ReplicaScore {
  /** The product of the factors. */
  readonly score: number;
  /** The closeness of its sample timestamps to their append time. */
  readonly freshness: number;
  /** Its sample rate as a share of the highest rate in the cluster. */
  readonly completeness: number;
  /** Share of its targets that are up. */
  readonly targetsUp: number;
  /** The delay from its newest sample to the log. It is negative for a fast clock and `null` without samples. */
  readonly lagMs: number | null;
}

/** The factor that contributes most to a difference in score. */
export type ScoreDetail = 'lagging' | 'clock-ahead' | 'partial' | 'targets-down';

/** Timestamps within this distance of log time are fully fresh. */
const FRESH_MS = 30_000;
/** Freshness reaches 0 at this distance. */
const STALE_MS = 150_000;
/** A replica silent for this long before the cluster's newest record is left out of comparisons. */
export const COMPARED_WITHIN_MS = 120_000;

/** Looks up a replica's score by its name. */
export type Scores = (replica: string) => ReplicaScore;

/**
 * Scores a cluster's replicas. One that is unknown or has no samples scores 0, and other unknown factors count as 1.
 *
 * @param seenAtMs log time of the cluster's newest record, Unix ms
 */
export function scoresOf(lives: readonly ReplicaLife[], seenAtMs: number): Scores {
  const compared = lives.filter(({ lastRecordMs }) => seenAtMs - lastRecordMs <= COMPARED_WITHIN_MS);
  const densest = Math.max(0, ...compared.map(({ density = 0 }) => density));
  return (name) => {
    const { delayMs: lagMs = null, density, targetsUp = 1 } = lives.find(({ replica }) => replica === name) ?? {};
    const freshness = lagMs === null ? 0 : freshnessScore(lagMs);
    const completeness = shareOf(density, densest);
    return { score: freshness * completeness * targetsUp, freshness, completeness, targetsUp, lagMs };
  };
}

function shareOf(density: number | undefined, densest: number): number {
  if (density === 0) return 0;
  return density === undefined || density >= densest ? 1 : density / densest;
}

function freshnessScore(lagMs: number): number {
  const beyondMs = Math.abs(lagMs) - FRESH_MS;
  return Math.max(0, Math.min(1, 1 - beyondMs / (STALE_MS - FRESH_MS)));
}

/** Returns the factor in which the worse replica trails most. */
export function detailOf(worse: ReplicaScore, better: ReplicaScore): ScoreDetail {
  const differences: readonly (readonly [ScoreDetail, number])[] = [
    [(worse.lagMs ?? 0) < 0 ? 'clock-ahead' : 'lagging', better.freshness - worse.freshness],
    ['partial', better.completeness - worse.completeness],
    ['targets-down', better.targetsUp - worse.targetsUp],
  ];
  return differences.reduce((largest, next) => (next[1] > largest[1] ? next : largest))[0];
}
