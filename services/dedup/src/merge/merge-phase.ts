import type { OpenTargets } from './open-targets.ts';

/**
 * What the merge of a stream is doing.
 *
 * - `closed`: it has nothing to merge, or has yet to read the recent records, as after a takeover.
 * - `watching`: it knows the recent records, and only another record or a replica's silence makes a decision due.
 * - `waiting`: a decision falls due as time passes, even without a record.
 */
export type MergePhase =
  | { readonly kind: 'closed'; readonly open?: undefined }
  | { readonly kind: 'watching' | 'waiting'; readonly open: OpenTargets };

export const CLOSED: MergePhase = { kind: 'closed' };

/** Returns the phase once something has begun to wait. */
export function phaseAfterHold(phase: MergePhase): MergePhase {
  return phase.kind === 'watching' ? { kind: 'waiting', open: phase.open } : phase;
}

/** @param tick whether its decisions have left anything waiting, and whether there are holes that could be filled */
export function phaseAfterTick(
  phase: MergePhase,
  tick: { readonly isWaiting: boolean; readonly mayFill: boolean },
): MergePhase {
  if (phase.kind === 'closed' || !(tick.isWaiting || tick.mayFill)) return CLOSED;
  const kind = tick.isWaiting ? 'waiting' : 'watching';
  return kind === phase.kind ? phase : { kind, open: phase.open };
}
