import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net';

export class SilentLink {
  readonly #server: Server;
  readonly #open = new Set<Socket>();
  #silent = false;

  constructor(port: number) {
    this.#server = createServer((client) => {
      const upstream = connect(port, '127.0.0.1');
      this.#join(client, upstream);
      this.#join(upstream, client);
    });
  }

  async start(): Promise<this> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return this;
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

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

  #join(from: Socket, to: Socket): void {
    this.#open.add(from);
    from.setNoDelay();
    from.on('data', (bytes: Buffer) => to.write(bytes));
    from.on('error', () => to.destroy());
    from.on('close', () => {
      this.#open.delete(from);
      to.destroy();
    });
    if (this.#silent) from.pause();
  }
}
