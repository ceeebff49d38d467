import {
  compileAnchored,
  failure,
  type Matcher,
  type MatcherMode,
  type Outcome,
  parseMatcher,
  success,
} from '@tandem/alertmanager';
import { allOf } from '@tandem/go/outcome';

/** go-openapi reads every other value as false and rejects none. */
const YES: ReadonlySet<string> = new Set(['true', '1', 'yes', 'ok', 'y', 'on', 'selected', 'checked', 't', 'enabled']);

/** Reads a boolean parameter that is true when absent or empty. The last occurrence wins. */
export function parseFlag(query: URLSearchParams, name: string): boolean {
  const value = query.getAll(name).at(-1) ?? '';
  return value === '' || YES.has(value.toLowerCase());
}

/** Parses the values of a repeatable parameter, each of which is one matcher. The error is Alertmanager's. */
export function parseEachMatcher(texts: readonly string[], mode: MatcherMode): Outcome<readonly Matcher[]> {
  const parsed = allOf(texts, (text) => parseMatcher(text, mode));
  return parsed.ok ? success(parsed.value.flatMap(({ matchers }) => matchers)) : parsed;
}

/** Parses `receiver`, an anchored regular expression. An empty one is no condition. */
export function parseReceiverName(pattern: string): Outcome<((name: string) => boolean) | undefined> {
  if (pattern === '') return success(undefined);
  const compiled = compileAnchored(pattern);
  if (!compiled.ok) return failure(`failed to parse receiver param: ${compiled.error}`);
  return success((name) => compiled.value.testExact(name));
}
