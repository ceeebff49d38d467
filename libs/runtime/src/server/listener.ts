import {
  createServer as createPlainServer,
  type IncomingMessage,
  type Server,
  type ServerOptions as NodeOptions,
  type ServerResponse,
} from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import { type Socket } from 'node:net';
import { type TLSSocket } from 'node:tls';

import { describeError } from '../errors/describe-error.ts';
import { type Logger } from '../telemetry/logger.ts';

import { Connections } from './connections.ts';
import { listen } from './listen.ts';
import { type ListenAddress, type ServerOptions } from './options.ts';
import { type ServerTls } from './security/server-security.ts';

export interface ListenerEvents {
  readonly onRequest: (incoming: IncomingMessage, outgoing: ServerResponse, expectsContinue: boolean) => void;
  /** Called when a client sends something other than a valid request. */
  readonly onClientError: (reason: string) => void;
  /** Called when a connection is dropped at the connection limit. */
  readonly onDrop: () => void;
}

/** A listening socket and its connections. */
export class Listener {
  readonly #server: Server | TlsServer;
  readonly #connections: Connections;
  readonly #handshakes: Handshakes | undefined;
  readonly #asked: ListenAddress;

  constructor(asked: ListenAddress, options: ServerOptions, events: ListenerEvents) {
    this.#asked = asked;
    this.#server = createListener(options, events);
    this.#connections = new Connections(this.#server, events.onClientError);
    this.#handshakes = 'setSecureContext' in this.#server ? new Handshakes(this.#server) : undefined;
    const serve = (expectsContinue: boolean) => (incoming: IncomingMessage, outgoing: ServerResponse) => {
      this.#connections.begin(incoming.socket, outgoing);
      events.onRequest(incoming, outgoing, expectsContinue);
    };
    this.#server.on('request', serve(false)).on('checkContinue', serve(true));
    this.#server.on('drop', events.onDrop);
  }

  get connections(): number {
    return this.#connections.count;
  }

  /** Starts listening and returns the bound address. @throws {TandemError} if the address cannot be bound */
  start(): Promise<ListenAddress> {
    return listen(this.#server, this.#asked);
  }

  /** Stops accepting connections, and resolves once the last one has closed. */
  async close(): Promise<void> {
    if (!this.#server.listening) return;
    const closed = new Promise<void>((resolve) => void this.#server.close(() => resolve()));
    this.#connections.closeUnused();
    this.#handshakes?.cut();
    await closed;
  }

  closeIdle(): void {
    this.#server.closeIdleConnections();
  }

  /** Closes connections with a partly received request. It was not acknowledged, so the sender will retry it. */
  cutIncomplete(): void {
    this.#connections.cutIncomplete();
  }

  cut(): void {
    this.#server.closeAllConnections();
  }
}

/** Tracks connections that are still in the TLS handshake, because Node does not close those on shutdown. */
class Handshakes {
  readonly #pending = new Map<string, Socket>();

  constructor(server: TlsServer) {
    server.on('connection', (socket: Socket) => {
      const name = nameOf(socket);
      this.#pending.set(name, socket);
      socket.once('close', () => this.#pending.delete(name));
    });
    server.on('secureConnection', (socket: TLSSocket) => this.#pending.delete(nameOf(socket)));
  }

  cut(): void {
    for (const socket of this.#pending.values()) socket.destroy();
  }
}

function nameOf({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress ?? ''} ${remotePort ?? ''}`;
}

function createListener(options: ServerOptions, events: ListenerEvents): Server | TlsServer {
  const nodeOptions = limitsOf(options);
  const tls = options.security?.tls;
  const server =
    tls === undefined ? createPlainServer(nodeOptions) : createSecure(tls, { nodeOptions, options, events });
  server.timeout = options.socketTimeoutMs ?? 120_000;
  server.maxConnections = options.maxConnections ?? 10_000;
  return server;
}

/** Returns the limits that Node enforces itself. */
function limitsOf(options: ServerOptions): NodeOptions {
  return {
    maxHeaderSize: options.maxHeaderBytes ?? 16 * 1024,
    headersTimeout: options.headersTimeoutMs ?? 10_000,
    requestTimeout: options.requestTimeoutMs ?? 30_000,
    keepAliveTimeout: options.keepAliveTimeoutMs ?? 330_000,
    // Node checks the timeouts every 30 s by default, which would triple the headers timeout.
    connectionsCheckingInterval: Math.min(2000, options.headersTimeoutMs ?? 2000, options.requestTimeoutMs ?? 2000),
    noDelay: true,
  };
}

interface SecureParts {
  readonly nodeOptions: NodeOptions;
  readonly options: ServerOptions;
  readonly events: ListenerEvents;
}

/** Reloads changed certificates before the next handshake. If they are unreadable, the old ones stay active. */
function createSecure(tls: ServerTls, { nodeOptions, options, events }: SecureParts): TlsServer {
  const server = createTlsServer({
    ...nodeOptions,
    ...tls.context(),
    requestCert: tls.asksClients,
    // The `secureConnection` listener below decides which client certificates to accept.
    rejectUnauthorized: false,
    handshakeTimeout: options.headersTimeoutMs ?? 10_000,
  });
  let version = tls.version();
  // This must run before Node's own listener starts the handshake.
  server.prependListener('connection', () => {
    const now = tls.version();
    if (now === version) return;
    version = now;
    renew(server, tls, options.logger);
  });
  server.prependListener('secureConnection', (socket) => {
    const refusal = tls.refusal(socket);
    if (refusal === undefined) return;
    events.onClientError('certificate');
    socket.destroy();
  });
  server.on('tlsClientError', () => events.onClientError('handshake'));
  return server;
}

function renew(server: TlsServer, tls: ServerTls, logger: Logger): void {
  try {
    server.setSecureContext(tls.context());
  } catch (error) {
    logger.error({ error: describeError(error) }, 'certificates cannot be used, those before stay');
  }
}
