import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { type Kafka, type RedisEndpoint, type TempDir, uniquePrefix } from '@tandem/testing';

/**
 * Returns a `stream` section with a unique prefix, because the brokers may be shared. The request timeout is short,
 * because `topics grow` waits it out. `more` adds a key.
 */
export function kafkaConfig({ brokers }: Pick<Kafka, 'brokers'>, more = ''): string {
  return `
stream:
  driver: kafka
  partitions: 4
  kafka: { brokers: ${JSON.stringify(brokers)}, topic_prefix: ${uniquePrefix('e2e')}, request_timeout: 5s }
  ${more}
`;
}

/** Returns a `lease` section with a unique key prefix. */
export function redisConfig({ url }: Pick<RedisEndpoint, 'url'>): string {
  return `
lease:
  driver: redis
  redis: { url: "${url}", key_prefix: ${uniquePrefix('e2e')} }
`;
}

/** Writes a configuration into a folder and returns its path. */
export async function writeConfig({ path }: TempDir, text: string): Promise<string> {
  const file = join(path, 'tandem.yaml');
  await writeFile(file, text);
  return file;
}
