import { ERROR_CATALOGUE, isErrorCode } from './catalogue.ts';
import { MAX_DEPTH } from './describe-error.ts';

/** Returns the catalogue's remedy for the innermost cause that has one, since the outer ones only say what failed. */
export function remedyOf(error: unknown): string | undefined {
  let remedy: string | undefined;
  let current = error;
  for (let depth = 0; depth < MAX_DEPTH && current instanceof Error; depth++) {
    if ('code' in current && isErrorCode(current.code)) ({ remedy } = ERROR_CATALOGUE[current.code]);
    current = current.cause;
  }
  return remedy;
}
