import { compareText } from '@tandem/alertmanager';

export type GoValue = null | boolean | bigint | number | string | readonly GoValue[] | ReadonlyMap<string, GoValue>;

/** Go also escapes these characters, to make JSON safe in HTML and JavaScript. */
const ESCAPED: ReadonlyMap<string, string> = new Map([
  ['<', String.raw`\u003c`],
  ['>', String.raw`\u003e`],
  ['&', String.raw`\u0026`],
  ['\u2028', String.raw`\u2028`],
  ['\u2029', String.raw`\u2029`],
]);

/** Encodes like Go's `encoding/json`, with map keys in byte order and HTML escaped. Numbers must be finite. */
export function formatGoJson(value: GoValue): string {
  if (typeof value === 'string') return formatText(value);
  if (typeof value === 'bigint') return value.toString();
  if (value === null || typeof value !== 'object') return JSON.stringify(value);
  if (value instanceof Map) return formatMap(value as ReadonlyMap<string, GoValue>);
  return `[${(value as readonly GoValue[]).map(formatGoJson).join(',')}]`;
}

/** Encodes an object like a Go struct, with its fields in the given order. */
export function formatGoStruct(members: readonly (readonly [name: string, json: string])[]): string {
  return `{${members.map(([name, json]) => `"${name}":${json}`).join(',')}}`;
}

function formatMap(map: ReadonlyMap<string, GoValue>): string {
  const names = [...map.keys()].toSorted(compareText);
  return `{${names.map((name) => `${formatText(name)}:${formatGoJson(map.get(name) ?? null)}`).join(',')}}`;
}

function formatText(text: string): string {
  // A lone surrogate is not valid UTF-8, so Go would have read the replacement character.
  const wellFormed = text.replaceAll(/\p{Surrogate}/gu, '\ufffd');
  return JSON.stringify(wellFormed).replaceAll(
    /[<>&\u2028\u2029]/gu,
    (character) => ESCAPED.get(character) ?? character,
  );
}

/** Go's encoding of an unset time. */
export const ZERO_TIME = '0001-01-01T00:00:00Z';

/** Formats Unix ms in UTC like Go's RFC3339Nano, which drops trailing zeros from the fraction. */
export function formatGoTime(ms: number): string {
  return new Date(ms).toISOString().replace(/\.?0*Z$/u, 'Z');
}

/** Mirrors Go's `regexp.QuoteMeta`. */
export function quoteMeta(text: string): string {
  return text.replaceAll(/[\\.+*?()|[\]{}^$]/gu, String.raw`\$&`);
}
