import { type Decoding, type Failed, FAILED, type Type } from './decoding.ts';
import { emitLiteral, type Emitted, emitText } from './emit.ts';
import { isMergeKey, type MapNode, resolveAlias, type ScalarNode, type YamlNode } from './node.ts';
import { formatFloat, resolveNode, text, textOf } from './scalars.ts';
import { type Fields, mergedMaps, type StructOf, type StructType } from './struct.ts';

/** Works like a Go pointer. A null or missing value is `undefined`, while an empty value counts as set. */
export function optional<T>(type: Type<T>): Type<T | undefined> {
  return {
    name: type.name,
    zero: () => undefined,
    isZero: (value) => value === undefined,
    decode: (node, decoding, current) => type.decode(node, decoding, current ?? type.zero()),
    encode: (value) => (value === undefined ? emitLiteral(null) : type.encode(value)),
  };
}

export function optionalStruct<F extends Fields>(type: StructType<F>): Type<StructOf<F> | undefined> {
  return optional<StructOf<F>>(type);
}

/** A list that distinguishes missing (`undefined`) from empty. */
export function optionalList<T>(item: Type<T>): Type<readonly T[] | undefined> {
  return { ...optional(list(item)), isZero: (value) => value === undefined || value.length === 0 };
}

export function list<T>(item: Type<T>): Type<readonly T[]> {
  const name = `a list`;
  return {
    name,
    zero: () => [],
    isZero: (value) => value.length === 0,
    decode: (node, decoding) => {
      if (node.kind !== 'list') return decoding.mismatch(node, name);
      return node.items.flatMap((element) => {
        const value = decoding.read(item, element, item.zero());
        return value === FAILED ? [] : [value];
      });
    },
    encode: (value) => ({ kind: 'list', items: value.map((element) => item.encode(element)) }),
  };
}

/** A list that rejects null items, such as a bare `- `, with the message `missing`. */
export function listOf<T>(item: Type<T>, missing: string): Type<readonly T[]> {
  const nullableList = list(optional(item));
  return {
    ...list(item),
    decode: (node, decoding) => {
      const values = nullableList.decode(node, decoding, []);
      if (values === FAILED) return FAILED;
      const present = values.filter((value) => value !== undefined);
      return present.length === values.length ? present : decoding.fail(node.at, missing);
    },
  };
}

/** A map with string keys. It is decoded in file order and printed sorted. */
export function mapOf<T>(item: Type<T>): Type<ReadonlyMap<string, T>> {
  const name = 'a map';
  return {
    name,
    zero: () => new Map(),
    isZero: (value) => value.size === 0,
    decode: (node, decoding) => {
      if (node.kind !== 'map') return decoding.mismatch(node, name);
      return decodeEntries(node, (key) => textOf(resolveAlias(key), decoding, 'a string'), item, decoding);
    },
    encode: (value) => emitMap(value, (element) => item.encode(element)),
  };
}

function decodeEntries<Key extends AnyKey, T>(
  node: MapNode,
  readKey: (key: YamlNode) => Key | Failed,
  item: Type<T>,
  decoding: Decoding,
  values = new Map<Key, T>(),
): ReadonlyMap<Key, T> {
  for (const { key, value } of node.entries) {
    if (isMergeKey(key)) {
      for (const merged of mergedMaps(value, decoding)) decodeEntries(merged, readKey, item, decoding, values);
      continue;
    }
    const name = readKey(key);
    const decoded = decoding.read(item, value, item.zero());
    if (name === FAILED || decoded === FAILED) continue;
    if (values.has(name)) decoding.fail(value.at, `key ${JSON.stringify(String(name))} already set in map`);
    else values.set(name, decoded);
  }
  return values;
}

export const textMap: Type<ReadonlyMap<string, string>> = mapOf(text);

export const texts: Type<readonly string[]> = list(text);

/** A free-form value. Integers are bigints, floats are numbers and timestamps stay strings. */
export type AnyValue = null | boolean | bigint | number | string | readonly AnyValue[] | AnyMap;

export type AnyMap = ReadonlyMap<AnyKey, AnyValue>;

export type AnyKey = null | boolean | bigint | number | string;

/** The type of free-form settings such as payloads, details, custom fields and claims. */
export const anyValue: Type<AnyValue> = {
  name: 'a value',
  zero: () => null,
  isZero: (value) => value === null,
  decode: (node, decoding) => {
    if (node.kind === 'scalar') return scalarValue(node);
    if (node.kind === 'list') {
      return node.items.map((item) => decoding.read(anyValue, item, null)).filter((value) => value !== FAILED);
    }
    return decodeEntries(node, (key) => decodeKey(key, decoding), anyValue, decoding);
  },
  encode: emitAny,
};

function decodeKey(key: YamlNode, decoding: Decoding): AnyKey | Failed {
  const node = resolveAlias(key);
  return node.kind === 'scalar' ? scalarValue(node) : decoding.fail(key.at, 'invalid map key');
}

function scalarValue(node: ScalarNode): AnyKey {
  const resolved = resolveNode(node);
  if (resolved.tag === '!!null') return null;
  return 'value' in resolved ? resolved.value : node.text;
}

function emitAny(value: AnyValue): Emitted {
  if (typeof value === 'string') return emitText(value);
  if (typeof value === 'number') return { kind: 'scalar', text: formatFloat(value), as: 'literal' };
  if (value === null || typeof value !== 'object') return emitLiteral(value);
  if (value instanceof Map) return emitMap(value as AnyMap, emitAny);
  return { kind: 'list', items: (value as readonly AnyValue[]).map(emitAny) };
}

function emitMap<T>(value: ReadonlyMap<AnyKey, T>, emit: (element: T) => Emitted): Emitted {
  const entries = [...value].toSorted(([a], [b]) => compareAnyKeys(a, b));
  return { kind: 'map', entries: entries.map(([key, element]) => ({ key: emitAny(key), value: emit(element) })) };
}

/** The sort order of keys that cannot be compared numerically. `object` is null. */
const KINDS: readonly string[] = ['boolean', 'bigint', 'number', 'object', 'string'];

/** Sorts numbers and booleans by value, followed by null and then strings. */
function compareAnyKeys(a: AnyKey, b: AnyKey): number {
  if (typeof a === 'string' && typeof b === 'string') return compareKeys(a, b);
  const kinds = KINDS.indexOf(typeof a) - KINDS.indexOf(typeof b);
  if (a === null || b === null || typeof a === 'string' || typeof b === 'string') return kinds;
  return Number(a) - Number(b) || kinds;
}

const LETTER = /^\p{L}$/u;
const DIGIT = /^\p{Nd}$/u;

/** Orders map keys like yaml.v2. Letters come after other characters, and runs of digits compare by value. */
function compareKeys(a: string, b: string): number {
  const left = Array.from(a);
  const right = Array.from(b);
  const at = left.findIndex((character, index) => character !== (right[index] ?? character));
  return at === -1 ? left.length - right.length : compareAt(left, right, at);
}

function compareAt(left: readonly string[], right: readonly string[], at: number): number {
  const x = left[at] ?? '';
  const y = right[at] ?? '';
  const letterX = LETTER.test(x);
  const letterY = LETTER.test(y);
  if (letterX && letterY) return code(x) - code(y);
  if (letterX !== letterY) return letterY ? -1 : 1;
  return compareNumbers(left, right, at) || code(x) - code(y);
}

function compareNumbers(left: readonly string[], right: readonly string[], at: number): number {
  // A zero is significant once the number has had a non-zero digit.
  const zero = left[at] === '0' || right[at] === '0';
  const prefix = zero && isInsideNumber(left, at) ? '1' : '0';
  const m = prefix + digits(left, at);
  const n = prefix + digits(right, at);
  const difference = BigInt(m) - BigInt(n);
  return difference === 0n ? m.length - n.length : Number(difference > 0n) * 2 - 1;
}

function isInsideNumber(text: readonly string[], at: number): boolean {
  for (let index = at - 1; index >= 0 && DIGIT.test(text[index] ?? ''); index--) {
    if (text[index] !== '0') return true;
  }
  return false;
}

function digits(text: readonly string[], at: number): string {
  let end = at;
  while (end < text.length && /^\d$/.test(text[end] ?? '')) end++;
  return text.slice(at, end).join('');
}

function code(character: string): number {
  return character.codePointAt(0) ?? 0;
}
