import { isPrintable } from '../strconv/quote.ts';
import { compareText } from '../strings/compare.ts';
import { escapeHtml } from '../strings/escape-html.ts';
import { show, sprint } from './format/print.ts';
import { sprintf } from './format/printf.ts';
import { GoTime } from './time/time.ts';
import { byteLength, fromBytes, rejoin, strayByte, toBytes } from './values/bytes.ts';
import { ValueError } from './values/errors.ts';
import { joinBounded } from './values/limits.ts';
import {
  functionTable,
  type GoFunction,
  GoInteger,
  GoList,
  GoMap,
  GoString,
  GoStruct,
  integerOf,
  isList,
  isNil,
  isTrue,
  textOf,
  typeName,
  UINT8,
  type Value,
} from './values/value.ts';

/** The functions of every Go template, except `and` and `or`, which the compiler handles because they stop early. */
export const BUILT_INS = functionTable({
  not: { parameters: ['any'], lookup: true, call: ([value]: [Value]) => !isTrue(value) },
  len: { parameters: ['any'], lookup: true, call: ([value]: [Value]) => BigInt(length(value)) },
  index: {
    parameters: ['any'],
    rest: 'any',
    lookup: true,
    call: ([value, ...keys]: Value[]) => {
      if (isNil(value)) throw new ValueError('index of untyped nil');
      return keys.reduce(index, value);
    },
  },
  slice: { parameters: ['any'], rest: 'any', call: slice },
  eq: {
    parameters: ['any', 'any'],
    rest: 'any',
    call: ([value, ...others]: Value[]) => others.some((other) => equal(value, other)),
  },
  ne: comparison((a, b) => !equal(a, b)),
  lt: comparison(less),
  le: comparison((a, b) => less(a, b) || equal(a, b)),
  gt: comparison((a, b) => !less(a, b) && !equal(a, b)),
  ge: comparison((a, b) => !less(a, b)),
  print: { parameters: [], rest: 'any', call: sprint },
  println: { parameters: [], rest: 'any', call: (values: Value[]) => `${joinBounded(values, ' ', show)}\n` },
  printf: {
    parameters: ['string'],
    rest: 'any',
    steps: 20,
    call: ([format, ...values]: [string, ...Value[]], context) => {
      const text = sprintf(format, values);
      // Quoting and rounding are much slower than copying.
      context.spend(format.length + (/%[^svd]/u.test(format) ? text.length / 4 : 0));
      return text;
    },
  },
  html: escaper(escapeHtml),
  js: escaper((text) => text.replaceAll(/[^ -\x7f]|[\\'"<>&=]/gu, escapeForScript)),
  urlquery: escaper(escapeQuery),
  call: {
    parameters: ['any'],
    rest: 'any',
    // No value is a function.
    call: ([value]: Value[]) => {
      throw new ValueError(`non-function of type ${typeName(value)}`);
    },
  },
});

function length(value: Value): number {
  if (isList(value)) return value.items.length;
  if (value instanceof GoMap) return value.entries.size;
  const text = textOf(value);
  if (text === undefined) throw new ValueError(`len of type ${typeName(value)}`);
  return byteLength(text);
}

function index(value: Value, key: Value): Value {
  if (isList(value)) return value.items[position(key, value.items.length - 1)];
  if (value instanceof GoMap) {
    if (typeName(key) !== 'string') throw new ValueError(`value has type ${typeName(key)}; should be string`);
    return value.get(show(key));
  }
  const text = textOf(value);
  if (text === undefined) throw new ValueError(`can't index item of type ${typeName(value)}`);
  const bytes = toBytes(text);
  return new GoInteger(UINT8, BigInt(bytes.readUInt8(position(key, bytes.length - 1))));
}

function slice([value, ...indexes]: Value[]): Value {
  if (isList(value)) return new GoList(value.type, value.items.slice(...bounds(indexes, value.items.length, 3)));
  const text = textOf(value);
  if (text === undefined) throw new ValueError(`can't slice item of type ${typeName(value)}`);
  const bytes = toBytes(text);
  const part = fromBytes(bytes.subarray(...bounds(indexes, bytes.length, 2)));
  return value instanceof GoString ? new GoString(value.type, part) : part;
}

function bounds(indexes: readonly Value[], size: number, maxIndexes: number): [number, number] {
  if (indexes.length > maxIndexes) throw new ValueError(`too many slice indexes: ${indexes.length}`);
  const [start = 0, end = size, capacity = size] = indexes.map((key) => position(key, size));
  if (start > end) throw new ValueError(`invalid slice index: ${start} > ${end}`);
  if (end > capacity) throw new ValueError(`invalid slice index: ${end} > ${capacity}`);
  return [start, end];
}

function position(key: Value, max: number): number {
  const at = integerOf(key);
  if (at === undefined) throw new ValueError(`cannot index slice/array with type ${typeName(key)}`);
  if (at < 0 || at > max) throw new ValueError(`index out of range: ${at}`);
  return Number(at);
}

function comparison(compare: (a: Value, b: Value) => boolean): GoFunction {
  return { parameters: ['any', 'any'], call: ([a, b]: Value[]) => compare(a, b) };
}

/** Strips the named types from two values, and checks that they are of one kind. */
function comparable(left: Value, right: Value): [Value, Value] {
  const a = textOf(left) ?? integerOf(left) ?? left;
  const b = textOf(right) ?? integerOf(right) ?? right;
  if (typeof a === typeof b) return [a, b];
  throw new ValueError(`incompatible types for comparison: ${typeName(left)} and ${typeName(right)}`);
}

function equal(left: Value, right: Value): boolean {
  if (isNil(left) || isNil(right)) return isNil(left) && isNil(right);
  const [a, b] = comparable(left, right);
  if (typeof a === 'string' && typeof b === 'string') return rejoin(a) === rejoin(b);
  if (typeof a !== 'object' || (a instanceof GoStruct && a.type.name.startsWith('*'))) return a === b;
  const collection = [a, b].find((value) => isList(value) || value instanceof GoMap);
  if (collection !== undefined) throw new ValueError(`non-comparable type ${typeName(collection)}`);
  if (typeName(a) !== typeName(b)) return false;
  if (a instanceof GoTime && b instanceof GoTime) return a.unixNs === b.unixNs && a.zone === b.zone;
  if (a instanceof GoStruct && b instanceof GoStruct)
    return !a.values.map((value, at) => equal(value, b.values[at])).includes(false);
  return show(a) === show(b);
}

function less(left: Value, right: Value): boolean {
  const [a, b] = comparable(left, right);
  if (typeof a === 'string' && typeof b === 'string') return compareText(a, b) < 0;
  if (typeof a === 'bigint' && typeof b === 'bigint') return a < b;
  if (typeof a === 'number' && typeof b === 'number') return a < b;
  throw new ValueError('invalid type for comparison');
}

function escaper(escape: (text: string) => string): GoFunction {
  return {
    parameters: [],
    rest: 'any',
    scans: true,
    call: (values: Value[]) => escape(sprint(values.map((value) => value ?? '<no value>'))),
  };
}

function escapeForScript(character: string): string {
  if (`\\'"`.includes(character)) return `\\${character}`;
  const isHarmless = character > '\x7f' && (isPrintable(character) || strayByte(character) !== undefined);
  return isHarmless ? character : `\\u${hex(character, 4)}`;
}

/** Go's `url.QueryEscape`. */
export function escapeQuery(text: string): string {
  return toBytes(text)
    .toString('latin1')
    .replaceAll(/[^\w.~-]/gu, escapeForQuery);
}

function escapeForQuery(byte: string): string {
  return byte === ' ' ? '+' : `%${hex(byte, 2)}`;
}

function hex(character: string, digits: number): string {
  return (character.codePointAt(0) ?? 0).toString(16).toUpperCase().padStart(digits, '0');
}
