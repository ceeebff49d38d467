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

const ESCAPES = '"\\/bfnrt';
const LITERALS: ReadonlyMap<string, string> = new Map([
  ['t', 'true'],
  ['f', 'false'],
  ['n', 'null'],
]);
const UNEXPECTED_END = 'unexpected EOF';

type Expectation = 'value' | 'first-element' | 'first-key' | 'key' | 'colon' | 'after';

/**
 * Scans the first value of a JSON text and returns its end offset. Syntax errors use the wording of Go's
 * `encoding/json`, which Alertmanager's clients know.
 */
export function endOfFirstValue(text: string): Outcome<number> {
  return new JsonScanner(text).run();
}

class JsonScanner {
  readonly #text: string;
  /** The closing brackets of the open objects and arrays. */
  readonly #open: ('}' | ']')[] = [];
  #at = 0;
  #expected: Expectation = 'value';

  constructor(text: string) {
    this.#text = text;
  }

  run(): Outcome<number> {
    for (;;) {
      if (this.#expected === 'after' && this.#open.length === 0) return success(this.#at);
      this.#skipSpace();
      const character = this.#text[this.#at];
      if (character === undefined) return failure(UNEXPECTED_END);
      const problem = this.#step(character);
      if (problem !== undefined) return failure(problem);
    }
  }

  #skipSpace(): void {
    while (' \t\r\n'.includes(this.#text[this.#at] ?? 'x')) this.#at++;
  }

  #step(character: string): string | undefined {
    switch (this.#expected) {
      case 'first-element':
        return character === ']' ? this.#close() : this.#value(character);
      case 'value':
        return this.#value(character);
      case 'first-key':
        return character === '}' ? this.#close() : this.#key(character);
      case 'key':
        return this.#key(character);
      case 'colon':
        return this.#consume(character, ':', 'value') ? undefined : invalid(character, 'after object key');
      case 'after':
        return this.#after(character);
    }
  }

  #after(character: string): string | undefined {
    const closer = this.#open.at(-1);
    if (character === closer) return this.#close();
    if (this.#consume(character, ',', closer === '}' ? 'key' : 'value')) return undefined;
    return invalid(character, closer === '}' ? 'after object key:value pair' : 'after array element');
  }

  #close(): string | undefined {
    this.#open.pop();
    this.#at++;
    this.#expected = 'after';
    return undefined;
  }

  #consume(character: string, expected: string, next: Expectation): boolean {
    if (character !== expected) return false;
    this.#at++;
    this.#expected = next;
    return true;
  }

  #key(character: string): string | undefined {
    if (character !== '"') return invalid(character, 'looking for beginning of object key string');
    const problem = this.#string();
    this.#expected = 'colon';
    return problem;
  }

  #value(character: string): string | undefined {
    if (this.#consume(character, '{', 'first-key')) return this.#opened('}');
    if (this.#consume(character, '[', 'first-element')) return this.#opened(']');
    this.#expected = 'after';
    if (character === '"') return this.#string();
    if (/[-\d]/.test(character)) return this.#number();
    const literal = LITERALS.get(character);
    return literal === undefined ? invalid(character, 'looking for beginning of value') : this.#literal(literal);
  }

  #opened(closer: '}' | ']'): string | undefined {
    this.#open.push(closer);
    return undefined;
  }

  #string(): string | undefined {
    this.#at++;
    for (;;) {
      const character = this.#next();
      if (character === undefined) return UNEXPECTED_END;
      if (character === '"') return undefined;
      if (character < ' ') return invalid(character, 'in string literal');
      const problem = character === '\\' ? this.#escape() : undefined;
      if (problem !== undefined) return problem;
    }
  }

  #escape(): string | undefined {
    const character = this.#next();
    if (character === undefined) return UNEXPECTED_END;
    if (ESCAPES.includes(character)) return undefined;
    if (character !== 'u') return invalid(character, 'in string escape code');
    for (let digits = 0; digits < 4; digits++) {
      const digit = this.#next();
      if (digit === undefined) return UNEXPECTED_END;
      if (!/[\dA-Fa-f]/.test(digit)) return invalid(digit, String.raw`in \u hexadecimal character escape`);
    }
    return undefined;
  }

  #number(): string | undefined {
    if (this.#text[this.#at] === '-') this.#at++;
    const problem = this.#text[this.#at] === '0' ? this.#zero() : this.#digits('in numeric literal');
    if (problem !== undefined) return problem;
    if (this.#text[this.#at] === '.') {
      this.#at++;
      const missing = this.#digits('after decimal point in numeric literal');
      if (missing !== undefined) return missing;
    }
    if (!/[eE]/.test(this.#text[this.#at] ?? '')) return undefined;
    this.#at++;
    if (/[-+]/.test(this.#text[this.#at] ?? '')) this.#at++;
    return this.#digits('in exponent of numeric literal');
  }

  /** Only a decimal point or an exponent may follow a leading zero. */
  #zero(): string | undefined {
    this.#at++;
    return undefined;
  }

  #digits(where: string): string | undefined {
    const first = this.#text[this.#at];
    if (first === undefined) return UNEXPECTED_END;
    if (!/\d/.test(first)) return invalid(first, where);
    while (/\d/.test(this.#text[this.#at] ?? '')) this.#at++;
    return undefined;
  }

  #literal(literal: string): string | undefined {
    for (const expected of literal) {
      const character = this.#next();
      if (character === undefined) return UNEXPECTED_END;
      if (character !== expected) return invalid(character, `in literal ${literal} (expecting '${expected}')`);
    }
    return undefined;
  }

  #next(): string | undefined {
    return this.#text[this.#at++];
  }
}

function invalid(character: string, where: string): string {
  return `invalid character ${quoteCharacter(character)} ${where}`;
}

/** Go scans bytes, so it reports only the first byte of a non-ASCII character. */
function quoteCharacter(character: string): string {
  if (character === "'") return String.raw`'\''`;
  if (character === '"') return `'"'`;
  const byte = Buffer.from(character, 'utf8')[0] ?? 0;
  return `'${quote(String.fromCharCode(byte)).slice(1, -1)}'`;
}
