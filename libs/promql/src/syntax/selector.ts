import { type Outcome, success } from '@tandem/go/outcome';
import { compilePattern, createMatcher, type Matcher, type MatchType } from '@tandem/prometheus/series';

import { METRIC_NAME, type Selector } from './expression.ts';
import { fail } from './problem.ts';
import type { Token, Tokens } from './tokens.ts';

/** The keywords that cannot be the name of a metric. */
const RESERVED = new Set(['atan2', 'bool', 'group_left', 'group_right', 'ignoring', 'on']);

/** Takes the name of a metric, a function or an aggregation, unless a selector without a name follows. */
export function readName(tokens: Tokens): Token | undefined {
  if (tokens.keyword === '{') return undefined;
  return tokens.next.kind === 'word' && !RESERVED.has(tokens.keyword) ? tokens.take() : tokens.unexpected();
}

/** Reads what follows the name in `name{label="value", "UTF-8 label"=~"…"}`, or all of `{"UTF-8 name", …}`. */
export function readSelector(tokens: Tokens, name: Token | undefined): Selector {
  const { from } = name ?? tokens.next;
  const inBraces = tokens.accept('{') === undefined ? [] : tokens.list('}', () => readMatcher(tokens));
  const span = { from, to: tokens.end };
  if (name === undefined) return { kind: 'selector', span, matchers: inBraces };
  const duplicate = inBraces.find((matcher) => matcher.name === METRIC_NAME);
  if (duplicate !== undefined) {
    fail(`metric name must not be set twice: "${name.text}" or ${JSON.stringify(duplicate.value)}`, span);
  }
  return { kind: 'selector', span, matchers: [metricNameMatcher(name.text), ...inBraces] };
}

function readMatcher(tokens: Tokens): Matcher {
  const { from, kind } = tokens.next;
  const label = kind === 'word' ? tokens.take().text : tokens.string();
  const type = tokens.accept('=', '!=', '=~', '!~');
  if (type === undefined) return kind === 'string' ? metricNameMatcher(label) : tokens.unexpected();
  const result = createPromqlMatcher(type, label, tokens.string());
  return result.ok ? result.value : fail(result.error, { from, to: tokens.end });
}

/**
 * In Prometheus 3 a dot also matches newlines. The pattern is compiled alone first, so that errors quote it as
 * written.
 */
function createPromqlMatcher(type: MatchType, name: string, value: string): Outcome<Matcher> {
  if (type === '=' || type === '!=') return createMatcher(type, name, value);
  const compiled = compilePattern(value);
  if (!compiled.ok) return compiled;
  const result = createMatcher(type, name, `(?s:${value})`);
  return result.ok ? success({ ...result.value, value }) : result;
}

function metricNameMatcher(metric: string): Matcher {
  return { type: '=', name: METRIC_NAME, value: metric, matches: (value) => value === metric };
}
