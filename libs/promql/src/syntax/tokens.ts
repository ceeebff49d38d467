import { readQuoted } from '@tandem/go/strconv';
import { parsePrometheusDuration } from '@tandem/go/time';

import type { Span } from './expression.ts';
import { fail } from './problem.ts';

/** A word is a keyword or a name, depending on where it stands. */
export interface Token extends Span {
  readonly kind: 'word' | 'number' | 'duration' | 'string' | 'symbol' | 'end';
  readonly text: string;
}

const SPACE_AND_COMMENTS = /(?:[ \t\r\n]+|#[^\r\n]*)*/uy;
const NAME = /[\p{L}_:][\p{L}\w:.]*/uy;
/** A colon divides a subquery's range from its step, and no label name has one. */
const NAME_WITHOUT_COLON = /[\p{L}_][\p{L}\w.]*/uy;
const NUMBER = /(?:0x[\da-f_]+|(?:\d[\d_]*\.?|\.\d)[\d_]*(?:e[+-]?[\d_]+)?)(?![\w.])/iuy;
const DURATION = /\.?\d[\w.]*/uy;
const SYMBOL = /[=!]~|[=!<>]=|[<>]\/|[-+*/%^<>=@,:(){}[\]]/uy;

/** Reads the tokens of PromQL one at a time, so that the first mistake in the text is the one reported. */
export class Tokens {
  readonly #source: string;
  #next: Token | undefined;
  #isInBrackets = false;
  #isInBraces = false;
  /** The end of the last token that was taken. */
  end = 0;

  constructor(source: string) {
    this.#source = source;
  }

  get next(): Token {
    return (this.#next ??= this.#scan());
  }

  /** The next symbol, or the next word in lower case as keywords are matched. It is empty for other tokens. */
  get keyword(): string {
    const { kind, text } = this.next;
    return kind === 'word' || kind === 'symbol' ? text.toLowerCase() : '';
  }

  /** Whether a parenthesis follows the next token. */
  get isCall(): boolean {
    return this.#source.charAt(matchEnd(SPACE_AND_COMMENTS, this.#source, this.next.to)) === '(';
  }

  take(): Token {
    const token = this.next;
    this.#next = undefined;
    this.end = token.to;
    if (token.text === '[' || token.text === ']') this.#isInBrackets = token.text === '[';
    if (token.text === '{' || token.text === '}') this.#isInBraces = token.text === '{';
    return token;
  }

  /** Takes the next token if it is one of these keywords or symbols, and returns which. */
  accept<const Keyword extends string>(...keywords: readonly Keyword[]): Keyword | undefined {
    const found = keywords.find((keyword) => keyword === this.keyword);
    if (found !== undefined) this.take();
    return found;
  }

  expect<const Keyword extends string>(...keywords: readonly Keyword[]): Keyword {
    return this.accept(...keywords) ?? this.unexpected();
  }

  /** Reads items with commas between them, and perhaps after them, up to and including a closing symbol. */
  list<Item>(closing: string, read: () => Item): Item[] {
    const items: Item[] = [];
    while (this.accept(closing) === undefined) {
      items.push(read());
      if (this.keyword !== closing) this.expect(',');
    }
    return items;
  }

  /** Takes a string and unquotes it. */
  string(): string {
    if (this.next.kind !== 'string') this.unexpected();
    return this.#unquote(this.take().from).text;
  }

  /** Takes `1.5e3`, `0x1f`, `017` (octal), `Inf`, `NaN`, or a duration (`1h30m`) as seconds. */
  number(): number {
    if (this.next.kind !== 'number' && this.next.kind !== 'duration') this.unexpected();
    const token = this.take();
    const value = token.kind === 'number' ? parseNumber(token.text) : parseSeconds(token.text);
    return value ?? fail(`bad number or duration syntax: "${token.text}"`, token);
  }

  /** Fails at the next token, and describes it as Prometheus does. */
  unexpected(): never {
    return fail(`unexpected ${describe(this.next, this.#isInBraces)}`, this.next);
  }

  #scan(): Token {
    const source = this.#source;
    const from = matchEnd(SPACE_AND_COMMENTS, source, this.end);
    const upTo = (kind: Token['kind'], to: number): Token => ({ kind, text: source.slice(from, to), from, to });
    if (from === source.length) return upTo('end', from);
    if ('"\'`'.includes(source.charAt(from))) return upTo('string', this.#unquote(from).end);
    const word = upTo(
      'word',
      matchEnd(this.#isInBrackets || this.#isInBraces ? NAME_WITHOUT_COLON : NAME, source, from),
    );
    if (word.to > from) return !this.#isInBraces && /^(?:inf|nan)$/iu.test(word.text) ? upTo('number', word.to) : word;
    for (const [kind, pattern] of [
      ['number', NUMBER],
      ['duration', DURATION],
      ['symbol', SYMBOL],
    ] as const) {
      const to = matchEnd(pattern, source, from);
      if (to > from) return upTo(kind, to);
    }
    const character = String.fromCodePoint(source.codePointAt(from) ?? 0);
    // A non-breaking space pasted from a web page would not show.
    const shown = character.replace(/[\p{Z}\p{C}]/u, (one) => `\\u${one.charCodeAt(0).toString(16).padStart(4, '0')}`);
    return fail(`unexpected character: '${shown}'`, { from, to: from + character.length });
  }

  #unquote(from: number): { readonly text: string; readonly end: number } {
    const result = readQuoted(this.#source, from);
    return result.ok ? result : fail(result.problem, { from: result.at, to: result.at + 1 });
  }
}

/** Returns the end of a sticky pattern's match, or `from` if it does not match. */
function matchEnd(pattern: RegExp, text: string, from: number): number {
  pattern.lastIndex = from;
  return pattern.test(text) ? pattern.lastIndex : from;
}

function parseNumber(written: string): number | undefined {
  const text = written.toLowerCase();
  if (text === 'inf' || text === 'nan') return text === 'inf' ? Infinity : NaN;
  // An underscore must stand between digits.
  if ((text.startsWith('0x') ? /_(?![\da-f])/u : /_(?!\d)|\D_/u).test(text)) return undefined;
  const digits = text.replaceAll('_', '');
  const value = /^0[0-7]+$/u.test(digits) ? Number.parseInt(digits, 8) : Number(digits);
  return Number.isFinite(value) ? value : undefined;
}

function parseSeconds(text: string): number | undefined {
  const duration = parsePrometheusDuration(text);
  return duration.ok ? duration.value / 1000 : undefined;
}

function describe({ kind, text }: Token, isInBraces: boolean): string {
  if (kind === 'end') return 'end of input';
  if (kind === 'symbol') return /^[(){}[\],:=]$/u.test(text) ? `"${text}"` : `<op:${text}>`;
  if (kind !== 'word') return `${kind} ${JSON.stringify(text)}`;
  if (isInBraces) return `identifier "${text}"`;
  if (/^(?:and|or|unless|atan2|bitand|bitor|bitxor)$/iu.test(text)) return `<op:${text}>`;
  return /^(?:offset|by|without|on|ignoring|group_left|group_right|bool)$/iu.test(text)
    ? `<${text}>`
    : `identifier "${text}"`;
}
