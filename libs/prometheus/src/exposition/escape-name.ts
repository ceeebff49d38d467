/**
 * Escaping schemes for names with characters other than letters, digits, `_` and `:`. `allow-utf-8` keeps them, quoted
 * in the text format. `dots` and `values` are reversible, while `underscores` is not.
 */
export const ESCAPINGS = ['underscores', 'allow-utf-8', 'dots', 'values'] as const;

export type Escaping = (typeof ESCAPINGS)[number];

const PLAIN_NAME = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/u;

/** Each scheme's replacement for an invalid character. */
const REPLACEMENTS: Readonly<Record<Exclude<Escaping, 'allow-utf-8'>, (character: string) => string>> = {
  underscores: () => '_',
  dots: (character) => (character === '.' ? '_dot_' : '__'),
  values: (character) => `_${(character.codePointAt(0) ?? 0).toString(16)}_`,
};

/** Checks for a legacy metric name, which needs no quotes in any format version. */
export function isPlainName(name: string): boolean {
  return PLAIN_NAME.test(name);
}

/** Escapes a metric or label name. Legacy names are unchanged. */
export function escapeName(name: string, escaping: Escaping): string {
  if (escaping === 'allow-utf-8' || name === '' || isPlainName(name)) return name;
  const replace = REPLACEMENTS[escaping];
  const escaped = Array.from(name, (character, index) => {
    if (character === '_' && escaping !== 'underscores') return '__';
    return /[a-zA-Z_:]/u.test(character) || (index > 0 && /\d/u.test(character)) ? character : replace(character);
  }).join('');
  return escaping === 'values' ? `U__${escaped}` : escaped;
}
