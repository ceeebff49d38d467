// Text that is pasted from a web page or a chat has characters that look like YAML's own, or like nothing at all.
import { CST } from 'yaml';

import type { Problem } from './node.ts';
import { lexemesOf } from './parse-documents.ts';

/** Where a character stands. Quotes and blocks hold the user's text, in which nearly anything may be meant. */
type Place = 'plain' | 'text';

interface Oddity {
  /** Matches the character itself. */
  readonly pattern: RegExp;
  readonly places: readonly Place[];
  readonly what: string;
  readonly remedy: string;
}

const SPACE = String.raw`[^\P{Z} ]`;
const HIDDEN = String.raw`[\p{Cf}\0-\x08\v\f\x0e-\x1f\x7f-\x9f]`;
const QUOTE = '[‘’‚“”„«»]';
/** The start of a line, and what follows a colon or a dash, decide the structure. So does the end of a key or value. */
const atEdge = (character: string): string =>
  String.raw`(?<=^[ \t]{0,200}|[:\-])${character}|${character}(?=[ \t]{0,200}$|[:#])`;

function oddities(isProse: boolean): readonly Oddity[] {
  const of = (source: string, places: readonly Place[], what: string, remedy: string): Oddity => ({
    pattern: new RegExp(source, 'gmu'),
    places,
    what,
    remedy,
  });
  const invisible = (character: string, what: string, remedy: string): Oddity =>
    isProse ? of(atEdge(character), ['plain'], what, remedy) : of(character, ['plain', 'text'], what, remedy);
  return [
    invisible(SPACE, 'a non-breaking or other special space', 'replace it with a plain space'),
    invisible(HIDDEN, 'an invisible character', 'delete it'),
    of(`^${QUOTE}${isProse ? `(?=.{0,500}${QUOTE}$)` : ''}`, ['plain'], 'a typographic quote', `write " or '`),
    of(`(?<=[=~] ?)${QUOTE}`, ['plain', 'text'], 'a typographic quote', `write " or '`),
    of(String.raw`(?<=^ {0,200})[‐-―−•](?=\s)`, ['plain'], 'a typographic dash or bullet', 'write -'),
    of('^```', ['plain'], 'a Markdown fence', 'delete the line'),
    of(String.raw`(?<=^ {0,200}\w{1,100})：`, ['plain'], 'a full-width colon', 'write : and a space'),
    of(
      String.raw`(?<=[a-z_])[аеорсухіο](?![\p{sc=Cyrl}\p{sc=Grek}])|[аеорсухіο](?=[a-z_])`,
      ['plain'],
      'a Cyrillic or Greek letter in a Latin word',
      'type the word again',
    ),
  ];
}

const IN_SETTINGS = oddities(false);
const IN_PROSE = oddities(true);
/** A file that is indented with such characters has one on every line. */
const MAX_REPORTED = 5;

/**
 * Finds characters that were probably not meant, at most one for each line. Comments are passed over.
 *
 * @param content `prose` if values may be sentences, which can contain special spaces and quotes on purpose
 */
export function oddCharacters(text: string, content: 'prose' | 'settings'): readonly Problem[] {
  if (!/[^\t\n\r -~]|^```/mu.test(text)) return [];
  const found = new Map<number, Problem>();
  for (const { source, offset, place } of scalarsOf(text)) {
    for (const { pattern, places, what, remedy } of content === 'prose' ? IN_PROSE : IN_SETTINGS) {
      for (const match of places.includes(place) ? source.matchAll(pattern) : []) {
        const before = text.slice(0, offset + match.index).split('\n');
        const code = (match[0].codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(4, '0');
        const at = { line: before.length, column: (before.at(-1)?.length ?? 0) + 1 };
        if (!found.has(at.line)) found.set(at.line, { ...at, message: `here is ${what} (U+${code}): ${remedy}` });
        if (found.size === MAX_REPORTED) return [...found.values()];
      }
    }
  }
  return [...found.values()];
}

/** The lexer also gets through a file that does not parse. */
function* scalarsOf(text: string): Generator<{ source: string; offset: number; place: Place }> {
  let offset = 0;
  let isScalar = false;
  let isBlock = false;
  for (const source of lexemesOf(text)) {
    if (!isScalar && [CST.SCALAR, CST.DOCUMENT, CST.FLOW_END].includes(source)) {
      isScalar = source === CST.SCALAR;
      continue;
    }
    const type = isScalar ? 'scalar' : CST.tokenType(source);
    if (type?.endsWith('scalar') ?? true) {
      const isQuoted = type !== null && type !== 'scalar';
      yield { source, offset, place: isQuoted || (isScalar && isBlock) ? 'text' : 'plain' };
    }
    isBlock = type === 'block-scalar-header' || (isBlock && !isScalar);
    isScalar = false;
    offset += source.length;
  }
}

type Read =
  | { readonly ok: true; readonly warnings: readonly Problem[] }
  | { readonly ok: false; readonly problems: readonly Problem[] };

/** Adds a file's odd characters to its warnings, or puts them before its problems, of which they are the likely cause. */
export function withOddCharacters<Outcome extends Read>(text: string, outcome: Outcome): Outcome {
  const odd = oddCharacters(text, 'prose');
  if (outcome.ok) return { ...outcome, warnings: [...odd, ...outcome.warnings] };
  return { ...outcome, problems: [...odd, ...outcome.problems] };
}
