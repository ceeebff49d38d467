import type { Values } from './candidates.ts';

/** Quotes a word for bash and zsh. */
export function quote(word: string): string {
  return `'${word.replaceAll("'", String.raw`'\''`)}'`;
}

/** Formats the pattern of a `case` branch that matches any of the paths. */
export function anyOf(paths: readonly string[]): string {
  return paths.map(quote).join('|');
}

/** Formats values as one word: `:file`, `:folder`, or the choices with spaces between them. */
export function valuesWord(values: Values): string {
  return quote(typeof values === 'string' ? `:${values}` : values.join(' '));
}
