import { join } from 'node:path';

import { type LeaseStore } from '@tandem/leases';
import { openRedisLeaseStore } from '@tandem/leases/redis';
import { openEmbeddedLog } from '@tandem/log/embedded';
import { openKafkaLog } from '@tandem/log/kafka';
import { type Log } from '@tandem/log';
import {
  acquireKafka,
  acquireRedis,
  createTopics,
  type Kafka,
  type RedisEndpoint,
  tempDir,
  uniquePrefix,
} from '@tandem/testing';

export const PARTITIONS = 4;
export const TOPIC_PREFIX = 'chaos.';

/** An empty log and lease store for the exclusive use of one run. */
export interface Backend {
  /** The working directory of all processes. */
  readonly dir: string;
  /** The sections `stream`, `lease` and `storage`. */
  readonly config: string;
  /** The prefix of topics and groups. */
  readonly prefix: string;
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

  async open(): Promise<Backend> {
    const folder = tempDir('chaos');
    const prefix = uniquePrefix('chaos');
    const config = `
stream:
  driver: kafka
  partitions: ${PARTITIONS}
  kafka: { brokers: ["${this.#kafka.brokers.join('", "')}"], topic_prefix: "${prefix}", replication_factor: ${Math.min(3, this.#kafka.brokers.length)} }
lease:
  driver: redis
  redis: { url: "${this.#redis.url}", key_prefix: "${prefix}" }
`;
    await createTopics(config);
    const { brokers } = this.#kafka;
    return {
      dir: folder.path,
      prefix,
      config,
      openLog: () => openKafkaLog({ brokers, clientId: 'chaos-audit' }),
      remove: () => folder.remove(),
    };
  }

  openLeases({ prefix }: Backend): LeaseStore {
    return openRedisLeaseStore({ url: this.#redis.url, keyPrefix: prefix });
  }

  async stop(): Promise<void> {
    await Promise.all([this.#kafka.stop(), this.#redis.close()]);
  }
}
