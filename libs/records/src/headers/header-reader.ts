import type { RecordHeaders } from '@tandem/log';

export interface HeaderProblem {
  readonly ok: false;
  /** Name of the missing or invalid header. */
  readonly header: string;
  /** Message for logs and the `rejects` topic. */
  readonly problem: string;
}

export type HeaderResult<T> = { readonly ok: true; readonly headers: T } | HeaderProblem;

const MAX_DIGITS = 16;
const MINUS = 0x2d;
const ZERO = 0x30;

/** Reads typed values from record headers. It remembers the first problem, so callers check only once at the end. */
export class HeaderReader {
  readonly #headers: RecordHeaders;
  #problem: HeaderProblem | undefined;

  constructor(headers: RecordHeaders) {
    this.#headers = headers;
  }

  /** The first problem found, if any. */
  get problem(): HeaderProblem | undefined {
    return this.#problem;
  }

  /** Marks a header as invalid, unless an earlier problem was recorded. */
  fail(header: string, cause: string): void {
    this.#problem ??= { ok: false, header, problem: `cannot read header "${header}": ${cause}` };
  }

  /** Returns `undefined` if the header is missing or empty. */
  text(header: string): string | undefined {
    const value: unknown = this.#headers[header];
    // The type check also excludes inherited properties.
    return typeof value !== 'string' || value === '' ? undefined : value;
  }

  requiredText(header: string): string {
    const value = this.text(header);
    if (value !== undefined) return value;
    this.fail(header, 'it is missing');
    return '';
  }

  /** Returns `undefined` if the header is missing. A value below `minimum` is a problem. */
  integer(header: string, minimum = Number.MIN_SAFE_INTEGER): number | undefined {
    const value = this.text(header);
    if (value === undefined) return undefined;
    const number = parseInteger(value);
    if (Number.isSafeInteger(number) && number >= minimum) return number;
    const expected = minimum < 0 ? 'a whole number' : `a whole number of at least ${minimum}`;
    this.fail(header, `${JSON.stringify(value.slice(0, 40))} is not ${expected}`);
    return undefined;
  }

  requiredInteger(header: string, minimum = Number.MIN_SAFE_INTEGER): number {
    const value = this.integer(header, minimum);
    if (value === undefined) this.fail(header, 'it is missing');
    return value ?? 0;
  }
}

/** Parses 1 to 16 digits with an optional minus sign. Returns NaN for anything else. */
function parseInteger(text: string): number {
  const from = text.charCodeAt(0) === MINUS ? 1 : 0;
  const digits = text.length - from;
  if (digits < 1 || digits > MAX_DIGITS) return Number.NaN;
  let number = 0;
  for (let i = from; i < text.length; i++) {
    const digit = text.charCodeAt(i) - ZERO;
    if (digit < 0 || digit > 9) return Number.NaN;
    number = number * 10 + digit;
  }
  return from === 1 ? -number : number;
}
