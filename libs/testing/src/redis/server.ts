import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import { acquireBinary } from '../launch/binary.ts';
import { freePort } from '../launch/ports.ts';
import { launch, type LaunchOptions } from '../launch/process.ts';
import type { Requirement } from '../launch/requirement.ts';
import { tempDir } from '../launch/temp-dir.ts';
import { type RedisAddress, redisCommand } from './command.ts';

/** One Redis server (or Sentinel) of a test's own. */
export interface RedisServer {
  start(): Promise<void>;
  /** SIGTERM. */
  stop(): Promise<void>;
  /** SIGKILL. */
  kill(): Promise<void>;
  /** It keeps its connections and answers nothing. */
  pause(): Promise<void>;
  resume(): Promise<void>;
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
  readonly sentinel?: boolean;
  readonly runWith?: LaunchOptions['runWith'];
  /** The administrator's credentials or TLS settings, if the server needs any. */
  readonly admin?: Omit<RedisAddress, 'port'>;
}

const PROGRAM = { binary: 'redis-server', debianPackage: 'redis-server' };

/** A Redis server that a test may configure and kill. */
export const redisServer: Requirement = { name: 'redis', acquire: () => acquireBinary(PROGRAM) };

/** Starts a server on the loopback and waits until it answers. */
export async function startRedisServer(options: RedisServerOptions): Promise<RedisServer> {
  const port = options.port ?? (await freePort());
  const folder = tempDir(options.name);
  const { name, runWith, config = [], sentinel = false } = options;
  const lines = [`port ${port}`, 'bind 127.0.0.1', `dir ${folder.path}`, ...(sentinel ? [] : ['save ""']), ...config];
  const file = join(folder.path, sentinel ? 'sentinel.conf' : 'redis.conf');
  await writeFile(file, `${lines.join('\n')}\n`);
  const address = { port, ...options.admin };
  const server = await launch({
    name,
    runWith,
    command: await acquireBinary(PROGRAM),
    args: sentinel ? [file, '--sentinel'] : [file],
    ready: async () => (await redisCommand(address, 'PING')) === 'PONG',
  });
  return {
    port,
    address,
    dir: folder.path,
    start: action(() => server.start()),
    stop: action(() => server.stop()),
    kill: action(() => server.kill()),
    pause: action(() => server.pause()),
    resume: action(() => server.resume()),
    close: () => server.kill().then(() => folder.remove()),
  };
}

function action(act: () => unknown): () => Promise<void> {
  return async () => {
    await act();
  };
}
