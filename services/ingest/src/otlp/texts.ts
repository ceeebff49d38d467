import { createHash } from 'node:crypto';

import { compareText, toValidUtf8 } from '@tandem/go/strings';

import type { RefusalReason } from '../refusal.ts';
import { type AnyValue, RefusedRequest, SMALLER_BATCHES } from './messages.ts';

/** `text` completes a sentence about a data point that ends in "as". */
export interface Fault {
  readonly reason: RefusalReason;
  readonly text: string;
}

/** V8 hashes a longer text by its length alone, so thousands of them would make a map quadratic. */
const MAX_HASHED_LENGTH = 16_383;

/** Returns what stands for a sender's text as the key of a map. */
export function mapKeyOf(text: string): string {
  return text.length <= MAX_HASHED_LENGTH ? text : createHash('sha256').update(text).digest('binary');
}

const MAX_QUOTED_LENGTH = 200;

/** Quotes the start of a sender's text. */
export function excerptOf(text: string): string {
  return JSON.stringify(text.slice(0, MAX_QUOTED_LENGTH));
}

/**
 * Guards the texts of one request. Translation splits, escapes and repeats them, so it works only on those that pass
 * here. The exact limits of labels apply later, to the series.
 */
export class Texts {
  readonly #maxLength: number;
  readonly #maxRewritten: number;
  #rewritten = 0;

  constructor(maxLength: number, maxRewritten: number) {
    this.#maxLength = maxLength;
    this.#maxRewritten = maxRewritten;
  }

  fits({ length }: ArrayLike<unknown>): boolean {
    return length <= this.#maxLength;
  }

  /**
   * Charges for a text that is rewritten by the character, which costs a hundred times as much as copying it.
   *
   * @throws {RefusedRequest} once the request has had its share
   */
  rewrite(field: string, length: number): void {
    this.#rewritten += length;
    if (this.#rewritten <= this.#maxRewritten) return;
    const message = `the names, units, lists and maps of the request exceed ${this.#maxRewritten} bytes at ${field}`;
    throw new RefusedRequest(413, 'too-large', `${message}: ${SMALLER_BATCHES}`);
  }

  tooLong(reason: RefusalReason, field: string): Fault {
    return { reason, text: `${field} is longer than ${this.#maxLength} bytes` };
  }

  /**
   * Returns a value as the Collector prints it, or `undefined` if it is too long. Lists and maps become JSON.
   *
   * @throws {RefusedRequest} if the request has too much of those
   */
  of(value: AnyValue | null): string | undefined {
    const length = minLengthOf(value);
    if (length > this.#maxLength) return undefined;
    if (value?.value === undefined) return '';
    if (value.value === 'stringValue') return value.stringValue;
    if (value.value === 'bytesValue') return base64Of(value.bytesValue);
    if (value.value === 'doubleValue') return Object.is(value.doubleValue, -0) ? '-0' : String(value.doubleValue);
    const json = jsonOf(value) ?? '';
    if (value.value === 'arrayValue' || value.value === 'kvlistValue') {
      this.rewrite('the value of an attribute', Math.max(length, json.length));
    }
    return json;
  }
}

function minLengthOf(any: AnyValue | null): number {
  if (any?.value === 'stringValue') return any.stringValue.length;
  if (any?.value === 'bytesValue') return any.bytesValue.length;
  if (any?.value === 'arrayValue') return any.arrayValue.values.reduce((sum, item) => sum + minLengthOf(item) + 1, 0);
  if (any?.value !== 'kvlistValue') return 0;
  return any.kvlistValue.values.reduce((sum, { key, value }) => sum + key.length + minLengthOf(value) + 1, 0);
}

function base64Of(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString('base64');
}

/** Returns Go's JSON without its escapes for HTML, or `undefined` if a number is not finite. */
function jsonOf(any: AnyValue | null): string | undefined {
  if (any?.value === undefined) return 'null';
  switch (any.value) {
    case 'stringValue':
      return quoted(any.stringValue);
    case 'boolValue':
      return String(any.boolValue);
    case 'intValue':
      return any.intValue.toString();
    case 'doubleValue':
      return Number.isFinite(any.doubleValue) ? String(any.doubleValue) : undefined;
    case 'bytesValue':
      return `"${base64Of(any.bytesValue)}"`;
    case 'arrayValue': {
      const items = any.arrayValue.values.map(jsonOf);
      return items.includes(undefined) ? undefined : `[${items.join(',')}]`;
    }
    case 'kvlistValue': {
      const members = [...new Map(any.kvlistValue.values.map(({ key, value }) => [key, jsonOf(value)]))];
      if (members.some(([, json]) => json === undefined)) return undefined;
      members.sort(([a], [b]) => compareText(a, b));
      return `{${members.map(([key, json]) => `${quoted(key)}:${json}`).join(',')}}`;
    }
  }
}

function quoted(text: string): string {
  return JSON.stringify(toValidUtf8(text))
    .replaceAll('\u2028', String.raw`\u2028`)
    .replaceAll('\u2029', String.raw`\u2029`);
}
