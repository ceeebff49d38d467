import type { z } from 'zod';

import { nodeOf, type SchemaNode } from './schema-tree.ts';

export const ENV_PREFIX = 'TANDEM_';

/** A configuration key, as listed by `tandem help configuration` and the configuration reference. */
export interface ConfigKey {
  /** `stream.kafka.brokers`; `forward.targets[].url` within a list of objects, `labels.*` within a map. */
  readonly path: string;
  /** `--stream.kafka.brokers`, or `undefined` if only the file can set the key. */
  readonly flag: string | undefined;
  /** `TANDEM_STREAM_KAFKA_BROKERS`, or `undefined` if only the file can set the key. */
  readonly env: string | undefined;
  /** `duration`, `size`, `string`, `a|b`, `list of string` … */
  readonly type: string;
  /** The default in the file's notation. */
  readonly default: string | undefined;
  readonly required: boolean;
  readonly secret: boolean;
  readonly description: string;
}

/** A key that flags and environment variables can set. */
export interface Settable {
  readonly path: readonly string[];
  readonly flag: string;
  readonly env: string;
  readonly list: boolean;
  readonly boolean: boolean;
}

/** Lists all keys that a schema accepts, in declaration order. */
export function configKeys(schema: z.core.$ZodType): readonly ConfigKey[] {
  return [...walk(nodeOf(schema), '', true)];
}

/**
 * Lists the keys that flags and environment variables can set.
 *
 * @throws {TypeError} if two keys map to the same variable, like `a.b_c` and `a_b.c`
 */
export function settableKeys(schema: z.core.$ZodType): readonly Settable[] {
  const keys = [...walkSettable(nodeOf(schema), [])];
  const byEnv = new Map<string, Settable>();
  for (const key of keys) {
    const other = byEnv.get(key.env);
    if (other !== undefined)
      throw new TypeError(`keys ${other.flag} and ${key.flag} have the same variable ${key.env}`);
    byEnv.set(key.env, key);
  }
  return keys;
}

/** `stream.kafka.topic_prefix` as a flag: `--stream.kafka.topic-prefix`. */
function flagOf(path: readonly string[]): string {
  return `--${path.join('.').replaceAll('_', '-')}`;
}

/** `stream.kafka.topic_prefix` as a variable: `TANDEM_STREAM_KAFKA_TOPIC_PREFIX`. */
function envOf(path: readonly string[]): string {
  return `${ENV_PREFIX}${path.join('_').toUpperCase()}`;
}

function* walkSettable(node: SchemaNode, path: readonly string[]): Generator<Settable> {
  const { shape } = node;
  if (shape.type === 'section') {
    for (const [key, child] of Object.entries(shape.keys)) yield* walkSettable(nodeOf(child), [...path, key]);
  } else if (isSettable(node)) {
    const boolean = shape.type === 'value' && shape.name === 'boolean';
    yield { path, flag: flagOf(path), env: envOf(path), list: shape.type === 'list', boolean };
  }
}

/** Scalars and lists of scalars are settable. Values with nested keys can only come from the file. */
function isSettable({ shape }: SchemaNode): boolean {
  if (shape.type === 'list') return nodeOf(shape.item).shape.type === 'value' && !isOpaque(nodeOf(shape.item));
  return shape.type === 'value' && shape.name !== 'object';
}

function isOpaque({ shape }: SchemaNode): boolean {
  return shape.type === 'value' && shape.name === 'object';
}

/** `settable` is false inside a list or a map. */
function* walk(node: SchemaNode, path: string, settable: boolean): Generator<ConfigKey> {
  const { shape } = node;
  if (shape.type === 'section') {
    for (const [key, child] of Object.entries(shape.keys)) {
      yield* walk(nodeOf(child), path === '' ? key : `${path}.${key}`, settable);
    }
    return;
  }
  yield rowOf(node, path, settable);
  if (shape.type === 'list') yield* walkInside(nodeOf(shape.item), `${path}[]`);
  if (shape.type === 'map') yield* walkInside(nodeOf(shape.value), `${path}.*`);
}

function* walkInside(node: SchemaNode, path: string): Generator<ConfigKey> {
  if (node.shape.type !== 'value') yield* walk(node, path, false);
}

function rowOf(node: SchemaNode, path: string, settable: boolean): ConfigKey {
  const bySources = settable && isSettable(node);
  const segments = path.split('.');
  return {
    path,
    flag: bySources ? flagOf(segments) : undefined,
    env: bySources ? envOf(segments) : undefined,
    type: typeText(node),
    default: node.fallback === undefined ? undefined : defaultText(node.fallback),
    required: !node.optional,
    secret: node.shape.type === 'value' && node.shape.kind?.secret === true,
    description: node.description ?? '',
  };
}

function typeText({ shape }: SchemaNode): string {
  if (shape.type === 'value') return shape.name;
  if (shape.type === 'section') return 'object';
  const inside = nodeOf(shape.type === 'list' ? shape.item : shape.value);
  return `${shape.type} of ${inside.shape.type === 'section' ? 'objects' : typeText(inside)}`;
}

export function defaultText(value: unknown): string {
  if (typeof value === 'string') return value;
  if (Array.isArray(value) && value.every((item) => typeof item === 'string')) return value.join(',');
  return JSON.stringify(value);
}
