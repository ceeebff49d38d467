import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { LeaseStore } from '@tandem/leases';
import { openRedisLeaseStore } from '@tandem/leases/redis';
import type { Log } from '@tandem/log';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { openKafkaLog } from '@tandem/log/kafka';
import {
  acquireKafka,
  acquireRedis,
  createTopics,
  type Kafka,
  type RedisEndpoint,
  tempDir,
  type TempDir,
  uniquePrefix,
} from '@tandem/testing';

export const PARTITIONS = 4;
const TOPIC_PREFIX = 'chaos.';

/** An empty log and lease store for the exclusive use of one run. */
export interface Backend {
  /** The working directory of all processes. */
  readonly dir: string;
  /** The sections `stream`, `lease` and `storage`. */
  readonly config: string;
  /** The prefix of topics and groups. */
  readonly prefix: string;
  /** Returns the wrapper command of a process, by its name. */
  readonly runWith?: (name: string) => readonly string[];
  openLog(): Promise<Log>;
  remove(): Promise<void>;
}

export interface BackendSource {
  readonly name: 'embedded' | 'kafka';
  open(): Promise<Backend>;
}

export const EMBEDDED: BackendSource = {
  name: 'embedded',
  open: () => {
    const folder = tempDir('chaos');
    return Promise.resolve({
      dir: folder.path,
      prefix: TOPIC_PREFIX,
      config: `
storage: { path: ${JSON.stringify(join(folder.path, 'data'))} }
stream: { driver: embedded, partitions: ${PARTITIONS}, kafka: { topic_prefix: "${TOPIC_PREFIX}" } }
`,
      openLog: () => openEmbeddedLog({ path: join(folder.path, 'data', 'log') }),
      remove: () => folder.remove(),
    });
  },
};

/** Gives each run its own topics and keys on a broker and a Redis. */
export class KafkaAndRedis implements BackendSource {
  readonly name = 'kafka';
  readonly #kafka: Pick<Kafka, 'brokers' | 'stop'>;
  readonly #redis: RedisEndpoint;

  constructor(kafka: Pick<Kafka, 'brokers' | 'stop'>, redis: RedisEndpoint) {
    this.#kafka = kafka;
    this.#redis = redis;
  }

  /** Uses the servers that all tests share, which nobody may kill. */
  static async shared(): Promise<KafkaAndRedis> {
    return new KafkaAndRedis(await acquireKafka(), await acquireRedis());
  }

  open(): Promise<Backend> {
    const copies = Math.min(3, this.#kafka.brokers.length);
    return kafkaBackend(this.#kafka, { redis: this.#redis, kafka: `replication_factor: ${copies}` });
  }

  openLeases({ prefix }: Backend): LeaseStore {
    return openRedisLeaseStore({ url: this.#redis.url, keyPrefix: prefix });
  }

  async stop(): Promise<void> {
    await Promise.all([this.#kafka.stop(), this.#redis.close()]);
  }
}

interface KafkaBackendOptions {
  /** The prefix of topics and groups. By default it is unique, because the brokers may be shared. */
  readonly prefix?: string;
  readonly partitions?: number;
  /** An extra key of `stream`. */
  readonly stream?: string;
  /** Extra keys of `stream.kafka`. The default is a short request timeout, because `topics grow` waits it out. */
  readonly kafka?: string;
  /** Without it, leases are embedded. */
  readonly redis?: Pick<RedisEndpoint, 'url'>;
}

/** Creates a new set of topics on running brokers. */
export async function kafkaBackend(
  { brokers }: Pick<Kafka, 'brokers'>,
  options: KafkaBackendOptions = {},
): Promise<Backend> {
  const { prefix = uniquePrefix('test'), redis } = options;
  const config = kafkaConfig({ brokers }, { ...options, prefix }) + (redis ? redisConfig(redis, prefix) : '');
  await createTopics(config);
  const folder = tempDir('backend');
  return {
    dir: folder.path,
    prefix,
    config,
    openLog: () => openKafkaLog({ brokers, clientId: 'audit' }),
    remove: () => folder.remove(),
  };
}

/** Returns the `stream` section for Kafka. */
export function kafkaConfig({ brokers }: Pick<Kafka, 'brokers'>, options: KafkaBackendOptions): string {
  const {
    prefix = uniquePrefix('test'),
    partitions = PARTITIONS,
    stream = '',
    kafka = 'request_timeout: 5s',
  } = options;
  return `
stream:
  driver: kafka
  partitions: ${partitions}
  kafka: { brokers: ${JSON.stringify(brokers)}, topic_prefix: "${prefix}", ${kafka} }
  ${stream}
`;
}

/** Returns a `lease` section with a unique key prefix. */
export function redisConfig({ url }: Pick<RedisEndpoint, 'url'>, prefix = uniquePrefix('test')): string {
  return `
lease:
  driver: redis
  redis: { url: "${url}", key_prefix: "${prefix}" }
`;
}

/** Writes a configuration into a folder and returns its path. */
export async function writeConfig({ path }: Pick<TempDir, 'path'>, text: string): Promise<string> {
  const file = join(path, 'tandem.yaml');
  await writeFile(file, text);
  return file;
}
