export { compareText } from './compare.ts';
export { escapeHtml } from './escape-html.ts';
export { toLower, toUpper } from './letter-case.ts';
export { toValidUtf8 } from './valid-utf8.ts';
