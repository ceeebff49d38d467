import { createHash } from 'node:crypto';

/** The keys that differ between instances for good reasons. */
const LOCAL_KEYS = [
  /^(?:web|log|process|reload|storage|console)$/u,
  /^rollup\.alerting\.external_url$/u,
  // Instances that see each other's reports use the same Kafka, however they reach it.
  /^stream\.kafka\.(?:brokers|client_id|client_rack|tls|sasl)$/u,
  // The address of Redis counts, because instances with two lease stores would not fence each other.
  /^lease\.redis\.(?:(?:sentinel_)?(?:username|password)|tls)$/u,
  // Where a machine keeps its certificates and secrets, and its way out of the network.
  /(?<!labels)\.(?:\w+_file|proxy_url|no_proxy|proxy_from_environment|proxy_connect_header)$/u,
];

/** Hashes what all instances should agree on. Secrets are masked first, so the hash does not help to guess them. */
export function configHash(config: object): string {
  const shared = JSON.stringify(withoutLocalKeys(JSON.parse(JSON.stringify(config)), ''));
  return createHash('sha256').update(shared).digest('hex').slice(0, 12);
}

function withoutLocalKeys(value: unknown, path: string): unknown {
  if (path === 'lease.redis.url') return String(value).replace(/\/\/[^/]*@/u, '//');
  if (typeof value !== 'object' || value === null) return value;
  return Object.entries(value).flatMap(([key, child]) => {
    const childPath = path === '' ? key : `${path}.${key}`;
    return LOCAL_KEYS.some((local) => local.test(childPath)) ? [] : [[key, withoutLocalKeys(child, childPath)]];
  });
}
