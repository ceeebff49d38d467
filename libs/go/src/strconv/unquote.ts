import { Buffer, isUtf8 } from 'node:buffer';

/** The unquoted string and its end offset, or an error and its offset. */
type Unquoted<Text> =
  | { readonly ok: true; readonly text: Text; readonly end: number }
  | { readonly ok: false; readonly problem: string; readonly at: number };

/** Go's single-letter escapes. */
const LETTERS: ReadonlyMap<string, string> = new Map([
  ['a', '\u0007'],
  ['b', '\b'],
  ['f', '\f'],
  ['n', '\n'],
  ['r', '\r'],
  ['t', '\t'],
  ['v', '\v'],
  ['\\', '\\'],
]);
/** Numeric escapes: `\x41`, `\101`, `\u0041`, `\U00000041`. */
const NUMBERED = /\\(?:x([0-9a-fA-F]{2})|([0-3][0-7]{2})|u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8}))/uy;

/**
 * Reads a string literal as PromQL has them. `"…"` and `'…'` support Go's escapes, and `` `…` `` is raw. Escaped bytes
 * that are not UTF-8 become U+FFFD.
 */
export function readQuoted(source: string, from: number): Unquoted<string> {
  if (source.charAt(from) === '`') return readRaw(source, from);
  const read = readBytes(source, from);
  return read.ok ? { ...read, text: read.text.toString() } : read;
}

/**
 * Unquotes a double-quoted string like Go's `strconv.Unquote`. Returns `undefined` if the syntax is invalid or the
 * result is not UTF-8.
 */
export function unquote(quoted: string): string | undefined {
  const bytes = unquoteBytes(quoted);
  return bytes !== undefined && isUtf8(bytes) ? bytes.toString() : undefined;
}

/** Like `unquote`, but the result may be any bytes. */
export function unquoteBytes(quoted: string): Buffer | undefined {
  const read = quoted.startsWith('"') ? readBytes(quoted, 0) : undefined;
  return read?.ok === true && read.end === quoted.length ? read.text : undefined;
}

/** Hex and octal escapes denote bytes, so several of them may form one character. */
function readBytes(source: string, from: number): Unquoted<Buffer> {
  const quote = source.charAt(from);
  const parts: Buffer[] = [];
  for (let at = from + 1; at < source.length;) {
    const character = source.charAt(at);
    if (character === quote) return { ok: true, text: Buffer.concat(parts), end: at + 1 };
    if (character === '\n') break;
    const piece = character === '\\' ? readEscape(source, at, quote) : readPlain(source, at, quote);
    if (piece === undefined) return { ok: false, problem: 'invalid escape sequence', at };
    parts.push(piece.bytes);
    at = piece.end;
  }
  return { ok: false, problem: 'unterminated quoted string', at: from };
}

function readRaw(source: string, from: number): Unquoted<string> {
  const end = source.indexOf('`', from + 1);
  if (end === -1) return { ok: false, problem: 'unterminated quoted string', at: from };
  return { ok: true, text: source.slice(from + 1, end), end: end + 1 };
}

interface Piece {
  readonly bytes: Buffer;
  readonly end: number;
}

function readPlain(source: string, from: number, quote: string): Piece {
  let end = from;
  while (end < source.length && ![quote, '\\', '\n'].includes(source.charAt(end))) end++;
  return { bytes: Buffer.from(source.slice(from, end)), end };
}

function readEscape(source: string, from: number, quote: string): Piece | undefined {
  const letter = source.charAt(from + 1);
  const character = letter === quote ? quote : LETTERS.get(letter);
  if (character !== undefined) return { bytes: Buffer.from(character), end: from + 2 };
  NUMBERED.lastIndex = from;
  const match = NUMBERED.exec(source);
  const bytes = match === null ? undefined : numberedBytes(match);
  return bytes === undefined ? undefined : { bytes, end: NUMBERED.lastIndex };
}

function numberedBytes([, byte, octal, short, long]: RegExpExecArray): Buffer | undefined {
  if (byte !== undefined) return Buffer.of(Number.parseInt(byte, 16));
  if (octal !== undefined) return Buffer.of(Number.parseInt(octal, 8));
  const code = Number.parseInt(short ?? long ?? '', 16);
  const isCharacter = code <= 0x10ffff && (code < 0xd800 || code > 0xdfff);
  return isCharacter ? Buffer.from(String.fromCodePoint(code)) : undefined;
}
