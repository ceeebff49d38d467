import { Buffer } from 'node:buffer';

import { endOfFirstValue } from './json-syntax.ts';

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

const [QUOTE, BACKSLASH, COMMA, BRACKET, BRACE] = Buffer.from('"\\,[{');

/** Counts the items and members of a JSON text without building them. */
export function countValues(bytes: Buffer): number {
  let [count, isInText] = [0, false];
  for (let at = 0; at < bytes.length; at++) {
    const byte = bytes[at];
    if (byte === BACKSLASH) at++;
    else if (byte === QUOTE) isInText = !isInText;
    else if (!isInText && (byte === COMMA || byte === BRACKET || byte === BRACE)) count++;
  }
  return count;
}
