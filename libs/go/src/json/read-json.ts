import { Buffer } from 'node:buffer';

import { failure, type Outcome, success } from '../outcome.ts';
import { quote } from '../strconv/quote.ts';

/** A parsed request body. The error is Go's. */
export type JsonBody =
  | { readonly kind: 'empty' }
  | { readonly kind: 'value'; readonly value: unknown }
  | { readonly kind: 'malformed'; readonly error: string };

/** Parses the first JSON value of a body and ignores the rest, like Go's decoder. */
export function readJson(bytes: Buffer): JsonBody {
  const text = bytes.toString('utf8');
  try {
    return { kind: 'value', value: JSON.parse(text) as unknown };
  } catch {
    return readFirst(text);
  }
}

function readFirst(text: string): JsonBody {
  if (/^[ \t\r\n]*$/.test(text)) return { kind: 'empty' };
  const end = endOfFirstValue(text);
  if (!end.ok) return { kind: 'malformed', error: end.error };
  return { kind: 'value', value: JSON.parse(text.slice(0, end.value)) as unknown };
}

const [QUOTE, BACKSLASH, COLON, COMMA, BRACKET, BRACE] = Buffer.from('"\\:,[{');

/** V8 hashes a longer name by its length alone, so parsing thousands of them takes seconds. */
const MAX_HASHED_LENGTH = 16_383;
const VALUES_PER_LONG_NAME = 4096;

/** Counts the items and members of a JSON text without building them. A member with a huge name counts as many. */
export function countValues(bytes: Buffer): number {
  let count = 0;
  let isInText = false;
  let textAt = 0;
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === BACKSLASH) at++;
    else if (byte === QUOTE) {
      isInText = !isInText;
      if (isInText) textAt = at;
    } else if (isInText) continue;
    else if (byte === COMMA || byte === BRACKET || byte === BRACE) count++;
    else if (byte === COLON && at - textAt > MAX_HASHED_LENGTH) count += VALUES_PER_LONG_NAME;
  }
  return count;
}

const SPACES = ' \t\r\n';
const DIGITS = '0123456789';
/** The text may end within an escape sequence. */
const ESCAPE_OR_START = /^\\(?:["\\/bfnrt]|u[\da-fA-F]*)?$/u;

class JsonSyntaxError extends Error {}

/**
 * Scans the first value of a JSON text and returns its end offset. Syntax errors use the wording of
 * `encoding/json` in Go 1.27.
 */
export function endOfFirstValue(text: string): Outcome<number> {
  try {
    return success(new JsonScanner(text).run());
  } catch (error) {
    if (error instanceof JsonSyntaxError) return failure(error.message);
    throw error;
  }
}

class JsonScanner {
  readonly #text: string;
  /** The closing brackets of the open objects and arrays. A body can nest deeper than the call stack. */
  readonly #open: string[] = [];
  #at = 0;

  constructor(text: string) {
    this.#text = text;
  }

  run(): number {
    do {
      if (this.#open.at(-1) === '}') this.#key();
      this.#skip(SPACES);
      if (this.#accept('{')) this.#begin('}');
      else if (this.#accept('[')) this.#begin(']');
      else {
        this.#scalar();
        this.#endValue();
      }
    } while (this.#open.length > 0);
    return this.#at;
  }

  #begin(closer: string): void {
    this.#skip(SPACES);
    if (this.#accept(closer)) this.#endValue();
    else this.#open.push(closer);
  }

  /** Reads the brackets that close after a value, and the comma before the next one. */
  #endValue(): void {
    for (let closer = this.#open.at(-1); closer !== undefined; closer = this.#open.at(-1)) {
      this.#skip(SPACES);
      if (this.#accept(',')) return;
      this.#expect(closer, closer === '}' ? 'after object key:value pair' : 'after array element');
      this.#open.pop();
    }
  }

  #key(): void {
    this.#skip(SPACES);
    this.#expect('"', 'looking for beginning of object key string');
    this.#restOfString();
    this.#skip(SPACES);
    this.#expect(':', 'after object key');
  }

  #scalar(): void {
    const literal = ['true', 'false', 'null'].find((word) => this.#text.startsWith(word.charAt(0), this.#at));
    if (literal !== undefined) {
      for (const letter of literal) this.#expect(letter, `in literal ${literal} (expecting '${letter}')`);
    } else if (this.#accept('"')) this.#restOfString();
    else this.#number();
  }

  #restOfString(): void {
    while (!this.#accept('"')) {
      if (this.#text.charAt(this.#at) < ' ') throw this.#error('in string');
      if (this.#text.charAt(this.#at) === '\\') this.#escape();
      else this.#at++;
    }
  }

  #escape(): void {
    const length = this.#text.charAt(this.#at + 1) === 'u' ? 6 : 2;
    const escape = this.#text.slice(this.#at, this.#at + length);
    if (!ESCAPE_OR_START.test(escape))
      throw new JsonSyntaxError(`invalid escape sequence ${quoteText(escape)} in string`);
    this.#at += length;
  }

  #number(): void {
    const where = this.#accept('-') ? 'in numeric literal' : 'looking for beginning of value';
    // Only a decimal point or an exponent may follow a leading zero.
    if (!this.#accept('0')) this.#digits(where);
    if (this.#accept('.')) this.#digits('in numeric literal');
    if (!this.#accept('eE')) return;
    this.#accept('-+');
    this.#digits('in numeric literal');
  }

  #digits(where: string): void {
    this.#expect(DIGITS, where);
    this.#skip(DIGITS);
  }

  /** Reads the next character if it is one of these. */
  #accept(characters: string): boolean {
    const matches = this.#at < this.#text.length && characters.includes(this.#text.charAt(this.#at));
    if (matches) this.#at++;
    return matches;
  }

  #skip(characters: string): void {
    while (this.#accept(characters));
  }

  #expect(characters: string, where: string): void {
    if (!this.#accept(characters)) throw this.#error(where);
  }

  #error(where: string): JsonSyntaxError {
    const [found] = this.#text.slice(this.#at, this.#at + 2);
    return new JsonSyntaxError(
      found === undefined ? 'unexpected EOF' : `invalid character ${quoteCharacter(found)} ${where}`,
    );
  }
}

function quoteText(text: string): string {
  return /[`\s\p{C}]/u.test(text) ? quote(text) : `\`${text}\``;
}

function quoteCharacter(character: string): string {
  if (character === "'") return String.raw`'\''`;
  if (character === '"') return `'"'`;
  return `'${quote(character).slice(1, -1)}'`;
}
