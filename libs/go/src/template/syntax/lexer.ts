import { type Position, TemplateError, type TemplateFile } from '../values/errors.ts';

export interface Token {
  readonly kind: 'text' | 'open' | 'close' | 'eof' | (typeof PATTERNS)[number][0];
  readonly text: string;
  readonly at: Position;
  /** Whether whitespace precedes the token. */
  readonly spaced: boolean;
}

const PATTERNS = [
  ['string', /"(?:\\[^\n]|[^"\\\n])*"|`[^`]*`/uy],
  ['character', /'(?:\\[^\n]|[^'\\\n])*'/uy],
  ['number', /(?:[-+]|\.?\d)(?:[eEpP][-+]|[\w.])*/uy],
  ['variable', /\$[\p{L}\p{Nd}_]*/uy],
  ['field', /\.[\p{L}\p{Nd}_]+/uy],
  ['word', /[\p{L}\p{Nd}_]+/uy],
  ['symbol', /:=|[.=()|,]/uy],
] as const;

const UNTERMINATED: ReadonlyMap<string, string> = new Map([
  ['"', 'unterminated quoted string'],
  ['`', 'unterminated raw quoted string'],
  ["'", 'unterminated character constant'],
]);

const OPEN = /\{\{(?:-[ \t\r\n])?/uy;
/** A trim marker takes the whitespace after the action with it. */
const CLOSE = /[ \t\r\n]-\}\}[ \t\r\n]*|\}\}/uy;

/** Splits a template into tokens. Comments are dropped and trim markers applied. */
export function tokenize(source: TemplateFile): Token[] {
  const { text } = source;
  const tokens: Token[] = [];
  for (let offset = 0; offset < text.length;) {
    const found = text.indexOf('{{', offset);
    const start = found === -1 ? text.length : found;
    const open = matchAt(OPEN, text, start) ?? '';
    let end = start;
    if (open.length > 2) while (end > offset && isSpace(text[end - 1])) end--;
    if (end > offset)
      tokens.push({ kind: 'text', text: text.slice(offset, end), at: { source, offset }, spaced: false });
    if (found === -1) break;
    const at = { source, offset: start };
    const inside = start + open.length;
    offset = text.startsWith('/*', inside) ? skipComment(at, inside) : readAction(at, inside, tokens);
  }
  return tokens;
}

function skipComment(open: Position, inside: number): number {
  const end = open.source.text.indexOf('*/', inside + 2);
  if (end === -1) throw new TemplateError(open, 'unclosed comment');
  const close = matchAt(CLOSE, open.source.text, end + 2);
  if (close === undefined) throw new TemplateError(open, 'comment ends before closing delimiter');
  return end + 2 + close.length;
}

/** Appends an action's tokens and returns the offset after it. */
function readAction(open: Position, inside: number, tokens: Token[]): number {
  const { source } = open;
  tokens.push({ kind: 'open', text: '{{', at: open, spaced: false });
  for (let offset = inside; offset < source.text.length;) {
    const close = matchAt(CLOSE, source.text, offset);
    if (close !== undefined) {
      tokens.push({ kind: 'close', text: '}}', at: { source, offset }, spaced: false });
      return offset + close.length;
    }
    if (isSpace(source.text[offset])) {
      offset++;
    } else {
      const token = readToken({ source, offset });
      tokens.push(token);
      offset += token.text.length;
    }
  }
  throw new TemplateError(open, 'unclosed action');
}

function readToken(at: Position): Token {
  const { source, offset } = at;
  for (const [kind, pattern] of PATTERNS) {
    const text = matchAt(pattern, source.text, offset);
    if (text !== undefined) return { kind, text, at, spaced: isSpace(source.text[offset - 1]) };
  }
  const character = String.fromCodePoint(source.text.codePointAt(offset) ?? 0);
  throw new TemplateError(at, UNTERMINATED.get(character) ?? `unexpected ${JSON.stringify(character)} in command`);
}

function matchAt(pattern: RegExp, text: string, offset: number): string | undefined {
  pattern.lastIndex = offset;
  return pattern.exec(text)?.[0];
}

function isSpace(character: string | undefined): boolean {
  return character === ' ' || character === '\n' || character === '\t' || character === '\r';
}
