import { type LabelSet } from '../labels/label-set.ts';
import { matchesAll, type Matcher } from '../matchers/matcher.ts';

/** Times are Unix ms. */
export interface Silence {
  /** A UUID. */
  readonly id: string;
  /** An alert is silenced if it matches all matchers of any set. */
  readonly matcherSets: readonly (readonly Matcher[])[];
  readonly startsAtMs: number;
  readonly endsAtMs: number;
  readonly updatedAtMs: number;
  readonly createdBy: string;
  readonly comment: string;
  readonly annotations: LabelSet;
}

export type SilenceState = 'pending' | 'active' | 'expired';

/** A silence is active from its start to its end, both inclusive. */
export function silenceState({ startsAtMs, endsAtMs }: Silence, nowMs: number): SilenceState {
  if (nowMs < startsAtMs) return 'pending';
  return nowMs > endsAtMs ? 'expired' : 'active';
}

/** Checks whether a silence matches an alert, regardless of the silence's state. */
export function silences({ matcherSets }: Silence, labels: LabelSet): boolean {
  return matcherSets.some((matchers) => matchesAll(matchers, labels));
}

/** Picks the version that was updated later. The existing version wins a tie. */
export function newerSilence(known: Silence | undefined, other: Silence): Silence {
  return known === undefined || known.updatedAtMs < other.updatedAtMs ? other : known;
}

/** Returns the time at which a silence may be garbage collected, in Unix ms. */
export function silenceForgottenAtMs({ endsAtMs }: Silence, retentionMs: number): number {
  return endsAtMs + retentionMs;
}
