import { type AddressInfo, connect, createServer, type Socket } from 'node:net';

/** An unreliable network in front of a loopback port. It can lose responses or stall completely. */
export class TcpProxy {
  /** The number of lost responses. */
  lost = 0;
  readonly #server = createServer();
  readonly #open = new Set<Socket>();
  #silent = false;

  /** Whenever `losesResponse` returns true, the connection is cut after the server has responded. */
  async start(port: number, losesResponse = (): boolean => false): Promise<this> {
    this.#server.on('connection', (client) => {
      const upstream = connect(port, '127.0.0.1');
      this.#relay(client, upstream, () => false);
      this.#relay(upstream, client, losesResponse);
    });
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return this;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
  }

  /** Acts like a network that drops packets. Connections stay open, but nothing passes until {@link heal}. */
  silence(): void {
    this.#silent = true;
    for (const socket of this.#open) socket.pause();
  }

  heal(): void {
    this.#silent = false;
    for (const socket of this.#open) socket.resume();
  }

  async stop(): Promise<void> {
    for (const socket of this.#open) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #relay(from: Socket, to: Socket, isLost: () => boolean): void {
    const cut = (): void => {
      this.#open.delete(from);
      from.destroy();
      to.destroy();
    };
    this.#open.add(from);
    from.setNoDelay().on('error', cut).on('close', cut);
    from.on('data', (bytes: Buffer) => {
      if (isLost()) {
        this.lost++;
        cut();
      } else to.write(bytes);
    });
    if (this.#silent) from.pause();
  }
}
