import { type Span } from './expression.ts';

/** A metric's name, blanks and comments, and what may stand in braces, where a text goes on. */
const NAME = /[a-zA-Z_:][a-zA-Z0-9_:]*/uy;
const BETWEEN = /(?:\s|#.*)*/uy;
const BRACES = /\{(?:[^}"'`]|"(?:\\.|[^"\\])*"|'(?:\\.|[^'\\])*'|`[^`]*`)*\}/uy;

/** What tokens are called, the first that fits; others stand in quotes. */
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
 * What a text has besides one selector, in Prometheus' words: the first token that is none of it. `undefined`: nothing, or
 * nothing that can be told, because it is wrong inside of the braces.
 */
export function strayToken(text: string): { readonly message: string; readonly span: Span } | undefined {
  const begin = endOf(BETWEEN, text, 0);
  const named = endOf(NAME, text, begin);
  const open = endOf(BETWEEN, text, named);
  const closed = endOf(BRACES, text, open);
  // Braces that are not as they should be are the parser's to explain.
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

/** Where a sticky expression ends that begins at a place; the place itself where it does not match. */
function endOf(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.test(text) ? pattern.lastIndex : from;
}
