import type { Refuse } from '@tandem/go/yaml';

/** The placeholder printed instead of a secret. */
export const MASK = '<secret>';

/** Protects a string from accidental disclosure. Logs, JSON and the printed configuration show `<secret>`. */
export class SecretText {
  readonly #text: string;

  constructor(text: string) {
    this.#text = text;
  }

  reveal(): string {
    return this.#text;
  }

  get empty(): boolean {
    return this.#text === '';
  }

  toString(): string {
    return this.empty ? '' : MASK;
  }

  toJSON(): string {
    return this.toString();
  }
}

/** Checks whether a setting is present. Empty strings and empty secrets count as unset. */
export function isSet(value: unknown): boolean {
  if (value instanceof SecretText) return !value.empty;
  return value !== undefined && value !== '';
}

export function countSet(...values: readonly unknown[]): number {
  return values.filter(isSet).length;
}

/** Rejects a setting that is given both inline and as a file. */
export function atMostOne(value: object, key: string, refuse: Refuse): void {
  if (formsOf(value, key) > 1) refuse(`at most one of ${key} & ${key}_file must be configured`, `${key}_file`);
}

/** Requires a setting either inline or as a file, but not both. */
export function oneOf(value: object, key: string, refuse: Refuse): void {
  if (formsOf(value, key) === 0) refuse(`one of ${key} or ${key}_file must be configured`);
  atMostOne(value, key, refuse);
}

function formsOf(value: object, key: string): number {
  return countSet(Reflect.get(value, key), Reflect.get(value, `${key}_file`));
}
