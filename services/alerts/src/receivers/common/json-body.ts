import { formatGoJson, UnsupportedValueError } from '@tandem/go/json';

import { SendError } from './send-error.ts';

/** Encodes a message as Go would. A number that is not finite throws a `SendError`. */
export function formatMessageJson(value: unknown): string {
  try {
    return formatGoJson(value);
  } catch (error) {
    if (!(error instanceof UnsupportedValueError)) throw error;
    throw new SendError('failed', 'encodingError', `cannot encode the message: ${error.message}`);
  }
}

/** Returns the size of a request with this JSON body, which ends in a newline. */
export function jsonBodyBytes(value: unknown): number {
  return Buffer.byteLength(formatMessageJson(value)) + 1;
}

/** Returns the most that a value's JSON can take as a string inside other JSON, which may be limited to ASCII. */
export function embeddedJsonBytes(value: unknown): number {
  return JSON.stringify(formatMessageJson(value).replaceAll(/[^\0-\x7f]/g, String.raw`\uXXXX`)).length;
}
