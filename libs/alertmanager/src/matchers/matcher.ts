import { MATCH_TYPES, type Matcher } from '@tandem/prometheus/series';

import { compareText, type LabelSet } from '../labels/label-set.ts';
import { quote } from '../labels/quote.ts';

export {
  anchored,
  compileAnchored,
  compilePattern,
  createMatcher,
  MATCH_TYPES,
  type Matcher,
  type MatchType,
} from '@tandem/prometheus/series';

/** Whether a label set fulfils every matcher. */
export function matchesAll(matchers: readonly Matcher[], labels: LabelSet): boolean {
  return matchers.every((matcher) => matcher.matches(labels.get(matcher.name) ?? ''));
}

/** By name, then value, then operator. */
export function compareMatchers(a: Matcher, b: Matcher): number {
  return (
    compareText(a.name, b.name) ||
    compareText(a.value, b.value) ||
    MATCH_TYPES.indexOf(a.type) - MATCH_TYPES.indexOf(b.type)
  );
}

/** What ends a name that stands without quotes: white space as Unicode has it, and the signs of the syntax. */
const RESERVED = /[\p{White_Space}{}!=~,\\"'`]/u;

/** Whether a character must be quoted in a name. */
export function isReserved(character: string): boolean {
  return RESERVED.test(character);
}

/** `name="value"`; a name with a reserved character is quoted, and so is its value then, as Go quotes. */
export function formatMatcher({ type, name, value }: Matcher): string {
  if (RESERVED.test(name)) return `${quote(name)}${type}${quote(value)}`;
  return `${name}${type}"${escapeOpenMetrics(value)}"`;
}

/** `{a="b",c=~"d"}`, in the order given. */
export function formatMatchers(matchers: readonly Matcher[]): string {
  return `{${matchers.map(formatMatcher).join(',')}}`;
}

/** OpenMetrics escapes these three and nothing else. */
function escapeOpenMetrics(value: string): string {
  return value
    .replaceAll('\\', String.raw`\\`)
    .replaceAll('\n', String.raw`\n`)
    .replaceAll('"', String.raw`\"`);
}
