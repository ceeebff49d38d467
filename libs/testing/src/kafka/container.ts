import { freePort } from '../launch/ports.ts';
import { QUICK_PROPERTIES } from './process.ts';

export interface KafkaContainer {
  /** The host is the one that testcontainers reports, which need not be the loopback. */
  readonly brokers: readonly string[];
  /** Removes the container. Calling it twice is safe. */
  stop(): Promise<void>;
}

const IMAGE = 'apache/kafka:4.4.0';
const CLIENT_PORT = 9092;
const START_TIMEOUT_MS = 240_000;

/** Starts a broker through testcontainers. The properties replace the launcher's. */
export async function startKafkaContainer(properties: Readonly<Record<string, string>> = {}): Promise<KafkaContainer> {
  const { GenericContainer, getContainerRuntimeClient, Wait } = await import('testcontainers');
  const engine = await getContainerRuntimeClient();
  // The broker tells clients its address, so that is settled before it starts.
  const port = await freePort();
  const address = `${engine.info.containerRuntime.host}:${port}`;
  const all = {
    'node.id': '1',
    'process.roles': 'broker,controller',
    'controller.quorum.voters': '1@localhost:9093',
    'controller.listener.names': 'CONTROLLER',
    'inter.broker.listener.name': 'INTERNAL',
    listeners: `CLIENTS://:${CLIENT_PORT},INTERNAL://localhost:9094,CONTROLLER://localhost:9093`,
    'advertised.listeners': `CLIENTS://${address},INTERNAL://localhost:9094`,
    'listener.security.protocol.map': 'CLIENTS:PLAINTEXT,INTERNAL:PLAINTEXT,CONTROLLER:PLAINTEXT',
    'log.dirs': '/var/lib/kafka/data',
    ...QUICK_PROPERTIES,
    ...properties,
  };
  const variables = Object.entries(all).map(
    ([name, value]) => [`KAFKA_${name.replaceAll('.', '_').toUpperCase()}`, value] as const,
  );
  const container = await new GenericContainer(IMAGE)
    .withExposedPorts({ container: CLIENT_PORT, host: port })
    .withEnvironment(Object.fromEntries(variables))
    .withWaitStrategy(Wait.forLogMessage('Kafka Server started'))
    .withStartupTimeout(START_TIMEOUT_MS)
    .start();
  return {
    brokers: [address],
    stop: async () => {
      await container.stop({ timeout: 0 });
    },
  };
}
