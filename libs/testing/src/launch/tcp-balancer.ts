import { connect, createServer, type Socket } from 'node:net';

import { Loopback } from './loopback.ts';

export interface TcpBalancerOptions {
  /** The loopback ports of the backends. */
  readonly ports: readonly number[];
  /** Idle connections are closed after this time. By default they stay open. */
  readonly idleTimeoutMs?: number;
}

/** A round-robin TCP balancer that skips backends which refuse the connection. */
export class TcpBalancer extends Loopback {
  readonly #options: TcpBalancerOptions;
  readonly #taken = new Map<number, number>();
  #turn = 0;

  private constructor(options: TcpBalancerOptions) {
    super(createServer());
    this.#options = options;
    this.server.on('connection', (client) => void this.#join(client));
  }

  /** Listens on a free port of the loopback. */
  static start(options: TcpBalancerOptions): Promise<TcpBalancer> {
    return new TcpBalancer(options).start();
  }

  taken(port: number): number {
    return this.#taken.get(port) ?? 0;
  }

  async #join(client: Socket): Promise<void> {
    this.#keep(client);
    const backend = await this.#next();
    if (backend === undefined || client.destroyed) {
      client.destroy();
      backend?.destroy();
      return;
    }
    this.track(backend);
    this.#keep(backend);
    client.once('close', () => backend.destroy());
    backend.once('close', () => client.destroy());
    client.pipe(backend).pipe(client);
  }

  /** Connects to the next backend that accepts. */
  async #next(): Promise<Socket | undefined> {
    const { ports } = this.#options;
    for (const port of [...ports.slice(this.#turn), ...ports.slice(0, this.#turn)]) {
      this.#turn = (this.#turn + 1) % ports.length;
      const backend = await connected(port);
      if (backend === undefined) continue;
      this.#taken.set(port, this.taken(port) + 1);
      return backend;
    }
    return undefined;
  }

  #keep(socket: Socket): void {
    socket.setNoDelay();
    socket.on('error', () => socket.destroy());
    const { idleTimeoutMs } = this.#options;
    if (idleTimeoutMs !== undefined) socket.setTimeout(idleTimeoutMs, () => socket.destroy());
  }
}

/** Resolves to `undefined` if the connection fails. */
function connected(port: number): Promise<Socket | undefined> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('connect', () => resolve(socket));
    socket.once('error', () => resolve(undefined));
  });
}
