import { RE2JS, RE2JSException } from 're2js';

import { failure, success, type Outcome } from './outcome.ts';

/** The operators, in the sort order of matchers with equal name and value. */
export const MATCH_TYPES = ['=', '!=', '=~', '!~'] as const;

export type MatchType = (typeof MATCH_TYPES)[number];

/** A condition on one label. */
export interface Matcher {
  readonly type: MatchType;
  readonly name: string;
  /** The value, or the regular expression as it was written. */
  readonly value: string;
  /** Tests a label value. Callers pass "" for a missing label. */
  readonly matches: (value: string) => boolean;
  /** Literals for `=~`. A matching value contains at least one literal from each list. */
  readonly requiredTexts?: readonly (readonly string[])[];
}

/** Creates a matcher. Regular expressions use RE2 syntax and must match the whole value. */
export function createMatcher(type: MatchType, name: string, value: string): Outcome<Matcher> {
  if (type === '=') return success({ type, name, value, matches: (other) => other === value });
  if (type === '!=') return success({ type, name, value, matches: (other) => other !== value });
  const compiled = compileAnchored(value);
  if (!compiled.ok) return compiled;
  const expected = type === '=~';
  const matches = (other: string): boolean => compiled.value.testExact(other) === expected;
  const { prefilter } = compiled.value.re2() as unknown as { readonly prefilter?: Prefilter | null };
  return success({ type, name, value, matches, requiredTexts: expected && prefilter ? requiredTexts(prefilter) : [] });
}

/** The literals that re2js extracts from a pattern. They are not in its public types, so a test pins their shape. */
interface Prefilter {
  readonly type: number;
  readonly str: string;
  readonly subs: readonly Prefilter[];
}

const PREFILTER = { exact: 1, and: 2, or: 3 };

function requiredTexts({ type, str, subs }: Prefilter): readonly (readonly string[])[] {
  if (type === PREFILTER.exact) return [[str]];
  if (type === PREFILTER.and) return subs.flatMap(requiredTexts);
  const branches = subs.map((branch) => requiredTexts(branch).at(-1) ?? []);
  return type === PREFILTER.or && branches.every(({ length }) => length > 0) ? [branches.flat()] : [];
}

/** Anchors a pattern at both ends. `match_re` appears in this form in a route key. */
export function anchored(value: string): string {
  return `^(?:${value})$`;
}

/** Compiles a pattern that must match the whole string. The error is RE2's `error parsing regexp: …`. */
export function compileAnchored(value: string): Outcome<RE2JS> {
  return compilePattern(anchored(value));
}

/** Compiles a pattern without anchoring it. */
export function compilePattern(pattern: string): Outcome<RE2JS> {
  try {
    return success(RE2JS.compile(pattern));
  } catch (error) {
    if (error instanceof RE2JSException) return failure(error.message);
    throw error;
  }
}
