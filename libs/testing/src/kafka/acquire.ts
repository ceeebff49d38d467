import { randomBytes } from 'node:crypto';

import { containerEngineAnswers } from '../launch/container-engine.ts';
import { freePort } from '../launch/ports.ts';
import type { Requirement } from '../launch/requirement.ts';
import { KAFKA_VERSIONS, kafkaArtifacts, type KafkaVersion } from './artifacts.ts';
import { startKafka } from './process.ts';

export interface Kafka {
  readonly brokers: readonly string[];
  /** Stops the broker only if this call started it. Calling it twice is safe. */
  stop(): Promise<void>;
}

const CONTAINER_PORT = 9092;

/**
 * Nobody kills this broker, and it collects many topics: a late heartbeat must not fence it, and it tidies up rarely.
 */
const STEADY = {
  'broker.session.timeout.ms': '60000',
  'log.retention.check.interval.ms': '60000',
  'replica.high.watermark.checkpoint.interval.ms': '600000',
  'log.flush.offset.checkpoint.interval.ms': '600000',
  'log.flush.start.offset.checkpoint.interval.ms': '600000',
};

/**
 * Returns the Kafka in `KAFKA_BROKERS` (comma-separated), or starts one: in a container if possible, else as a
 * process. `npm test` shares one broker among all files, so name topics and groups with {@link uniquePrefix}.
 *
 * @throws {Error} if no broker can be started
 */
export async function acquireKafka(version: KafkaVersion = '4.1.0'): Promise<Kafka> {
  const given = givenBrokers();
  if (given.length > 0) return { brokers: given, stop: () => Promise.resolve() };
  return (await containerEngineAnswers()) ? startContainer(version) : startKafka({ version, properties: STEADY });
}

/** A prefix for the topics, groups and Redis keys of one test: all tests of a run share one broker and one Redis. */
export function uniquePrefix(name: string): string {
  return `${name}-${randomBytes(4).toString('hex')}.`;
}

/** Tests that call {@link acquireKafka} require this. */
export const kafka: Requirement = {
  name: 'kafka',
  acquire: async () => {
    if (givenBrokers().length === 0 && !(await containerEngineAnswers())) await kafkaArtifacts('4.1.0');
  },
};

/** Tests that kill or configure a broker from {@link startKafka} require this. */
export const kafkaProcess: Requirement = {
  name: 'kafka-process',
  acquire: async () => {
    for (const version of KAFKA_VERSIONS) await kafkaArtifacts(version);
  },
};

function givenBrokers(): string[] {
  return (process.env['KAFKA_BROKERS'] ?? '').split(',').filter((address) => address.trim() !== '');
}

async function startContainer(version: KafkaVersion): Promise<Kafka> {
  const { GenericContainer, Wait } = await import('testcontainers');
  // The broker tells clients its address, so the port outside is chosen before it starts.
  const port = await freePort();
  const container = await new GenericContainer(`apache/kafka:${version}`)
    .withExposedPorts({ container: CONTAINER_PORT, host: port })
    .withEnvironment({
      KAFKA_NODE_ID: '1',
      KAFKA_PROCESS_ROLES: 'broker,controller',
      KAFKA_CONTROLLER_QUORUM_VOTERS: '1@localhost:9093',
      KAFKA_LISTENERS: `PLAINTEXT://:${CONTAINER_PORT},INTERNAL://:9094,CONTROLLER://:9093`,
      KAFKA_ADVERTISED_LISTENERS: `PLAINTEXT://127.0.0.1:${port},INTERNAL://localhost:9094`,
      KAFKA_LISTENER_SECURITY_PROTOCOL_MAP: 'PLAINTEXT:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT',
      KAFKA_INTER_BROKER_LISTENER_NAME: 'INTERNAL',
      KAFKA_CONTROLLER_LISTENER_NAMES: 'CONTROLLER',
      KAFKA_AUTO_CREATE_TOPICS_ENABLE: 'false',
      KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR: '1',
      KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR: '1',
      KAFKA_TRANSACTION_STATE_LOG_MIN_ISR: '1',
      KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS: '0',
    })
    .withWaitStrategy(Wait.forLogMessage(/Kafka Server started/))
    .start();
  return {
    brokers: [`127.0.0.1:${port}`],
    stop: async () => {
      await container.stop();
    },
  };
}
