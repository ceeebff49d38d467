import {
  compileAnchored,
  failure,
  matchesAll,
  parseMatcher,
  success,
  type LabelSet,
  type Matcher,
  type MatcherMode,
  type Outcome,
} from '@tandem/alertmanager';

/** go-openapi reads every other value as false and rejects none. */
const YES: ReadonlySet<string> = new Set(['true', '1', 'yes', 'ok', 'y', 'on', 'selected', 'checked', 't', 'enabled']);

/** Reads a boolean parameter that is true when absent or empty. The last occurrence wins. */
export function flagOf(query: URLSearchParams, name: string): boolean {
  const value = query.getAll(name).at(-1) ?? '';
  return value === '' || YES.has(value.toLowerCase());
}

/** Parses a repeatable parameter that holds one matcher each time. The error is Alertmanager's. */
export function matchersOf(query: URLSearchParams, name: string, mode: MatcherMode): Outcome<readonly Matcher[]> {
  const matchers: Matcher[] = [];
  for (const text of query.getAll(name)) {
    const parsed = parseMatcher(text, mode);
    if (!parsed.ok) return parsed;
    matchers.push(...parsed.value.matchers);
  }
  return success(matchers);
}

export interface ShownReceiver {
  readonly name: string;
  /** Includes a `name` label. */
  readonly labels: LabelSet;
}

export type ReceiverFilter = (receiver: ShownReceiver) => boolean;

/** Builds a filter from `receiver`, an anchored regular expression, and `receiver_matchers`. */
export function receiverFilterOf(query: URLSearchParams, mode: MatcherMode): Outcome<ReceiverFilter> {
  const named = nameFilterOf(query.getAll('receiver').at(-1) ?? '');
  if (!named.ok) return failure(`failed to parse receiver param: ${named.error}`);
  const labelled = receiverMatchersOf(query, mode);
  if (!labelled.ok) return labelled;
  return success(({ name, labels }) => named.value(name) && matchesAll(labelled.value, labels));
}

/** Parses the matchers for receiver labels. */
export function receiverMatchersOf(query: URLSearchParams, mode: MatcherMode): Outcome<readonly Matcher[]> {
  const matchers = matchersOf(query, 'receiver_matchers', mode);
  return matchers.ok ? matchers : failure(`failed to parse receiver_matchers param: ${matchers.error}`);
}

function nameFilterOf(pattern: string): Outcome<(name: string) => boolean> {
  if (pattern === '') return success(() => true);
  const compiled = compileAnchored(pattern);
  return compiled.ok ? success((name) => compiled.value.testExact(name)) : compiled;
}
