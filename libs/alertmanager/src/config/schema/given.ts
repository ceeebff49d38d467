import { SecretText } from '../secret.ts';

/** Checks whether a setting is present. Empty strings and empty secrets count as unset. */
export function isGiven(value: unknown): boolean {
  if (value instanceof SecretText) return !value.empty;
  return value !== undefined && value !== '';
}

export function countGiven(...values: readonly unknown[]): number {
  return values.filter(isGiven).length;
}
