import type { z } from 'zod';

import { configKeys } from './config-key.ts';
import { suggestion } from './problem.ts';

const FOREIGN_KEYS = new WeakMap<z.core.$ZodType, ReadonlyMap<string, string>>();

/** Gives a configuration's schema advice on keys that people paste from other programs' files. */
export function withForeignKeys<Schema extends z.ZodType>(
  schema: Schema,
  advice: Readonly<Record<string, string>>,
): Schema {
  FOREIGN_KEYS.set(schema, new Map(Object.entries(advice)));
  return schema;
}

/** More places than this say nothing about what was meant. */
const MAX_PLACES = 3;

/**
 * Returns the end of the message about an unknown key: what to write instead, or where the key belongs. Wrong
 * indentation puts a right key into the wrong section.
 *
 * @param siblings the keys that its section has
 */
export function adviceOn(key: string, siblings: readonly string[], schema: z.core.$ZodType): string {
  const foreign = FOREIGN_KEYS.get(schema)?.get(key);
  if (foreign !== undefined) return `: ${foreign}`;
  if (/^\w+:\S/u.test(key)) return ': put a space after the colon';
  if (siblings.includes(`${key}_config`)) return `: did you mean "${key}_config"?`;
  const all = configKeys(schema)
    .map(({ path }) => path)
    .filter((path) => path === key || path.endsWith(`.${key}`));
  // A key of a section is a likelier aim than one of the same name in the entries of a list.
  const inSections = all.filter((path) => !path.includes('[]'));
  const places = inSections.length > 0 ? inSections : all;
  const near = suggestion(key, siblings);
  if (places.length === 0 || places.length > MAX_PLACES) return near;
  const nested = `it belongs at ${places.join(' or ')}, with each part indented under the one before`;
  return near === '' ? `: ${nested}` : `${near} Otherwise ${nested}`;
}
