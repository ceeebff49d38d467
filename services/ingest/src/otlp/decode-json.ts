// OTLP's JSON differs from protobuf's own in its hexadecimal IDs, and protobufjs would round 64-bit numbers.
import { countValues } from '@tandem/go/json';
import protobuf, { type Field, type Type } from 'protobufjs/light.js';

import { loadType, RefusedRequest, type ResourceMetrics, SMALLER_BATCHES } from './messages.ts';

/** This allows for a data point with three attributes. Each value may take 100 bytes of memory. */
const VALUES_PER_POINT = 16;

/** The limit of protobuf's decoders. */
const MAX_DEPTH = 100;

/** Matches the integers that a double would round. A quote inside a text is escaped, so it matches nothing there. */
const LONG_INTEGER = /((?:Nano|_nano|intValue|int_value|asInt|as_int)"\s*:\s*)(-?\d{16,20})(?=[\s,}])/gu;

const REQUEST = loadType('ExportMetricsServiceRequest');

/**
 * @param maxPoints sets how many values the body may have
 * @throws {Error} if the body is malformed or too large
 */
export function decodeJson(bytes: Buffer, maxPoints: number): Iterable<ResourceMetrics> {
  const maxValues = maxPoints * VALUES_PER_POINT;
  if (bytes.length > maxValues && countValues(bytes) > maxValues) {
    throw new RefusedRequest(413, 'too-large', `the request has too many fields: ${SMALLER_BATCHES}`);
  }
  const json: unknown = bytes.length === 0 ? {} : JSON.parse(bytes.toString().replace(LONG_INTEGER, '$1"$2"'));
  return (toMessage(REQUEST, json, 0) as { resourceMetrics: ResourceMetrics[] }).resourceMetrics;
}

function toMessage(type: Type, json: unknown, depth: number): object {
  if (typeof json !== 'object' || json === null || Array.isArray(json)) throw new Error(`${type.name} is no object`);
  if (depth > MAX_DEPTH) throw new Error('max depth exceeded');
  const message = type.create() as unknown as Record<string, unknown>;
  const fields = fieldsOf(type);
  for (const key in json) {
    const field = fields.get(key);
    const value = (json as Record<string, unknown>)[key];
    if (field === undefined || value === null) continue;
    if (field.repeated && !Array.isArray(value)) throw new Error(`${key} is no list`);
    message[field.name] = field.repeated
      ? (value as unknown[]).map((item) => toValue(field, item, depth))
      : toValue(field, value, depth);
  }
  return message;
}

const FIELDS = new Map<Type, ReadonlyMap<string, Field>>();

/** The Collector also reads the names of the `.proto` files, and some senders rely on that. */
function fieldsOf(type: Type): ReadonlyMap<string, Field> {
  const known = FIELDS.get(type);
  if (known !== undefined) return known;
  const fields = new Map<string, Field>();
  for (const field of type.fieldsArray) {
    fields.set(field.name, field).set(field.name.replaceAll(/[A-Z]/gu, '_$&').toLowerCase(), field);
  }
  FIELDS.set(type, fields);
  return fields;
}

function toValue(field: Field, json: unknown, depth: number): unknown {
  const { resolvedType } = field;
  if (resolvedType instanceof protobuf.Type) return toMessage(resolvedType, json, depth + 1);
  const named = resolvedType !== null && typeof json === 'string' ? resolvedType.values[json] : undefined;
  const value = toScalar(field, named ?? json);
  if (value === undefined) throw new Error(`${field.name} is no valid ${field.type}`);
  return value;
}

function toScalar({ name, type }: Field, json: unknown): unknown {
  switch (type) {
    case 'string':
      return typeof json === 'string' ? json : undefined;
    case 'bool':
      return typeof json === 'boolean' ? json : undefined;
    case 'bytes':
      if (typeof json !== 'string') return undefined;
      if (name === 'bytesValue') return Buffer.from(json, 'base64');
      return json.length % 2 === 0 && !/[^\da-f]/iu.test(json) ? Buffer.from(json, 'hex') : undefined;
    case 'double':
      if (typeof json !== 'string') return typeof json === 'number' ? json : undefined;
      return json === 'NaN' || (json.trim() !== '' && !Number.isNaN(Number(json))) ? Number(json) : undefined;
    case 'int64':
    case 'sfixed64':
      return toInteger(json, MIN_INT64, -MIN_INT64);
    case 'uint64':
    case 'fixed64':
      return toInteger(json, 0n, END_OF_UINT64);
    default: {
      const integer = toInteger(json, -(2n ** 31n), 2n ** 32n);
      return integer === undefined ? undefined : Number(integer);
    }
  }
}

const MIN_INT64 = -(2n ** 63n);
const END_OF_UINT64 = 2n ** 64n;

function toInteger(json: unknown, from: bigint, to: bigint): bigint | undefined {
  const isInteger = typeof json === 'string' ? /^-?\d{1,20}$/u.test(json) : Number.isInteger(json);
  const integer = isInteger ? BigInt(json as string | number) : to;
  return integer >= from && integer < to ? integer : undefined;
}
