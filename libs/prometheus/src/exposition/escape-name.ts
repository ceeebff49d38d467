/**
 * What becomes of names that have more than letters, digits, `_` and `:`. `allow-utf-8` leaves them as they are (in quotes, in
 * texts), `underscores` cannot be undone, `dots` and `values` can.
 */
export const ESCAPINGS = ['underscores', 'allow-utf-8', 'dots', 'values'] as const;

/** One of {@link ESCAPINGS}. */
export type Escaping = (typeof ESCAPINGS)[number];

const PLAIN_NAME = /^[a-zA-Z_:][a-zA-Z0-9_:]*$/u;

/** How a character that is not plain is written. */
const REPLACEMENTS: Readonly<Record<Exclude<Escaping, 'allow-utf-8'>, (character: string) => string>> = {
  underscores: () => '_',
  dots: (character) => (character === '.' ? '_dot_' : '__'),
  values: (character) => `_${(character.codePointAt(0) ?? 0).toString(16)}_`,
};

/** Whether every version of the format can have a metric of this name without quotes. */
export function isPlainName(name: string): boolean {
  return PLAIN_NAME.test(name);
}

/** The name of a metric or a label as it is written; one that is plain stays. */
export function escapeName(name: string, escaping: Escaping): string {
  if (escaping === 'allow-utf-8' || name === '' || isPlainName(name)) return name;
  const replace = REPLACEMENTS[escaping];
  const escaped = Array.from(name, (character, index) => {
    if (character === '_' && escaping !== 'underscores') return '__';
    return /[a-zA-Z_:]/u.test(character) || (index > 0 && /\d/u.test(character)) ? character : replace(character);
  }).join('');
  return escaping === 'values' ? `U__${escaped}` : escaped;
}
