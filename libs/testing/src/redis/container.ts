import type { RedisAddress } from './command.ts';

export interface RedisContainer {
  /** The host is the one that testcontainers reports, which need not be the loopback. */
  readonly url: string;
  readonly address: RedisAddress;
  /** It keeps its connections and answers nothing. */
  pause(): Promise<void>;
  resume(): Promise<void>;
  /** Removes the container. Calling it twice is safe. */
  close(): Promise<void>;
}

const IMAGE = 'redis:8.12-alpine';
const PORT = 6379;

/** Starts a server through testcontainers. */
export async function startRedisContainer(): Promise<RedisContainer> {
  const { GenericContainer, getContainerRuntimeClient, Wait } = await import('testcontainers');
  const container = await new GenericContainer(IMAGE)
    .withExposedPorts(PORT)
    .withWaitStrategy(Wait.forLogMessage('Ready to accept connections'))
    .start();
  const inEngine = (await getContainerRuntimeClient()).container.getById(container.getId());
  const address = { host: container.getHost(), port: container.getMappedPort(PORT) };
  return {
    url: `redis://${address.host}:${address.port}`,
    address,
    pause: async () => {
      await inEngine.pause();
    },
    resume: async () => {
      await inEngine.unpause();
    },
    close: async () => {
      await container.stop({ timeout: 0 });
    },
  };
}
