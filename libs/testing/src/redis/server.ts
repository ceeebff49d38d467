import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { StartedTestContainer } from 'testcontainers';

import { acquireBinary } from '../launch/binary.ts';
import { containerEngineAnswers } from '../launch/container-engine.ts';
import { freePort } from '../launch/ports.ts';
import { LaunchedProcess } from '../launch/process.ts';
import type { Requirement } from '../launch/requirement.ts';
import { type TempDir, tempDir } from '../launch/temp-dir.ts';
import { until } from '../until.ts';
import { type RedisAddress, redisCommand } from './command.ts';

/** Controls a server, whether it runs as a process or in a container. */
export interface RedisControl {
  start(): Promise<void>;
  /** SIGTERM. */
  stop(): Promise<void>;
  /** SIGKILL. */
  kill(): Promise<void>;
  /** It keeps its connections and answers nothing. */
  pause(): Promise<void>;
  resume(): Promise<void>;
}

/** One Redis server (or Sentinel) of a test's own. */
export interface RedisServer extends RedisControl {
  readonly port: number;
  /** For {@link redisCommand}, as an administrator. */
  readonly address: RedisAddress;
  readonly dir: string;
  /** Kills the server and removes its directory. Calling it twice is safe. */
  close(): Promise<void>;
}

export interface RedisServerOptions {
  readonly name: string;
  /** Default: a free one. */
  readonly port?: number;
  /** Lines of `redis.conf`, added to port, directory and no persistence. */
  readonly config?: readonly string[];
  /** Writes files into the server's directory, and returns more configuration lines. */
  readonly prepare?: (dir: string) => Promise<readonly string[]>;
  readonly sentinel?: boolean;
  /** The administrator's credentials or TLS settings, if the server needs any. */
  readonly admin?: Omit<RedisAddress, 'port'> | (() => Omit<RedisAddress, 'port'>);
}

const PROGRAM = { binary: 'redis-server', debianPackage: 'redis-server' };

/** A Redis server a test may configure and kill: in a container where an engine answers, else a local process. */
export const redisServer: Requirement = {
  name: 'redis',
  acquire: async () => {
    if (!(await containerEngineAnswers())) await acquireBinary(PROGRAM);
  },
};

/** Starts a server on the loopback and waits until it answers. */
export async function startRedisServer(options: RedisServerOptions): Promise<RedisServer> {
  const port = options.port ?? (await freePort());
  const folder = tempDir(options.name);
  const args = await configure(options, port, folder.path);
  const admin = typeof options.admin === 'function' ? options.admin() : options.admin;
  const control = (await containerEngineAnswers())
    ? createContainerControl(args, folder.path)
    : await createProcessControl(options.name, args);
  const server = assemble(control, { port, ...admin }, folder);
  await server.start();
  return server;
}

async function configure(options: RedisServerOptions, port: number, dir: string): Promise<readonly string[]> {
  const { config = [], sentinel = false } = options;
  const lines = [`port ${port}`, 'bind 127.0.0.1', `dir ${dir}`, ...(sentinel ? [] : ['save ""']), ...config];
  lines.push(...((await options.prepare?.(dir)) ?? []));
  const file = join(dir, sentinel ? 'sentinel.conf' : 'redis.conf');
  await writeFile(file, `${lines.join('\n')}\n`);
  return sentinel ? [file, '--sentinel'] : [file];
}

function assemble(control: RedisControl, address: RedisAddress, folder: TempDir): RedisServer {
  return {
    ...control,
    port: address.port,
    address,
    dir: folder.path,
    start: async () => {
      await control.start();
      const what = `Redis to answer on port ${address.port}`;
      await until(async () => (await redisCommand(address, 'PING')) === 'PONG', { what });
    },
    close: async () => {
      await control.kill();
      await folder.remove();
    },
  };
}

async function createProcessControl(name: string, args: readonly string[]): Promise<RedisControl> {
  const server = new LaunchedProcess({ name, command: await acquireBinary(PROGRAM), args });
  return {
    start: async () => {
      await server.start();
    },
    stop: async () => {
      await server.stop();
    },
    kill: async () => {
      await server.kill();
    },
    pause: () => {
      server.pause();
      return Promise.resolve();
    },
    resume: () => {
      server.resume();
      return Promise.resolve();
    },
  };
}

const IMAGE = 'redis:7.2-alpine';

/**
 * Runs a server in a container on the host's network, with its directory mounted at the same path. The configuration
 * of a local process then works unchanged, even for clusters and Sentinels, which announce their addresses.
 */
function createContainerControl(args: readonly string[], dir: string): RedisControl {
  let running: StartedTestContainer | undefined;
  const end = async (timeoutMs: number) => {
    const container = running;
    running = undefined;
    await container?.stop({ timeout: timeoutMs });
  };
  return {
    start: async () => {
      const { GenericContainer, Wait } = await import('testcontainers');
      running = await new GenericContainer(IMAGE)
        .withNetworkMode('host')
        .withBindMounts([{ source: dir, target: dir, mode: 'rw' }])
        .withUser(`${process.getuid?.() ?? 0}:${process.getgid?.() ?? 0}`)
        .withEntrypoint(['redis-server'])
        .withCommand([...args])
        .withWaitStrategy(Wait.forLogMessage(/Ready to accept connections|monitor master/))
        .start();
    },
    stop: () => end(10_000),
    kill: () => end(0),
    pause: () => withEngine(running, (container) => container.pause()),
    resume: () => withEngine(running, (container) => container.unpause()),
  };
}

interface Pausable {
  pause(): Promise<unknown>;
  unpause(): Promise<unknown>;
}

async function withEngine(running: StartedTestContainer | undefined, act: (container: Pausable) => Promise<unknown>) {
  if (running === undefined) return;
  const { getContainerRuntimeClient } = await import('testcontainers');
  const client = await getContainerRuntimeClient();
  await act(client.container.getById(running.getId()));
}
