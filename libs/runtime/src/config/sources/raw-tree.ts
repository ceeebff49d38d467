import type { z } from 'zod';

import { keySchema, nodeOf } from '../schema-tree.ts';
import type { Assignment } from './flags-and-env.ts';

export type RawMap = Record<string, unknown>;

export function isRawMap(value: unknown): value is RawMap {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}

/**
 * Coerces a value from the file to its schema. A key without a value counts as omitted. Text is converted to a number,
 * boolean or list in the same way as for flags, because `${NAME}` always yields text.
 */
export function coerce(value: unknown, schema: z.core.$ZodType): unknown {
  if (typeof value === 'string') return fromText(value, schema);
  const { shape } = nodeOf(schema);
  if (Array.isArray(value)) return shape.type === 'list' ? value.map((item) => coerce(item, shape.item)) : value;
  if (!isRawMap(value)) return value ?? undefined;
  return shape.type === 'section' || shape.type === 'map' ? coerceMap(value, (key) => keySchema(shape, key)) : value;
}

/** Coerces text to its schema, splitting lists at commas. Invalid text is left for the schema to reject. */
function fromText(text: string, schema: z.core.$ZodType): unknown {
  const { shape } = nodeOf(schema);
  if (shape.type === 'list') {
    const items = text.split(',').map((item) => item.trim());
    return items.filter((item) => item !== '').map((item) => fromText(item, shape.item));
  }
  if (shape.type !== 'value' || shape.kind !== undefined) return text;
  if (shape.name === 'boolean' && (text === 'true' || text === 'false')) return text === 'true';
  const isNumber = shape.name === 'integer' || shape.name === 'number';
  return isNumber && /^-?\d+(?:\.\d+)?$/u.test(text) ? Number(text) : text;
}

/**
 * Sets the value of a flag or variable and creates its parent sections. If the file has a non-section on that path, it
 * is kept so that its error is still reported.
 */
export function assign(root: RawMap, assignment: Assignment, schema: z.core.$ZodType): void {
  let map = root;
  let current = schema;
  for (const [index, key] of assignment.path.entries()) {
    const { shape } = nodeOf(current);
    const child = shape.type === 'section' ? shape.keys[key] : undefined;
    if (child === undefined) return;
    current = child;
    if (index === assignment.path.length - 1) {
      map[key] = fromText(assignment.text, current);
      return;
    }
    const section = (map[key] ??= {});
    if (!isRawMap(section)) return;
    map = section;
  }
}

/** A value inside another, with its schema. */
interface RawChild {
  readonly segment: PropertyKey;
  readonly value: unknown;
  readonly schema: z.core.$ZodType;
}

/** Yields the children of a value that the schema knows. */
export function* childrenOf(value: unknown, schema: z.core.$ZodType): Generator<RawChild> {
  const { shape } = nodeOf(schema);
  if (Array.isArray(value)) {
    if (shape.type !== 'list') return;
    for (const [segment, item] of value.entries()) yield { segment, value: item, schema: shape.item };
  } else if (isRawMap(value)) {
    for (const [segment, item] of Object.entries(value)) {
      const child = keySchema(shape, segment);
      if (child !== undefined) yield { segment, value: item, schema: child };
    }
  }
}

function coerceMap(value: RawMap, schemaOf: (key: string) => z.core.$ZodType | undefined): RawMap {
  const map: RawMap = {};
  for (const [key, item] of Object.entries(value)) {
    const schema = schemaOf(key);
    const raw = schema === undefined ? item : coerce(item, schema);
    // The property is defined rather than assigned, because a key may be called "__proto__".
    const isOmitted = schema !== undefined && raw === undefined;
    if (!isOmitted)
      Object.defineProperty(map, key, { value: raw, enumerable: true, writable: true, configurable: true });
  }
  return map;
}
