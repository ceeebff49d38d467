import { z } from 'zod';

import { nodeOf } from './schema-tree.ts';

const REASONS = new WeakMap<z.core.$ZodType, string>();

/** Declares a key of another program that has no meaning here. Any value is accepted, so that a pasted entry loads. */
export function ignored(reason: string): z.ZodOptional<z.ZodAny> {
  const key = z.any().optional().describe(`Ignored: ${reason}.`);
  REASONS.set(key, reason);
  return key;
}

/** Returns one sentence about all ignored keys that are set to something other than `false`, if there are any. */
export function ignoredKeysWarning(schema: z.core.$ZodType, config: unknown): string | undefined {
  const keys = [...new Set(ignoredIn(schema, config, ''))];
  if (keys.length === 0) return undefined;
  return `${keys.length === 1 ? 'this key has' : 'these keys have'} no effect and can be removed: ${keys.join('; ')}`;
}

/** The entries of a list share a path, so that ten targets with the same key name it once. */
function ignoredIn(schema: z.core.$ZodType, value: unknown, path: string): string[] {
  if (value === undefined || value === null || value === false) return [];
  const reason = REASONS.get(schema);
  if (reason !== undefined) return [`${path} (${reason})`];
  if (typeof value !== 'object') return [];
  const { shape } = nodeOf(schema);
  if (shape.type === 'list') return Object.values(value).flatMap((item) => ignoredIn(shape.item, item, `${path}[]`));
  if (shape.type !== 'section') return [];
  return Object.entries(value).flatMap(([key, item]) => {
    const child = shape.keys[key];
    return child === undefined ? [] : ignoredIn(child, item, path === '' ? key : `${path}.${key}`);
  });
}
