import { allOf } from '@tandem/go/outcome';
import { quote } from '@tandem/go/strconv';
import {
  compilePattern,
  createMatcher,
  failure,
  isFarAhead,
  type Matcher,
  type MatchType,
  type Outcome,
  patternSizeProblem,
} from '@tandem/prometheus/series';

import { isLabelName, type LabelSet, type MatcherMode } from '../labels/label-set.ts';
import { formatMatcher, matchesAll } from '../matchers/matcher.ts';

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

/** The start is inclusive and the end is exclusive. What a change has started or ended stays so if the clock goes back. */
export function silenceState({ startsAtMs, endsAtMs, updatedAtMs }: Silence, nowMs: number): SilenceState {
  const timeMs = isFarAhead(updatedAtMs, nowMs) ? updatedAtMs : nowMs;
  if (timeMs < startsAtMs) return 'pending';
  return timeMs >= endsAtMs ? 'expired' : 'active';
}

/** Checks whether a silence matches an alert, regardless of the silence's state. */
export function silenceMatches({ matcherSets }: Silence, labels: LabelSet): boolean {
  return matcherSets.some((matchers) => matchesAll(matchers, labels));
}

/** Picks the version that was updated later. The existing version wins a tie. */
export function newerSilence(existing: Silence | undefined, incoming: Silence): Silence {
  return existing === undefined || existing.updatedAtMs < incoming.updatedAtMs ? incoming : existing;
}

/** Returns the time at which a silence may be garbage collected, in Unix ms. */
export function silenceRetainedUntilMs({ endsAtMs }: Silence, retentionMs: number): number {
  return endsAtMs + retentionMs;
}

/** A matcher from a request, not yet validated. */
export interface RequestedMatcher {
  readonly type: MatchType;
  readonly name: string;
  readonly value: string;
}

/** A silence from a request, not yet validated. */
export interface RequestedSilence extends Omit<Silence, 'id' | 'matcherSets' | 'updatedAtMs' | 'startsAtMs'> {
  readonly matcherSets: readonly (readonly RequestedMatcher[])[];
  /** The default is now. */
  readonly startsAtMs?: number | undefined;
}

/** The silences to write for a request. */
export interface SilenceChange {
  /** The new or updated silence. */
  readonly silence: Silence;
  /** The silence that it replaces, now expired. */
  readonly expired?: Silence;
}

/**
 * Validates a silence and compiles its matchers. Errors are Alertmanager's, without the prefix `invalid silence: `.
 */
export function checkSilence(requested: RequestedSilence, mode: MatcherMode): Outcome<readonly (readonly Matcher[])[]> {
  if (requested.matcherSets.length === 0) return failure('at least one matcher set required');
  const patterns = requested.matcherSets.flat().filter(({ type }) => type.endsWith('~'));
  const tooLarge = patternSizeProblem(patterns.map(({ value }) => value));
  if (tooLarge !== undefined) return failure(tooLarge);
  const sets = allOf(requested.matcherSets, (matchers, set) => compileMatcherSet(matchers, set, mode));
  if (!sets.ok) return sets;
  if (requested.startsAtMs !== undefined && requested.endsAtMs < requested.startsAtMs) {
    return failure('end time must not be before start time');
  }
  return sets;
}

function compileMatcherSet(
  requested: readonly RequestedMatcher[],
  set: number,
  mode: MatcherMode,
): Outcome<readonly Matcher[]> {
  if (requested.length === 0) return failure(`matcher set ${set}: at least one matcher required`);
  const compiled = allOf(requested, ({ type, name, value }, index) => {
    const problem = validateMatcher({ type, name, value }, mode);
    const matcher = problem === undefined ? createMatcher(type, name, value) : failure(problem);
    return matcher.ok ? matcher : failure(`invalid label matcher ${index} in set ${set}: ${matcher.error}`);
  });
  // Like in Alertmanager, a negative matcher never counts as matching the empty string.
  if (!compiled.ok || compiled.value.some(({ type, matches }) => type.startsWith('!') || !matches(''))) return compiled;
  return failure(`matcher set ${set}: at least one matcher must not match the empty string`);
}

function validateMatcher({ type, name, value }: RequestedMatcher, mode: MatcherMode): string | undefined {
  if (!isLabelName(name, mode)) return `invalid label name ${quote(name)}`;
  const compiled = type === '=' || type === '!=' ? undefined : compilePattern(value);
  return compiled?.ok === false ? `invalid regular expression ${quote(value)}: ${compiled.error}` : undefined;
}

/**
 * Creates or updates a silence. An update happens in place if it does not rewrite the silence's history. Otherwise the
 * old silence expires and a new one starts.
 *
 * @param existing the silence to update, if any
 * @param newId the ID to use if a new silence is needed
 */
export function setSilence(
  existing: Silence | undefined,
  requested: Omit<Silence, 'id' | 'updatedAtMs'>,
  nowMs: number,
  newId: string,
): SilenceChange {
  if (existing !== undefined && canUpdateInPlace(existing, requested, nowMs)) {
    return { silence: { ...requested, id: existing.id, updatedAtMs: nowMs } };
  }
  const startsAtMs = Math.max(requested.startsAtMs, nowMs);
  const silence: Silence = { ...requested, id: newId, startsAtMs, updatedAtMs: nowMs };
  const expired = existing === undefined ? undefined : expireSilence(existing, nowMs);
  return expired === undefined ? { silence } : { silence, expired };
}

function canUpdateInPlace(
  existing: Silence,
  requested: Pick<Silence, 'matcherSets' | 'startsAtMs' | 'endsAtMs'>,
  nowMs: number,
): boolean {
  if (!sameMatchers(existing.matcherSets, requested.matcherSets)) return false;
  const state = silenceState(existing, nowMs);
  if (state === 'pending') return requested.startsAtMs >= nowMs;
  return (
    state === 'active' && seconds(requested.startsAtMs) === seconds(existing.startsAtMs) && requested.endsAtMs >= nowMs
  );
}

function seconds(timeMs: number): number {
  return Math.floor(timeMs / 1000);
}

function sameMatchers(a: Silence['matcherSets'], b: Silence['matcherSets']): boolean {
  const written = (sets: Silence['matcherSets']): string => JSON.stringify(sets.map((set) => set.map(formatMatcher)));
  return written(a) === written(b);
}

/** Ends a silence now. Returns `undefined` if it has already expired. */
export function expireSilence(silence: Silence, nowMs: number): Silence | undefined {
  const state = silenceState(silence, nowMs);
  if (state === 'expired') return undefined;
  const startsAtMs = state === 'pending' ? nowMs : silence.startsAtMs;
  return { ...silence, startsAtMs, endsAtMs: nowMs, updatedAtMs: nowMs };
}
