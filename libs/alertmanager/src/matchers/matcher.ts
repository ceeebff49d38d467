import { quote } from '@tandem/go/strconv';
import { compareText, MATCH_TYPES, type Matcher } from '@tandem/prometheus/series';

import type { LabelSet } from '../labels/label-set.ts';

/** A missing label is matched as "". */
export function matchesAll(matchers: readonly Matcher[], labels: LabelSet): boolean {
  return matchers.every((matcher) => matcher.matches(labels.get(matcher.name) ?? ''));
}

/** Orders matchers by name, then value, then operator. */
export function compareMatchers(a: Matcher, b: Matcher): number {
  return (
    compareText(a.name, b.name) ||
    compareText(a.value, b.value) ||
    MATCH_TYPES.indexOf(a.type) - MATCH_TYPES.indexOf(b.type)
  );
}

/** Unicode whitespace and syntax characters end an unquoted name. */
export const RESERVED = /[\p{White_Space}{}!=~,\\"'`]/u;

/** Formats `name="value"`. If the name has a reserved character, both name and value are Go-quoted. */
export function formatMatcher({ type, name, value }: Omit<Matcher, 'matches'>): string {
  if (RESERVED.test(name)) return `${quote(name)}${type}${quote(value)}`;
  return `${name}${type}"${escapeOpenMetrics(value)}"`;
}

/** Formats `{a="b",c=~"d"}` without sorting. */
export function formatMatchers(matchers: readonly Omit<Matcher, 'matches'>[]): string {
  return `{${matchers.map(formatMatcher).join(',')}}`;
}

/** OpenMetrics escapes these three and nothing else. */
function escapeOpenMetrics(value: string): string {
  return value
    .replaceAll('\\', String.raw`\\`)
    .replaceAll('\n', String.raw`\n`)
    .replaceAll('"', String.raw`\"`);
}
