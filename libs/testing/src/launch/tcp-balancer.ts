import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

export interface TcpBalancerOptions {
  /** The loopback ports of the backends. */
  readonly ports: readonly number[];
  /** Idle connections are closed after this time. By default they stay open. */
  readonly idleTimeoutMs?: number;
}

/** A round-robin TCP balancer that skips backends which refuse the connection. */
export class TcpBalancer {
  readonly #options: TcpBalancerOptions;
  readonly #server: Server;
  readonly #open = new Set<Socket>();
  readonly #taken = new Map<number, number>();
  #turn = 0;

  private constructor(options: TcpBalancerOptions) {
    this.#options = options;
    this.#server = createServer((client) => void this.#join(client));
  }

  /** Listens on a free port of the loopback. */
  static async start(options: TcpBalancerOptions): Promise<TcpBalancer> {
    const balancer = new TcpBalancer(options);
    await new Promise<void>((resolve) => balancer.#server.listen(0, '127.0.0.1', resolve));
    return balancer;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  taken(port: number): number {
    return this.#taken.get(port) ?? 0;
  }

  /** Stops listening and closes all connections. */
  async stop(): Promise<void> {
    for (const socket of this.#open) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #join(client: Socket): Promise<void> {
    this.#keep(client);
    const backend = await this.#next();
    if (backend === undefined || client.destroyed) {
      client.destroy();
      backend?.destroy();
      return;
    }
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
    this.#open.add(socket);
    socket.setNoDelay();
    socket.on('error', () => socket.destroy());
    socket.once('close', () => this.#open.delete(socket));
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
