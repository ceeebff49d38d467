import { toLower, toUpper } from '../../strings/letter-case.ts';
import { wellFormed } from '../values/bytes.ts';
import { type GoFunction, GoString, SAFE_HTML, type Value } from '../values/value.ts';
import { REGEXP_FUNCTIONS } from './regexp.ts';

/** The functions on text that Prometheus and Alertmanager both add to Go's. */
export const SHARED_TEXT_FUNCTIONS: Readonly<Record<string, GoFunction>> = {
  ...REGEXP_FUNCTIONS,
  toUpper: ofText((text) => toUpper(wellFormed(text))),
  toLower: ofText((text) => toLower(wellFormed(text))),
  safeHtml: ofText((text) => new GoString(SAFE_HTML, text)),
};

/** Defines a function of one string. */
export function ofText(convert: (text: string) => Value): GoFunction {
  return { parameters: ['string'], scans: true, call: ([text]: [string]) => convert(text) };
}

/** From a cased letter to the end of its word. Digits, `_` and a single `.`, `:` or apostrophe do not end a word. */
const WORD =
  /(\p{Cased})(?:[.:'‘’·]?(?![\p{Ideographic}\p{sc=Hiragana}\p{scx=Katakana}\p{sc=Thai}])[\p{L}\p{M}\p{Nd}\p{Pc}\p{Cf}])*/gu;

/** Letters whose title case is not their upper case. */
const DIGRAPHS = ['ǅ', 'ǈ', 'ǋ', 'ǲ'];

/** Capitalises each word. Alertmanager lowers the rest of a word, and Prometheus keeps it. */
export function toTitle(text: string, rest: 'lower' | 'keep'): string {
  return text.replaceAll(WORD, (word, first: string) => {
    const [capital = '', ...expansion] =
      DIGRAPHS.find((title) => title.toLowerCase() === first.toLowerCase()) ?? first.toUpperCase();
    const tail = rest === 'keep' ? word.slice(first.length) : word.toLowerCase().slice(first.toLowerCase().length);
    return capital + expansion.join('').toLowerCase() + tail;
  });
}
