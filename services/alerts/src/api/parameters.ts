import { type Matcher, type MatcherMode, type Outcome, parseMatcher, success } from '@tandem/alertmanager';

/** go-openapi reads every other value as false and rejects none. */
const YES: ReadonlySet<string> = new Set(['true', '1', 'yes', 'ok', 'y', 'on', 'selected', 'checked', 't', 'enabled']);

/** Reads a boolean parameter that is true when absent or empty. The last occurrence wins. */
export function parseFlag(query: URLSearchParams, name: string): boolean {
  const value = query.getAll(name).at(-1) ?? '';
  return value === '' || YES.has(value.toLowerCase());
}

/** Parses a repeatable parameter that holds one matcher each time. The error is Alertmanager's. */
export function parseMatcherParameter(
  query: URLSearchParams,
  name: string,
  mode: MatcherMode,
): Outcome<readonly Matcher[]> {
  const matchers: Matcher[] = [];
  for (const text of query.getAll(name)) {
    const parsed = parseMatcher(text, mode);
    if (!parsed.ok) return parsed;
    matchers.push(...parsed.value.matchers);
  }
  return success(matchers);
}
