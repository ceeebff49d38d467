import { metric } from '@tandem/system-tests/harness/stage/tandem-api';
import { findBinary, freePort, httpOk, launch, launchTandem, uniquePrefix, withKafkaAdmin } from '@tandem/testing';

export const FORMATS = ['json', 'avro', 'remote_write'] as const;
export const ADAPTER = 'prometheus-kafka-adapter';

const PARTITIONS = 8;

/** A program that writes what the pairs send to a topic of its own. */
export interface Writer {
  readonly name: string;
  readonly pid: number;
  readonly writeUrl: string;
  /** The number of samples in the topic. */
  written(): Promise<number>;
  stop(): Promise<unknown>;
}

async function createTopic(brokers: readonly string[]): Promise<string> {
  const topic = `${uniquePrefix('bench')}metrics`;
  const topics = [{ topic, numPartitions: PARTITIONS }];
  await withKafkaAdmin(brokers, (admin) => admin.createTopics({ topics, waitForLeaders: false }));
  return topic;
}

export async function launchTandemWriter(
  brokers: readonly string[],
  format: (typeof FORMATS)[number],
  registryUrl: string,
): Promise<Writer> {
  const registry = format === 'avro' ? { schema_registry: { url: registryUrl } } : {};
  const kafka = { brokers, topic: await createTopic(brokers), format, ...registry };
  const peer = await launchTandem({ command: 'up', config: JSON.stringify({ forward: { targets: [{ kafka }] } }) });
  return {
    name: `Tandem, ${format}`,
    pid: peer.process.pid,
    writeUrl: `${peer.url}/api/v1/write`,
    written: () => metric(peer.url, 'tandem_forward_samples_total'),
    stop: () => peer.stop(),
  };
}

/** It writes JSON with Tandem's codec. Returns `undefined` if the program is neither in `TANDEM_PEERS` nor in `PATH`. */
export async function launchAdapter(brokers: readonly string[]): Promise<Writer | undefined> {
  const command = await findBinary(ADAPTER);
  if (command === undefined) return undefined;
  const topic = await createTopic(brokers);
  const port = await freePort();
  const url = `http://127.0.0.1:${port}`;
  const kafka = { KAFKA_BROKER_LIST: brokers.join(), KAFKA_TOPIC: topic, KAFKA_COMPRESSION: 'snappy' };
  const env = { ...kafka, PORT: String(port), LOG_LEVEL: 'warn', GIN_MODE: 'release' };
  const process = await launch({ name: ADAPTER, command, env, ready: () => httpOk(`${url}/healthz`) });
  const written = async (): Promise<number> => {
    const offsets = await withKafkaAdmin(brokers, (admin) => admin.fetchTopicOffsets(topic));
    return offsets.reduce((sum, { high }) => sum + Number(high), 0);
  };
  return { name: ADAPTER, pid: process.pid, writeUrl: `${url}/receive`, written, stop: () => process.stop() };
}
