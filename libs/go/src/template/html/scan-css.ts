import { afterUrlText, type Context, findUnescaped, type Transition } from './context.ts';

const OPENER = /(?<![\w\u0080-\uffff-])url[ \t\n\f\r]*\([ \t\n\f\r]*(["']?)|["']|\/[/*]/i;
const BARE_URL_ENDS = [')', ' ', '\t', '\n', '\f', '\r'];

/** Resolves backslash escapes. Six hex digits count only if they are a code point. */
export function decodeCss(text: string): string {
  return text.replace(
    /\\(?:((?:0[\da-f]|10)[\da-f]{4}|[\da-f]{1,5})(?:\r\n|[ \t\n\f\r])?|(.?))/gis,
    (_, hex: string | undefined, character: string) =>
      hex === undefined ? character : String.fromCodePoint(parseInt(hex, 16)).replace(/\p{Cs}/u, '\ufffd'),
  );
}

export function scanCss(context: Context, text: string): Transition {
  const found = OPENER.exec(text);
  if (!found) return [context, text.length];
  const [token, urlQuote] = found;
  const length = found.index + token.length;
  if (urlQuote !== undefined) return [{ ...context, state: 'CSS URL', quote: urlQuote }, length];
  if (token.length === 1) return [{ ...context, state: 'CSS string', quote: token }, length];
  return [{ ...context, state: token === '/*' ? 'CSS block comment' : 'CSS line comment' }, length, token.length];
}

/** Any CSS string may be used as a URL, so both are read alike. */
export function scanCssString(context: Context, text: string): Transition {
  const end = findUnescaped(text, context.quote === '' ? BARE_URL_ENDS : [context.quote]);
  if (end < 0) return [afterUrlText(context, decodeCss(text)), text.length];
  return [{ ...context, state: 'CSS', quote: '' }, end + 1];
}
