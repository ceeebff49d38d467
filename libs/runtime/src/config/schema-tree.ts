import { z } from 'zod';

/** A schema with its wrappers removed, as the parser and the reference need it. */
export interface SchemaNode {
  readonly schema: z.core.$ZodType;
  readonly description: string | undefined;
  /** The default in the file's notation, if there is one. */
  readonly fallback: unknown;
  readonly optional: boolean;
  readonly shape: NodeShape;
}

export type NodeShape =
  | { readonly type: 'section'; readonly keys: Readonly<Record<string, z.core.$ZodType>> }
  | { readonly type: 'list'; readonly item: z.core.$ZodType }
  | { readonly type: 'map'; readonly value: z.core.$ZodType }
  | { readonly type: 'value'; readonly name: string; readonly kind: ValueKind | undefined };

type Def = z.core.$ZodTypes['_zod']['def'];

/** Unwraps `optional`, `default` and similar wrappers. */
export function nodeOf(schema: z.core.$ZodType): SchemaNode {
  let current = schema;
  let description: string | undefined;
  let fallback: unknown;
  let optional = false;
  for (;;) {
    description ??= z.globalRegistry.get(current)?.description;
    fallback ??= USUAL_VALUES.get(current);
    const kind = KINDS.get(current);
    const def = current._zod.def as Def;
    if (kind !== undefined) {
      return { schema: current, description, fallback, optional, shape: { type: 'value', name: kind.name, kind } };
    }
    if (def.type === 'default' || def.type === 'prefault') {
      fallback ??= formatDefault(def.defaultValue, def);
      optional = true;
    }
    optional ||= def.type === 'optional';
    const inner = innerOf(def);
    if (inner === undefined) return { schema: current, description, fallback, optional, shape: shapeOf(def) };
    current = inner;
  }
}

/** Finds the schema at a path of keys and list indexes. */
export function nodeAt(schema: z.core.$ZodType, path: readonly PropertyKey[]): SchemaNode | undefined {
  let current: z.core.$ZodType | undefined = schema;
  for (const segment of path) {
    if (current === undefined) return undefined;
    const { shape }: SchemaNode = nodeOf(current);
    current = shape.type === 'list' ? shape.item : keySchema(shape, String(segment));
  }
  return current === undefined ? undefined : nodeOf(current);
}

/** Returns the schema of a key of a section or a map. */
export function keySchema(shape: NodeShape, key: string): z.core.$ZodType | undefined {
  if (shape.type === 'section') return Object.hasOwn(shape.keys, key) ? shape.keys[key] : undefined;
  return shape.type === 'map' ? shape.value : undefined;
}

/** Converts a default to the file's notation. A `default` holds the compiled value, a `prefault` the written one. */
function formatDefault(value: unknown, def: z.core.$ZodDefaultDef | z.core.$ZodPrefaultDef): unknown {
  if (def.type === 'prefault') return value;
  const { shape } = nodeOf(def.innerType);
  if (shape.type === 'value' && shape.kind !== undefined) return shape.kind.format(value);
  return value;
}

function innerOf(def: Def): z.core.$ZodType | undefined {
  if (def.type === 'pipe') return def.in;
  if (def.type === 'lazy') return def.getter();
  if (def.type === 'promise' || !('innerType' in def)) return undefined;
  return def.innerType;
}

function shapeOf(def: Def): NodeShape {
  if (def.type === 'object') return { type: 'section', keys: def.shape };
  if (def.type === 'array') return { type: 'list', item: def.element };
  if (def.type === 'record') return { type: 'map', value: def.valueType };
  return { type: 'value', name: nameOf(def), kind: undefined };
}

function nameOf(def: Def): string {
  if (def.type === 'enum') return Object.values(def.entries).join('|');
  if (def.type === 'literal') return def.values.map(String).join('|');
  if (def.type === 'number') return isInteger(def) ? 'integer' : 'number';
  return def.type === 'union' ? 'object' : def.type;
}

/** Whether a number schema is `z.int()`, or `z.number()` with its check. */
function isInteger(def: z.core.$ZodNumberDef): boolean {
  const isFormat = (candidate: object): boolean => 'check' in candidate && candidate.check === 'number_format';
  return isFormat(def) || def.checks?.some((check) => isFormat(check._zod.def)) === true;
}

/** Describes a custom value type beyond its zod type. */
interface ValueKind {
  /** The type's name in the reference, such as `duration` or `size`. */
  readonly name: string;
  readonly secret: boolean;
  /** Formats a compiled value in the file's notation. */
  readonly format: (value: unknown) => string | number;
}

export const KINDS: z.core.$ZodRegistry<ValueKind> = z.registry<ValueKind>();

/** Marks keys that name a secret's file. For `password_file`, `of` is `password`. */
export const SECRET_FILES: z.core.$ZodRegistry<{ readonly of: string }> = z.registry<{ readonly of: string }>();

/** Holds the documented defaults of keys that their section fills in, in the file's notation. */
export const USUAL_VALUES = new WeakMap<z.core.$ZodType, string>();

/** Marks keys whose value is a file path. */
export const FILE_PATHS: z.core.$ZodRegistry<{ readonly isPath: true }> = z.registry<{ readonly isPath: true }>();

/** Marks keys whose value is taken from the file as it is written. */
export const VERBATIM = new WeakSet<z.core.$ZodType>();

/** Marks text keys that also take what YAML reads as a number or a boolean. */
export const QUOTES_OPTIONAL = new WeakSet<z.core.$ZodType>();

/** Marks zod issues whose message follows "expected", so that the actual value gets appended. */
export const EXPECTATION = 'expectation';
