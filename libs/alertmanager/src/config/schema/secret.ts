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
