import { failure, type Outcome, success } from '@tandem/go/outcome';
import { RE2JS, RE2JSException } from 're2js';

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

/** Compiling takes about 10 µs a character, and cannot be interrupted. */
const MAX_SIZE = 50_000;
/** The fixed cost of each pattern and each Unicode class, in characters. */
const BASE_SIZE = 20;
/** Case folding visits every letter in a range, and a range beyond Latin-1 may span all of Unicode. */
const WIDE_FOLDED_RANGE_SIZE = 1000;
const TOKEN =
  /\\Q.*?(?:\\E|$)|\[\^?\]?(?:\[:\^?\w+:\]|\\.|[^\]\\])*\]?|\\[xpP]\{[^{}]*\}|\\.|\{(\d+)(?:,(\d*))?\}|./gsu;

/**
 * Returns an error if a request's regular expressions are too large to compile. The limit does not apply to files or
 * stored records.
 */
export function patternSizeProblem(patterns: Iterable<string>): string | undefined {
  let size = 0;
  for (const pattern of patterns) {
    size += patternSize(pattern);
    if (size > MAX_SIZE)
      return `regular expressions are too large: over ${MAX_SIZE} characters with repetitions written out`;
  }
  return undefined;
}

/** Estimates the cost of compiling a pattern, in characters. */
export function patternSize(pattern: string): number {
  return BASE_SIZE + (pattern.length > MAX_SIZE ? pattern.length : expandedLength(pattern) + foldingSize(pattern));
}

/** Estimates the length with `x{3}` written as `xxx`. */
function expandedLength(pattern: string): number {
  const groupStarts: number[] = [];
  let length = 0;
  let atomStart = 0;
  for (const [token, min, max] of pattern.matchAll(TOKEN)) {
    if (min !== undefined) {
      length = atomStart + (length - atomStart) * repetitions(min, max);
      continue;
    }
    if (token === '(') groupStarts.push(length);
    atomStart = token === ')' ? (groupStarts.pop() ?? length) : length;
    length += sizeOf(token);
  }
  return length;
}

function sizeOf(token: string): number {
  if (token.startsWith('\\Q')) return token.length;
  return Math.ceil(token.length / 8) + BASE_SIZE * (token.match(/\\p/giu)?.length ?? 0);
}

function foldingSize(pattern: string): number {
  if (!/\(\?[msU]*i/u.test(pattern)) return 0;
  return WIDE_FOLDED_RANGE_SIZE * (pattern.match(/-(?:\\x\{|[\u0100-\u{10FFFF}])/gu)?.length ?? 0);
}

/** RE2 itself rejects more than 1000 repetitions. */
function repetitions(min: string, max = ''): number {
  return Math.min(1000, Math.max(1, Number(min), Number(max)));
}
