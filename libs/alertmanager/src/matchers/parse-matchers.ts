import { failure, type Matcher, type Outcome, success } from '@tandem/prometheus/series';

import type { MatcherMode } from '../labels/label-set.ts';
import { parseClassicMatcher, parseClassicMatchers } from './classic-matchers.ts';
import { formatMatcher } from './matcher.ts';
import { parseUtf8Matchers } from './utf8-matchers.ts';

export interface ParsedMatchers {
  readonly matchers: readonly Matcher[];
  /** Explains why the classic result was used. It is absent if the parsers agree. */
  readonly warning?: string;
}

/** Parses a comma-separated list of matchers, with optional braces. */
export function parseMatchers(input: string, mode: MatcherMode): Outcome<ParsedMatchers> {
  const utf8 = mode === 'classic' ? undefined : parseUtf8Matchers(input);
  const classic = mode === 'utf8-strict' ? undefined : parseClassicMatchers(input);
  return chooseResult(input, utf8, classic);
}

/** Parses a single matcher without braces. */
export function parseMatcher(input: string, mode: MatcherMode): Outcome<ParsedMatchers> {
  if (mode !== 'classic' && (input.startsWith('{') || input.endsWith('}'))) {
    return failure(`unexpected open or close brace: ${input}`);
  }
  const utf8 = mode === 'classic' ? undefined : exactlyOne(parseUtf8Matchers(input));
  const classic = mode === 'utf8-strict' ? undefined : parseClassicMatcher(input);
  return chooseResult(input, utf8, classic?.ok === true ? success([classic.value]) : classic);
}

function exactlyOne(parsed: Outcome<readonly Matcher[]>): Outcome<readonly Matcher[]> {
  if (!parsed.ok || parsed.value.length === 1) return parsed;
  if (parsed.value.length === 0) return failure('no matchers');
  return failure(`expected 1 matcher, found ${parsed.value.length}`);
}

type Parsed = Outcome<readonly Matcher[]> | undefined;

/** Chooses between the parsers' results. Like in Alertmanager, the classic result wins if they differ. */
function chooseResult(input: string, utf8: Parsed, classic: Parsed): Outcome<ParsedMatchers> {
  if (classic?.ok !== true) return withoutWarning(utf8?.ok === true ? utf8 : (classic ?? utf8));
  if (utf8 === undefined) return withoutWarning(classic);
  const matchers = classic.value;
  if (!utf8.ok) {
    const suggestion = matchers.map(formatMatcher).join(',');
    const warning = `the matchers ${input} are not valid in the UTF-8 syntax (${utf8.error}): write ${suggestion}`;
    return success({ matchers, warning });
  }
  if (sameMatchers(utf8.value, matchers)) return withoutWarning(utf8);
  return success({
    matchers,
    warning: `the matchers ${input} mean something else in the UTF-8 syntax: quote the values`,
  });
}

function withoutWarning(parsed: Parsed): Outcome<ParsedMatchers> {
  if (parsed === undefined) return failure('no matcher syntax is enabled');
  return parsed.ok ? success({ matchers: parsed.value }) : parsed;
}

function sameMatchers(a: readonly Matcher[], b: readonly Matcher[]): boolean {
  return (
    a.length === b.length &&
    a.every(({ type, name, value }, index) => {
      const other = b[index];
      return other?.type === type && other.name === name && other.value === value;
    })
  );
}
