import { failure, type Outcome, success } from '../outcome.ts';
import { toValidUtf8 } from '../strings/valid-utf8.ts';
import { parseDateTime } from './date-time.ts';

type JsonObject = Readonly<Record<string, unknown>>;

type TextMap = Map<string, string>;

/** Go has no such limit, but its error quotes the text twice. */
const MAX_TIME_LENGTH = 1000;

/** Go does not name the field of a type that decodes itself from a string. */
const OWN_TEXT = 'Go value of type string';

/** Field decoders by lowercase field name. */
type Members = Readonly<Record<string, (value: unknown) => void>>;

/**
 * Emulates one pass of Go's `encoding/json` over a struct. Field names are case-insensitive and null is ignored. The
 * first error is reported.
 */
export class GoDecoder {
  #error: string | undefined;

  /** Returns the decoded value, or the error of this pass. */
  outcome<Filled>(filled: Filled): Outcome<Filled> {
    return this.#error === undefined ? success(filled) : failure(this.#error);
  }

  /** Returns `undefined` for null and for a type mismatch, which is recorded. */
  object(value: unknown, type: string): JsonObject | undefined {
    if (value === null || value === undefined) return undefined;
    if (typeof value === 'object' && !Array.isArray(value)) return value as JsonObject;
    this.mismatch(value, type);
    return undefined;
  }

  /** Decodes the known fields in document order. */
  members(object: JsonObject, members: Members): void {
    for (const name of Object.keys(object)) {
      const key = name.toLowerCase();
      if (Object.hasOwn(members, key)) members[key]?.(object[name]);
    }
  }

  array(value: unknown, type: string): readonly unknown[] | undefined {
    if (value === null || value === undefined) return undefined;
    if (Array.isArray(value)) return value as readonly unknown[];
    this.mismatch(value, type);
    return undefined;
  }

  /**
   * Decodes a string. As in Go, a lone surrogate becomes the replacement character.
   *
   * @param field Go's name for the field, such as `Alert.generatorURL`
   */
  text(value: unknown, field: string): string | undefined {
    if (typeof value === 'string') return toValidUtf8(value);
    if (value !== null) this.mismatch(value, fieldOf(field, 'string'));
    return undefined;
  }

  flag(value: unknown, field: string): boolean | undefined {
    if (typeof value === 'boolean') return value;
    if (value !== null) this.mismatch(value, fieldOf(field, 'bool'));
    return undefined;
  }

  uri(value: unknown): string | undefined {
    if (typeof value === 'string') return toValidUtf8(value);
    if (value !== null) this.mismatch(value, OWN_TEXT);
    return undefined;
  }

  /** Decodes a time as Unix ms. */
  time(value: unknown, field: string): number | undefined {
    if (value === null) return undefined;
    if (typeof value === 'string' && value.length > MAX_TIME_LENGTH) {
      this.#error ??= `the time in ${field} is longer than ${MAX_TIME_LENGTH} characters`;
    }
    if (this.#error !== undefined) return undefined;
    const time = typeof value === 'string' ? parseDateTime(value) : failure(describeMismatch(value, OWN_TEXT));
    if (time.ok) return time.value;
    this.#error = time.error;
    return undefined;
  }

  /** Decodes labels and merges them into `existing`, because a field may appear twice with different capitalisation. */
  labels(value: unknown, field: string, existing: TextMap | undefined): TextMap | undefined {
    const object = this.object(value, fieldOf(field, 'models.LabelSet'));
    if (object === undefined) return undefined;
    const labels = existing ?? new Map<string, string>();
    for (const [name, text] of Object.entries(object))
      labels.set(
        toValidUtf8(name),
        typeof text === 'string' ? toValidUtf8(text) : (this.text(text, `${field}.${name}`) ?? ''),
      );
    return labels;
  }

  /** Records a type mismatch. */
  mismatch(value: unknown, type: string): void {
    this.#error ??= describeMismatch(value, type);
  }
}

/** Names a place as Go's errors do, which take a path that ends in a number for an item of a list. */
export function fieldOf(path: string, type: string): string {
  return `${/\.\d+$/u.test(path) ? '' : 'Go struct field '}${path} of type ${type}`;
}

function describeMismatch(value: unknown, type: string): string {
  return `json: cannot unmarshal ${jsonKind(value)} into ${type}`;
}

function jsonKind(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}
