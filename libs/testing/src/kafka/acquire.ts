import { randomBytes } from 'node:crypto';

import { processOrContainer } from '../launch/container-engine.ts';
import type { Requirement } from '../launch/requirement.ts';
import { KAFKA_VERSIONS, kafkaArtifacts } from './artifacts.ts';
import { startKafkaContainer } from './container.ts';
import { startKafka } from './process.ts';

export interface Kafka {
  readonly brokers: readonly string[];
  /** Stops the broker only if this call started it. Calling it twice is safe. */
  stop(): Promise<void>;
}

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
 * Returns the Kafka in `KAFKA_BROKERS` (comma-separated), or starts one: as a process if possible, else in a
 * container. `npm test` shares one broker among all files, so name topics and groups with {@link uniquePrefix}.
 *
 * @throws {Error} if no broker can be started
 */
export async function acquireKafka(): Promise<Kafka> {
  const given = givenBrokers();
  if (given.length > 0) return { brokers: given, stop: () => Promise.resolve() };
  return (await place()) === 'process' ? startKafka({ properties: STEADY }) : startKafkaContainer(STEADY);
}

/** A prefix for the topics, groups and Redis keys of one test: all tests of a run share one broker and one Redis. */
export function uniquePrefix(name: string): string {
  return `${name}-${randomBytes(4).toString('hex')}.`;
}

/** Tests that call {@link acquireKafka} require this. */
export const kafka: Requirement = {
  name: 'kafka',
  acquire: async () => {
    if (givenBrokers().length === 0) await place();
  },
};

/** Tests that kill or configure a broker from {@link startKafka} require this. */
export const kafkaProcess: Requirement = {
  name: 'kafka-process',
  acquire: async () => {
    for (const version of KAFKA_VERSIONS) await kafkaArtifacts(version);
  },
};

function place(): Promise<'process' | 'container'> {
  return processOrContainer(() => kafkaArtifacts('4.1.0'));
}

function givenBrokers(): string[] {
  return (process.env['KAFKA_BROKERS'] ?? '').split(',').filter((address) => address.trim() !== '');
}
