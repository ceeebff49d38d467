import type { ConfigKey } from '@tandem/runtime/config';

/** Keys that repeat under several prefixes. Their paths here begin after the prefix. */
export interface SharedBlock {
  readonly title: string;
  readonly prefixes: readonly string[];
  readonly keys: readonly ConfigKey[];
}

/** A block is the keys under `model` that `names` matches. One that lies inside another comes before it. */
const BLOCKS = [
  { title: 'Relabeling rules', model: 'ingest.relabel_configs[]', names: /./u },
  { title: 'TLS of an HTTP client', model: 'forward.targets[]', names: /^tls_config\./u },
  { title: 'Proxies', model: 'forward.targets[]', names: /^(?:no_)?proxy/u },
  { title: 'Passwords and tokens', model: 'forward.targets[]', names: /^(?:basic_auth|authorization)\./u },
  {
    title: 'OAuth 2, AWS and Azure',
    model: 'forward.targets[]',
    names: /^(?:google_iam|(?:oauth2|sigv4|azuread)\.)/u,
  },
  { title: 'Short forms for a token', model: 'forward.targets[]', names: /^bearer_token/u },
  {
    title: 'Headers, redirects and HTTP/2',
    model: 'forward.targets[]',
    names: /^(?:headers|http_headers|follow_redirects|enable_http2|round_robin_dns)/u,
  },
  { title: 'TLS of Kafka and Redis', model: 'stream.kafka.tls', names: /^(?!enabled)/u },
];

/** Finds every prefix that has all keys of a block, and returns the keys that belong to none as `rest`. */
export function takeSharedBlocks(all: readonly ConfigKey[]): {
  readonly blocks: readonly SharedBlock[];
  readonly rest: readonly ConfigKey[];
} {
  const rest = new Map(all.map((key) => [key.path, key]));
  const blocks = BLOCKS.map(({ title, model, names }) => {
    const keys = [...rest.values()]
      .filter(({ path }) => path.startsWith(`${model}.`))
      .map((key) => ({ ...key, path: key.path.slice(model.length + 1) }))
      .filter(({ path }) => names.test(path));
    const [first] = keys;
    if (first === undefined) throw new Error(`cannot describe the block "${title}": ${model} has none of its keys`);
    const prefixes = [...rest.keys()]
      .filter((path) => path.endsWith(`.${first.path}`))
      .map((path) => path.slice(0, -first.path.length - 1))
      .filter((prefix) => keys.every((key) => isAlike(key, rest.get(`${prefix}.${key.path}`))));
    for (const prefix of prefixes) for (const { path } of keys) rest.delete(`${prefix}.${path}`);
    return { title, prefixes, keys };
  });
  return { blocks, rest: [...rest.values()] };
}

function isAlike(key: ConfigKey, other: ConfigKey | undefined): boolean {
  return key.type === other?.type && key.default === other.default && key.description === other.description;
}
