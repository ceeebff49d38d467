import { isMap } from 'node:util/types';

import { Secret, SecretUrl } from './secret.ts';

/** A configuration that survives a structured clone. It has the secrets in plain text, so it must never be printed. */
export interface Cloneable<Config> {
  readonly tree: unknown;
  /** It only carries the type. */
  readonly config?: Config;
}

/** A clone would empty these. They travel as maps of one entry, which a configuration does not otherwise have. */
const CLASSES = { SecretUrl, Secret, URL } as const;

type Kind = keyof typeof CLASSES;

export function toCloneable<Config>(config: Config): Cloneable<Config> {
  const pack = (value: unknown): unknown => {
    const kind = (Object.keys(CLASSES) as Kind[]).find((name) => value instanceof CLASSES[name]);
    if (kind === undefined) return withChildren(value, pack);
    return new Map([[kind, value instanceof Secret ? value.reveal() : (value as URL).href]]);
  };
  return { tree: pack(config) };
}

export function fromCloneable<Config>({ tree }: Cloneable<Config>): Config {
  const unpack = (value: unknown): unknown => {
    const [entry] = isMap(value) ? (value as Map<Kind, string>) : [];
    return entry === undefined ? withChildren(value, unpack) : new CLASSES[entry[0]](entry[1]);
  };
  return unpack(tree) as Config;
}

function withChildren(value: unknown, change: (child: unknown) => unknown): unknown {
  if (Array.isArray(value)) return value.map(change);
  if (typeof value !== 'object' || value === null) return value;
  return Object.fromEntries(Object.entries(value).map(([key, child]) => [key, change(child)]));
}
