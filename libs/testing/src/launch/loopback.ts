import { once } from 'node:events';
import type { AddressInfo, Server, Socket } from 'node:net';

/** A server of the test's own process, on a free port of the loopback. */
export class Loopback {
  protected readonly server: Server;
  readonly #sockets = new Set<Socket>();

  constructor(server: Server) {
    this.server = server.on('connection', (socket) => this.track(socket));
  }

  async start(): Promise<this> {
    await once(this.server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  get port(): number {
    return (this.server.address() as AddressInfo).port;
  }

  /** Closes all open connections. New ones work. */
  disconnect(): void {
    for (const socket of this.#sockets) socket.destroy();
  }

  /** Stops listening and closes all connections. */
  async stop(): Promise<void> {
    this.disconnect();
    await new Promise((resolve) => this.server.close(resolve));
  }

  /** Has {@link disconnect} close this connection too. */
  protected track(socket: Socket): void {
    this.#sockets.add(socket);
    socket.once('close', () => this.#sockets.delete(socket));
  }
}
