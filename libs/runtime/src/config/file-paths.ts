import { dirname, isAbsolute, join } from 'node:path';

import { type z } from 'zod';

import { FILE_PATHS } from './kind.ts';
import { type Origins } from './origins.ts';
import { childrenOf } from './raw-tree.ts';
import { nodeOf } from './schema-tree.ts';
import { type KeyPath } from './yaml-source.ts';

/**
 * Rewrites paths that are relative to the configuration file, in place, so that they work from the working directory.
 */
export function placeFiles(value: unknown, schema: z.core.$ZodType, origins: Origins, path: KeyPath = []): void {
  const { file } = origins;
  if (file === undefined) return;
  for (const { segment, value: child, schema: childSchema } of childrenOf(value, schema)) {
    const childPath = [...path, segment];
    if (!FILE_PATHS.has(nodeOf(childSchema).schema)) placeFiles(child, childSchema, origins, childPath);
    else if (typeof child === 'string' && child !== '' && origins.rank(childPath) === 0) {
      Reflect.set(value as object, segment, isAbsolute(child) ? child : join(dirname(file), child));
    }
  }
}
