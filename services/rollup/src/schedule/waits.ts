// Names what holds an evaluation back, for `tandem rules why`. The clocks decide how long it waits.
import type { Lane } from '@tandem/rules/lanes';

/** What a lane may wait for. The names are stored. */
export const WAIT_REASONS = ['results', 'outage', 'backlog', 'silence', 'order', 'series', 'watermark'] as const;

export type WaitReason = (typeof WAIT_REASONS)[number];

/** Why a source has not evaluated a lane for more than an interval. */
export interface Wait {
  readonly lane: Lane;
  readonly reason: WaitReason;
  /** The cluster of the slowest sender, or the empty string if that is none. */
  readonly cluster: string;
}

/** What is known about the slowest sender of a lane. */
export interface Slowest {
  /** Whether the lane's samples are complete, so that only the merge stage keeps it back. */
  readonly isComplete: boolean;
  readonly owesOutage: boolean;
  readonly hasBacklog: boolean;
  readonly isSilent: boolean;
  /** Whether dedup holds back some of the samples that the evaluation needs. */
  readonly isHeld: boolean;
  /** Whether a series that the rules read has neither gone on nor ended. */
  readonly hasSeriesDue: boolean;
}

export function reasonOf(slowest: Slowest): WaitReason {
  if (slowest.isComplete) return 'results';
  if (slowest.owesOutage) return 'outage';
  if (slowest.isSilent) return 'silence';
  if (slowest.hasBacklog) return 'backlog';
  if (slowest.isHeld) return 'order';
  return slowest.hasSeriesDue ? 'series' : 'watermark';
}
