import type { RecordHeaders } from '@tandem/log';

import { HEADER, type HeaderKey, type HeaderValue, typeOf } from './values.ts';

export interface HeaderProblem {
  readonly ok: false;
  /** Name of the missing or invalid header. */
  readonly header: string;
  /** Message for logs and the `rejects` topic. */
  readonly problem: string;
}

export type HeaderResult<T> = { readonly ok: true; readonly headers: T } | HeaderProblem;

/** Reads headers that must be valid. It remembers the first problem, so callers check only once at the end. */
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
  fail(key: HeaderKey, cause: string): void {
    this.#problem ??= { ok: false, header: HEADER[key], problem: `cannot read header "${HEADER[key]}": ${cause}` };
  }

  optional<Key extends HeaderKey>(key: Key): HeaderValue<Key> | undefined {
    const text = this.#headers[HEADER[key]];
    if (text === undefined || text === '') return undefined;
    const type = typeOf(key);
    const value = type.parse(text);
    if (value === undefined && type.problemOf !== undefined) this.fail(key, type.problemOf(text));
    return value;
  }

  /** Returns `standIn` if the header is missing or invalid. */
  required<Key extends HeaderKey>(key: Key, standIn: HeaderValue<Key>): HeaderValue<Key> {
    const value = this.optional(key);
    if (value === undefined) this.fail(key, 'it is missing');
    return value ?? standIn;
  }
}
