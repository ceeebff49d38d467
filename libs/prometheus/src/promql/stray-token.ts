import { type Span } from './expression.ts';

/** Sticky patterns for a metric name, for whitespace and comments, and for a matcher list. */
const NAME = /[a-zA-Z_:][a-zA-Z0-9_:]*/uy;
const BETWEEN = /(?:\s|#.*)*/uy;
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
  const begin = endOf(BETWEEN, text, 0);
  const named = endOf(NAME, text, begin);
  const open = endOf(BETWEEN, text, named);
  const closed = endOf(BRACES, text, open);
  // The parser reports malformed braces.
  if (closed === open && text.startsWith('{', open)) return undefined;
  const from = closed === begin ? begin : endOf(BETWEEN, text, closed);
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
