import { compareText } from '../strings/compare.ts';
import { toValidUtf8 } from '../strings/valid-utf8.ts';

/** Characters that JSON must escape, plus the ones Go escapes to make JSON safe in HTML. */
const ESCAPED = /["\\<>&\u0000-\u001f\u2028\u2029\ud800-\udfff]/;
const FOR_HTML = /[<>&\u2028\u2029]/g;

/** Encodes a string like Go's `encoding/json`. */
export function jsonString(text: string): string {
  if (!ESCAPED.test(text)) return `"${text}"`;
  return JSON.stringify(text).replace(
    FOR_HTML,
    (character) => `\\u${character.charCodeAt(0).toString(16).padStart(4, '0')}`,
  );
}

/** A value that JSON cannot hold. */
export class UnsupportedValueError extends Error {}

/**
 * Encodes like Go's `encoding/json`, with HTML escaped. A `Map` has its keys sorted. An object keeps their order, like
 * a struct, and loses its undefined members.
 *
 * @throws {UnsupportedValueError} for a number that is not finite
 */
export function formatGoJson(value: unknown): string {
  if (typeof value === 'string') return formatText(value);
  if (typeof value === 'bigint') return value.toString();
  if (typeof value === 'number' && !Number.isFinite(value)) {
    throw new UnsupportedValueError(`JSON has no number ${value}`);
  }
  if (value === null || typeof value !== 'object') return JSON.stringify(value ?? null);
  if (value instanceof Map) return formatMap(value as ReadonlyMap<string, unknown>);
  if (Array.isArray(value)) return `[${value.map(formatGoJson).join(',')}]`;
  const members = Object.entries(value).filter(([, member]) => member !== undefined);
  return `{${members.map(([name, member]) => `${JSON.stringify(name)}:${formatGoJson(member)}`).join(',')}}`;
}

/** Drops the members that Go's `omitempty` would: "", 0, false, null, and empty arrays and maps. */
export function omitEmpty<T extends object>(members: T, except: readonly (keyof T)[] = []): Partial<T> {
  const kept = Object.entries(members).filter(([name, value]) => !isEmpty(value) || except.includes(name as keyof T));
  return Object.fromEntries(kept) as Partial<T>;
}

function isEmpty(value: unknown): boolean {
  if (value instanceof Map) return value.size === 0;
  return Array.isArray(value) ? value.length === 0 : !value;
}

function formatMap(map: ReadonlyMap<string, unknown>): string {
  const names = [...map.keys()].toSorted(compareText);
  return `{${names.map((name) => `${formatText(name)}:${formatGoJson(map.get(name) ?? null)}`).join(',')}}`;
}

function formatText(text: string): string {
  return jsonString(toValidUtf8(text));
}

/** Go's encoding of an unset time. */
export const ZERO_TIME = '0001-01-01T00:00:00Z';

/** Formats Unix ms in UTC like Go's RFC3339Nano, which drops trailing zeros from the fraction. */
export function formatGoTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.?0*Z$/u, 'Z');
}
