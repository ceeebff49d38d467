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
/** Put before the names of topics and groups. */
export const TOPIC_PREFIX = 'chaos.';

/** Where one run keeps its log and its leases: nobody else's, and empty at the beginning. */
export interface Backend {
  /** Working directory of all processes of the run. */
  readonly dir: string;
  /** The sections `stream`, `lease` and `storage`. */
  readonly config: string;
  /** Names of topics and groups begin with it. */
  readonly prefix: string;
  /** The log, opened by the test to look into it. */
  openLog(): Promise<Log>;
  remove(): Promise<void>;
}

/** Gives each run a backend of its own. */
export interface BackendSource {
  readonly name: 'embedded' | 'kafka';
  open(): Promise<Backend>;
}

/** A directory for each run, shared by its processes. */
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

/** A broker and a Redis, with topics and keys of its own for each run. */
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

  /** The leases of a run, opened by the test to look at them. */
  openLeases({ prefix }: Backend): LeaseStore {
    return openRedisLeaseStore({ url: this.#redis.url, keyPrefix: prefix });
  }

  async stop(): Promise<void> {
    await Promise.all([this.#kafka.stop(), this.#redis.close()]);
  }
}
