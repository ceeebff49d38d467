import { failure, type Outcome, success } from '../outcome.ts';
import { toValidUtf8 } from '../strings/valid-utf8.ts';
import { parseDateTime } from './date-time.ts';

type JsonObject = Readonly<Record<string, unknown>>;

type TextMap = Map<string, string>;

/** Go has no such limit, but its error quotes the text twice. */
const MAX_TIME_LENGTH = 1000;

/** Field decoders by lowercase field name. */
type Members = Readonly<Record<string, (value: unknown) => void>>;

/**
 * Emulates one pass of Go's `encoding/json` over a struct. Field names are case-insensitive and null is ignored. A bad
 * time or URI aborts Go's pass, so that error wins. Otherwise the first type mismatch is reported.
 */
export class GoDecoder {
  /** An error that aborts the pass in Go. */
  #fatal: string | undefined;
  #mismatch: string | undefined;

  /** Returns the decoded value, or the error of this pass. */
  outcome<Filled>(filled: Filled): Outcome<Filled> {
    const error = this.#fatal ?? this.#mismatch;
    return error === undefined ? success(filled) : failure(error);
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
    if (value !== null) this.mismatch(value, textIn(field));
    return undefined;
  }

  flag(value: unknown, field: string): boolean | undefined {
    if (typeof value === 'boolean') return value;
    if (value !== null) this.mismatch(value, `struct field ${field} of type bool`);
    return undefined;
  }

  uri(value: unknown, field: string): string | undefined {
    if (typeof value === 'string') return toValidUtf8(value);
    if (value !== null) this.#fatal ??= describeMismatch(value, textIn(field));
    return undefined;
  }

  /** Decodes a time as Unix ms. */
  time(value: unknown, field: string): number | undefined {
    if (value === null) return undefined;
    if (typeof value === 'string' && value.length > MAX_TIME_LENGTH) {
      this.#fatal ??= `the time in ${field} is longer than ${MAX_TIME_LENGTH} characters`;
    }
    if (this.#fatal !== undefined) return undefined;
    const time = typeof value === 'string' ? parseDateTime(value) : failure(describeMismatch(value, textIn(field)));
    if (time.ok) return time.value;
    this.#fatal = time.error;
    return undefined;
  }

  /** Decodes labels and merges them into `existing`, because a field may appear twice with different capitalisation. */
  labels(value: unknown, field: string, existing: TextMap | undefined): TextMap | undefined {
    const object = this.object(value, `struct field ${field} of type models.LabelSet`);
    if (object === undefined) return undefined;
    const labels = existing ?? new Map<string, string>();
    for (const name of Object.keys(object)) labels.set(toValidUtf8(name), this.text(object[name], field) ?? '');
    return labels;
  }

  /** Records a type mismatch. */
  mismatch(value: unknown, type: string): void {
    this.#mismatch ??= describeMismatch(value, type);
  }
}

function textIn(field: string): string {
  return `struct field ${field} of type string`;
}

function describeMismatch(value: unknown, type: string): string {
  return `json: cannot unmarshal ${jsonKind(value)} into Go ${type}`;
}

function jsonKind(value: unknown): string {
  if (Array.isArray(value)) return 'array';
  return typeof value === 'boolean' ? 'bool' : typeof value;
}
