import {
  createMatcher,
  failure,
  type Matcher,
  type MatcherMode,
  type Outcome,
  parseMatchers,
  success,
} from '@tandem/alertmanager';

import type { MatcherView } from './views.ts';

/** Parses a page's `filter`, a possibly empty list of matchers with optional braces, as used in notification links. */
export function readFilter(filter: string, mode: MatcherMode): Outcome<readonly Matcher[]> {
  if (filter.trim() === '') return success([]);
  const parsed = parseMatchers(filter, mode);
  return parsed.ok ? success(parsed.value.matchers) : failure(parsed.error);
}

/** Compiles the API's matcher objects. */
export function matchersOf(matchers: readonly MatcherView[]): readonly Matcher[] {
  return matchers.flatMap((view) => {
    const matcher = createMatcher(matchTypeOf(view), view.name, view.value);
    return matcher.ok ? [matcher.value] : [];
  });
}

export function matchTypeOf({ isEqual, isRegex }: Pick<MatcherView, 'isEqual' | 'isRegex'>): Matcher['type'] {
  if (isRegex) return isEqual ? '=~' : '!~';
  return isEqual ? '=' : '!=';
}

/** Converts matchers to the API's matcher objects. */
export function matcherViews(matchers: readonly Matcher[]): readonly MatcherView[] {
  return matchers.map(({ type, name, value }) => ({
    name,
    value,
    isRegex: type === '=~' || type === '!~',
    isEqual: type === '=' || type === '=~',
  }));
}
