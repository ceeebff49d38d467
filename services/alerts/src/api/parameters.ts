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
import { parseTime } from '@tandem/runtime/config/point-in-time';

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

/** Tandem's own routes refuse a parameter that they do not know. Returns the problem, if there is one. */
export function unknownParameter(query: URLSearchParams, known: readonly string[]): string | undefined {
  const unknown = [...query.keys()].find((name) => !known.includes(name));
  return unknown === undefined ? undefined : `unknown parameter "${unknown}": expected ${known.join(', ')}`;
}

export function parseTimeParameter(query: URLSearchParams, name: string): Outcome<number | undefined> {
  const text = query.get(name);
  if (text === null || text === '') return success(undefined);
  const timeMs = parseTime(text);
  return timeMs === undefined ? failure(`bad ${name} "${text}": expected RFC 3339 or Unix seconds`) : success(timeMs);
}

const DEFAULT_LIMIT = 100;
const MAX_LIMIT = 1000;

export function parseLimit(query: URLSearchParams): Outcome<number> {
  const text = query.get('limit') ?? String(DEFAULT_LIMIT);
  const limit = Number(text);
  if (/^\d+$/u.test(text) && limit >= 1 && limit <= MAX_LIMIT) return success(limit);
  return failure(`bad limit "${text}": expected a whole number from 1 to ${MAX_LIMIT}`);
}
