import { type SyntaxNode } from '@lezer/common';
import { compilePattern, createMatcher, type Matcher, type MatchType } from '../series/matcher.ts';
import { type Outcome, success } from '../series/outcome.ts';
import { METRIC_NAME, type Selector, type Span } from './expression.ts';
import { fail } from './problem.ts';
import { childrenOf, nameOf, spanOf, stringOf, textOf } from './syntax.ts';

/** Parses `name{label="value", "UTF-8 label"=~"…"}` or `{"UTF-8 name", …}`. */
export function selectorOf(source: string, node: SyntaxNode): Selector {
  const identifier = node.getChild('Identifier');
  const name = identifier === null ? [] : [metricNameMatcher(textOf(source, identifier))];
  const list = node.getChild('LabelMatchers');
  const inBraces = list === null ? [] : childrenOf(list).map((item) => matcherOf(source, item));
  const matchers = [...name, ...inBraces];
  const [metric, again] = matchers.filter((matcher) => matcher.name === METRIC_NAME);
  if (again !== undefined && identifier !== null) {
    fail(
      `metric name must not be set twice: ${JSON.stringify(metric?.value)} or ${JSON.stringify(again.value)}`,
      spanOf(node),
    );
  }
  return { kind: 'selector', span: spanOf(node), matchers };
}

function matcherOf(source: string, item: SyntaxNode): Matcher {
  if (item.name === 'QuotedLabelName') return metricNameMatcher(nameOf(source, item));
  const [label, operator, value] = childrenOf(item);
  if (label === undefined || operator === undefined || value === undefined) {
    return fail('unexpected end of input in label matching', spanOf(item));
  }
  const type = textOf(source, operator) as MatchType;
  const made = createPromqlMatcher(type, nameOf(source, label), stringOf(source, value));
  return made.ok ? made.value : fail(made.error, spanOf(item));
}

/**
 * In Prometheus 3 a dot also matches newlines. The pattern is compiled alone first, so that errors quote it as
 * written.
 */
function createPromqlMatcher(type: MatchType, name: string, value: string): Outcome<Matcher> {
  if (type === '=' || type === '!=') return createMatcher(type, name, value);
  const alone = compilePattern(value);
  if (!alone.ok) return alone;
  const made = createMatcher(type, name, `(?s:${value})`);
  return made.ok ? success({ ...made.value, value }) : made;
}

function metricNameMatcher(metric: string): Matcher {
  return { type: '=', name: METRIC_NAME, value: metric, matches: (value) => value === metric };
}

/** Sticky patterns for a metric name, for whitespace and comments, and for a matcher list. */
const NAME = /[a-zA-Z_:][a-zA-Z0-9_:]*/uy;
const SPACE_AND_COMMENTS = /(?:\s|#.*)*/uy;
const BRACES = /\{(?:[^}"'`]|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)*\}/uy;

/** Prometheus' descriptions of tokens. The first matching pattern wins. */
const TOKENS: readonly (readonly [RegExp, (token: string) => string])[] = [
  [/(?:offset|by|without|on|ignoring|group_left|group_right|bool)\b/iuy, (token) => `<${token}>`],
  [/(?:and|or|unless|atan2)\b/iuy, (token) => `<op:${token}>`],
  [/[=!]~|[=!<>]=|[-+*/%^<>@]/uy, (token) => `<op:${token}>`],
  [/\d[\w.]*/uy, (token) => `number "${token}"`],
  [/"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`/uy, (token) => `string ${JSON.stringify(token)}`],
  [/[a-zA-Z_]\w*/uy, (token) => `identifier "${token}"`],
  [/\)/uy, () => "right parenthesis ')'"],
  [/./suy, (token) => JSON.stringify(token)],
];

/**
 * Reports the first token that is not part of a single selector, with Prometheus' message. Returns `undefined` if
 * there is no such token or the braces are malformed.
 */
export function strayToken(text: string): { readonly message: string; readonly span: Span } | undefined {
  const begin = endOf(SPACE_AND_COMMENTS, text, 0);
  const named = endOf(NAME, text, begin);
  const open = endOf(SPACE_AND_COMMENTS, text, named);
  const closed = endOf(BRACES, text, open);
  // The parser reports malformed braces.
  if (closed === open && text.startsWith('{', open)) return undefined;
  const from = closed === begin ? begin : endOf(SPACE_AND_COMMENTS, text, closed);
  if (from === text.length) {
    return closed === begin ? { message: 'unexpected end of input', span: { from, to: from } } : undefined;
  }
  for (const [pattern, describe] of TOKENS) {
    const to = endOf(pattern, text, from);
    if (to > from) return { message: `unexpected ${describe(text.slice(from, to))}`, span: { from, to } };
  }
  return undefined;
}

/** Returns the end of a sticky pattern's match, or `from` if it does not match. */
function endOf(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.test(text) ? pattern.lastIndex : from;
}
