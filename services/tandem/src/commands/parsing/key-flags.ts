import { configKeys } from '@tandem/runtime/config';

import { tandemSchema } from '../../setup/config/schema.ts';

/** Returns a lookup of whether a key such as `stream.driver` is boolean. It yields undefined for unknown keys. */
export function tandemFlags(): (name: string) => boolean | undefined {
  const switches = new Map(configKeys(tandemSchema).map(({ flag, type }) => [flag, type === 'boolean']));
  return (name) => switches.get(`--${name}`);
}
