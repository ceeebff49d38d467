import type { RecordHeaders } from '@tandem/log';

import type { Header, HeaderGroup } from './header.ts';
import { HEADER_GROUPS } from './table.ts';
import type { HeaderType } from './types.ts';

type Groups = typeof HEADER_GROUPS;
type TableWith<Key> = Extract<Groups[keyof Groups]['headers'], Readonly<Record<Key & string, unknown>>>;

export type KeyIn<Group extends keyof Groups> = keyof Groups[Group]['headers'] & string;
export type HeaderKey = { [Group in keyof Groups]: KeyIn<Group> }[keyof Groups];
export type HeaderValue<Key extends HeaderKey> = TableWith<Key>[Key] extends Header<infer T> ? T : never;
export type HeaderValues<Keys extends HeaderKey = HeaderKey> = { readonly [Key in Keys]?: HeaderValue<Key> };

const ENTRIES = Object.values<HeaderGroup>(HEADER_GROUPS).flatMap(({ headers }) => Object.entries(headers));
const TYPES = new Map(ENTRIES.map(([key, { type }]) => [key, type]));

/** The name of each header in a record. */
export const HEADER = Object.fromEntries(ENTRIES.map(([key, { name }]) => [key, name])) as Readonly<
  Record<HeaderKey, string>
>;

export function keysIn<Group extends keyof Groups>(group: Group): readonly KeyIn<Group>[] {
  return Object.keys(HEADER_GROUPS[group].headers) as KeyIn<Group>[];
}

export function typeOf<Key extends HeaderKey>(key: Key): HeaderType<HeaderValue<Key>> {
  return TYPES.get(key) as HeaderType<HeaderValue<Key>>;
}

/** Returns `undefined` if the header is missing, empty or invalid. */
export function readHeader<Key extends HeaderKey>(
  headers: RecordHeaders | undefined,
  key: Key,
): HeaderValue<Key> | undefined {
  const text = headers?.[HEADER[key]];
  return text === undefined || text === '' ? undefined : typeOf(key).parse(text);
}

/**
 * Encodes the values that are not `undefined`.
 *
 * @param keys those to take, by default all
 * @param into headers to add them to, which is several times faster than object spread
 */
export function headersOf(
  values: { readonly [Key in HeaderKey]?: HeaderValue<Key> | undefined },
  keys: readonly HeaderKey[] = Object.keys(values) as HeaderKey[],
  into: Record<string, string> = {},
): Record<string, string> {
  for (const key of keys) {
    const value = values[key];
    const text = value === undefined ? '' : typeOf(key).format(value);
    if (text !== '') into[HEADER[key]] = text;
  }
  return into;
}
