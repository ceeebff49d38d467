import { RE2JS, RE2JSException } from 're2js';

import { failure, success, type Outcome } from './outcome.ts';

/** Operators, in the order in which matchers of one name and value are sorted. */
export const MATCH_TYPES = ['=', '!=', '=~', '!~'] as const;

/** Equal, not equal, matches, does not match. */
export type MatchType = (typeof MATCH_TYPES)[number];

/** A condition on one label. */
export interface Matcher {
  readonly type: MatchType;
  readonly name: string;
  /** The value, or the regular expression as it was written. */
  readonly value: string;
  /** Whether a label's value fulfils it; a label that is not there has the value "". */
  readonly matches: (value: string) => boolean;
  /** For `=~`: lists of texts. A value that matches contains at least one text of each list. */
  readonly requiredTexts?: readonly (readonly string[])[];
}

/** A matcher; its regular expression (RE2 syntax) must match the whole value. */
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

/** The literals that re2js finds in an expression. They are not in its public types, so a test holds their shape. */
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

/** `^(?:value)$`: what a regular expression of a matcher stands for, and how `match_re` appears in a route's key. */
export function anchored(value: string): string {
  return `^(?:${value})$`;
}

/** Compiles a regular expression that must match a whole text. The error is RE2's: `error parsing regexp: …`. */
export function compileAnchored(value: string): Outcome<RE2JS> {
  return compilePattern(anchored(value));
}

/** Compiles a regular expression as it is. The error is RE2's. */
export function compilePattern(pattern: string): Outcome<RE2JS> {
  try {
    return success(RE2JS.compile(pattern));
  } catch (error) {
    if (error instanceof RE2JSException) return failure(error.message);
    throw error;
  }
}
