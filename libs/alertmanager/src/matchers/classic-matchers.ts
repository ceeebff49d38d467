import { allOf } from '@tandem/go/outcome';
import { createMatcher, failure, type Matcher, type MatchType, type Outcome } from '@tandem/prometheus/series';

/** Matches the name and operator. `=~` must come before `=`, or the `~` would become part of the value. */
const HEAD = /^[\t\n\f\r ]*([A-Za-z_:][\w:]*)[\t\n\f\r ]*(=~|=|!=|!~)/;
const BLANK: ReadonlySet<string> = new Set(['\t', '\n', '\f', '\r', ' ']);

/**
 * Parses the matcher syntax from before Alertmanager 0.27. Names are unquoted, and quotes around values are optional.
 * One leading `{` and one trailing `}` are ignored, even if unbalanced.
 */
export function parseClassicMatchers(input: string): Outcome<readonly Matcher[]> {
  return allOf(split(input.replace(/^\{/u, '').replace(/\}$/u, '')), parseClassicMatcher);
}

/** Splits at commas outside quotes and drops a blank last item. */
function split(input: string): readonly string[] {
  const pieces: string[] = [];
  let piece = '';
  let quoted = false;
  let escaped = false;
  for (const character of input) {
    if (character === ',' && !quoted) {
      pieces.push(piece);
      piece = '';
      continue;
    }
    if (character === '"' && !escaped) quoted = !quoted;
    // Like in Alertmanager, a quoted comma does not end a pending escape.
    if (character === '\\') escaped = !escaped;
    else if (character !== ',') escaped = false;
    piece += character;
  }
  const last = piece.trim();
  return last === '' ? pieces : [...pieces, last];
}

export function parseClassicMatcher(input: string): Outcome<Matcher> {
  const match = HEAD.exec(input);
  if (match === null) return failure(`bad matcher format: ${input}`);
  const [head, name = '', type = '='] = match;
  const raw = trimBlanks(input.slice(head.length));
  const value = unescapeValue(raw);
  if (value === undefined) return failure(`matcher value contains unescaped double quote: ${raw}`);
  return createMatcher(type as MatchType, name, value);
}

/** Uses loops because a regular expression anchored at the end would take quadratic time on runs of spaces. */
function trimBlanks(text: string): string {
  let from = 0;
  let to = text.length;
  while (from < to && BLANK.has(text.charAt(from))) from++;
  while (to > from && BLANK.has(text.charAt(to - 1))) to--;
  return text.slice(from, to);
}

/** Returns `undefined` for an unescaped or unbalanced quote. An unknown escape keeps its backslash. */
function unescapeValue(raw: string): string | undefined {
  const isQuoted = raw.startsWith('"');
  const withoutEscapes = raw.replaceAll(/\\[^]/g, '_');
  if (!(isQuoted ? /^"[^"]*"$/ : /^[^"]*$/).test(withoutEscapes)) return undefined;
  return (isQuoted ? raw.slice(1, -1) : raw).replaceAll(/\\([n"\\])/g, (_, letter: string) =>
    letter.replace('n', '\n'),
  );
}
