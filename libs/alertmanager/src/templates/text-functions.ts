import { Buffer } from 'node:buffer';

import {
  fromBytes,
  type GoFunction,
  GoString,
  ofText,
  SAFE_URL,
  toBytes,
  toTitle,
  ValueError,
} from '@tandem/go/template';

export const TEXT_FUNCTIONS: Readonly<Record<string, GoFunction>> = {
  title: ofText((text) => toTitle(text, 'lower')),
  trimSpace: ofText(trimSpace),
  safeUrl: ofText((text) => new GoString(SAFE_URL, text)),
  urlUnescape: ofText(urlUnescape),
  base64encode: ofText((text) => toBytes(text).toString('base64').replaceAll('+', '-').replaceAll('/', '_')),
  base64decode: ofText(base64decode),
};

/** Unlike `trim`, Go removes U+0085 and keeps U+FEFF. */
function trimSpace(text: string): string {
  let end = text.length;
  while (/\p{White_Space}/u.test(text.charAt(end - 1))) end--;
  return text.slice(0, end).replace(/^\p{White_Space}+/u, '');
}

function urlUnescape(text: string): string {
  const invalid = /%(?![\da-f]{2}).{0,2}/iu.exec(text);
  if (invalid !== null) throw new ValueError(`invalid URL escape ${JSON.stringify(invalid[0])}`);
  return text
    .replaceAll('+', ' ')
    .replaceAll(/(?:%..)+/gu, (escapes) => fromBytes(Buffer.from(escapes.replaceAll('%', ''), 'hex')));
}

function base64decode(text: string): string {
  const digits = text.replaceAll(/[\r\n]/gu, '');
  if (digits.length % 4 !== 0 || !/^[\w-]*={0,2}$/u.test(digits)) throw new ValueError('illegal base64 data');
  return fromBytes(Buffer.from(digits, 'base64url'));
}
