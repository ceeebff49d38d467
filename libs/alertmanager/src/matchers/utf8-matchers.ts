import { unquote } from '@tandem/go/strconv';
import { createMatcher, failure, type Matcher, type MatchType, type Outcome, success } from '@tandem/prometheus/series';

import { RESERVED } from './matcher.ts';

const OPERATORS: readonly TokenKind[] = ['=', '!=', '=~', '!~'];
const TEXTS: readonly TokenKind[] = ['quoted', 'unquoted'];

class MatcherSyntaxError extends Error {}

/**
 * Parses the UTF-8 syntax `{name="value", …}`. Braces are optional, and names and values need quotes only if they
 * contain reserved characters. Errors start with a column range. SPEC.md has the state table.
 */
export function parseUtf8Matchers(input: string): Outcome<readonly Matcher[]> {
  try {
    return success(new Utf8Parser(input).parse());
  } catch (error) {
    if (error instanceof MatcherSyntaxError) return failure(error.message);
    throw error;
  }
}

class Utf8Parser {
  readonly #tokens: Iterator<Token, Token>;
  #next: Token;
  /** The column after the last consumed token. */
  #column = 0;

  constructor(input: string) {
    this.#tokens = tokenize(input);
    this.#next = this.#tokens.next().value;
  }

  parse(): readonly Matcher[] {
    const matchers: Matcher[] = [];
    const isBraced = this.#accept('{');
    if (this.#isAt(['error'])) throw new MatcherSyntaxError(describe(this.#next));
    while (!this.#isAt(['}', 'end'])) {
      matchers.push(this.#matcher());
      this.#expect([',', '}', 'end'], 'expected a comma or close brace');
      if (this.#accept(',')) this.#expect(['}', ...TEXTS, 'end'], 'expected a matcher or close brace after comma');
    }
    if (this.#accept('}') !== isBraced) {
      const problem = isBraced ? 'end of input: expected close brace' : '}: expected opening brace';
      throw new MatcherSyntaxError(`0:${this.#column}: ${problem}`);
    }
    if (!this.#isAt(['end'])) throw new MatcherSyntaxError(`${describe(this.#next)}: expected end of input`);
    return matchers;
  }

  #matcher(): Matcher {
    const name = this.#text('expected label name');
    this.#expect(OPERATORS, "expected an operator such as '=', '!=', '=~' or '!~'");
    const type = this.#consume().kind as MatchType;
    const matcher = createMatcher(type, name, this.#text('expected label value'));
    if (!matcher.ok) throw new MatcherSyntaxError(`failed to create matcher: ${matcher.error}`);
    return matcher.value;
  }

  #text(expected: string): string {
    this.#expect(TEXTS, expected);
    const token = this.#consume();
    const text = token.kind === 'unquoted' ? token.text : unquote(token.text);
    if (text === undefined) throw new MatcherSyntaxError(`${describe(token)}: invalid input`);
    return text;
  }

  #isAt(kinds: readonly TokenKind[]): boolean {
    return kinds.includes(this.#next.kind);
  }

  #expect(kinds: readonly TokenKind[], expected: string): void {
    if (this.#isAt(kinds)) return;
    const { kind, text } = this.#next;
    const found =
      kind === 'end' ? 'end of input' : describe(this.#next, kind === 'error' ? text : `unexpected ${text}`);
    throw new MatcherSyntaxError(`${found}: ${expected}`);
  }

  #accept(kind: TokenKind): boolean {
    const matches = this.#isAt([kind]);
    if (matches) this.#consume();
    return matches;
  }

  #consume(): Token {
    const token = this.#next;
    this.#next = this.#tokens.next().value;
    this.#column = token.end;
    return token;
  }
}

function describe(token: Token, text = token.text): string {
  return `${token.start}:${token.end}: ${text}`;
}

type TokenKind = '{' | '}' | ',' | MatchType | 'quoted' | 'unquoted' | 'end' | 'error';

/** Columns count characters from 0, and `end` is exclusive. The text of an error says what is wrong. */
interface Token {
  readonly kind: TokenKind;
  readonly text: string;
  readonly start: number;
  readonly end: number;
}

const SIGN = '[{},]|=~?|![=~]';
const QUOTED = String.raw`"[^"\\]*(?:\\[^][^"\\]*)*"`;
const UNQUOTED = `[^${RESERVED.source.slice(1)}+`;
/** The last group takes what is no token: a quoted text that does not end, or a stray character. */
const TOKEN = new RegExp(String.raw`(\p{White_Space}+)|(${SIGN})|(${QUOTED})|(${UNQUOTED})|("[^]*|[^])`, 'gu');

function* tokenize(input: string): Generator<Token, Token> {
  let end = 0;
  for (const { 0: text, 1: spaces, 2: sign, 3: quoted, 4: unquoted, index } of input.matchAll(TOKEN)) {
    const start = end;
    end += Array.from(text).length;
    if (sign !== undefined) yield { kind: sign as TokenKind, text, start, end };
    else if (quoted !== undefined) yield { kind: 'quoted', text, start, end };
    else if (unquoted !== undefined) yield { kind: 'unquoted', text, start, end };
    else if (spaces === undefined)
      return { kind: 'error', text: strayProblem(text, index === input.length - 1), start, end };
  }
  return { kind: 'end', text: '', start: end, end };
}

function strayProblem(text: string, isLast: boolean): string {
  if (text === '!') return `${isLast ? 'unexpected end of input,' : '!:'} expected one of '=~'`;
  return `${text}: ${text.startsWith('"') ? 'missing end "' : 'invalid input'}`;
}
