import {
  createServer as createPlainServer,
  type IncomingMessage,
  type Server,
  type ServerOptions as NodeOptions,
  type ServerResponse,
} from 'node:http';
import { createServer as createTlsServer, type Server as TlsServer } from 'node:https';
import { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { TLSSocket } from 'node:tls';

import { formatAddress } from '../config/address.ts';
import { formatDuration } from '../config/duration.ts';
import { formatSize } from '../config/size.ts';
import { describeError } from '../errors/describe-error.ts';
import { TandemError } from '../errors/tandem-error.ts';
import type { Logger } from '../telemetry/logger.ts';
import { type ClientError, failedHandshake, wrongSchemeOf } from './client-errors.ts';
import type { ListenAddress, ServerOptions } from './options.ts';
import type { ServerTls } from './security.ts';

interface ListenerEvents {
  readonly onRequest: (incoming: IncomingMessage, outgoing: ServerResponse, expectsContinue: boolean) => void;
  /** Called when a client sends something other than a valid request. */
  readonly onClientError: (error: ClientError) => void;
  /** Called when a connection is dropped at the connection limit. */
  readonly onDrop: (limit: number) => void;
}

/** A listening socket and its connections. */
export class Listener {
  readonly #server: Server | TlsServer;
  /** The latest response on each open connection, or `undefined` until its first request. */
  readonly #open = new Map<Duplex, ServerResponse | undefined>();
  readonly #onClientError: (error: ClientError) => void;
  readonly #handshakes: Handshakes | undefined;
  readonly #address: ListenAddress;
  readonly #limits: Limits;

  constructor(address: ListenAddress, options: ServerOptions, events: ListenerEvents) {
    this.#address = address;
    this.#limits = limitsOf(options);
    this.#server = createListener(options, events);
    this.#onClientError = events.onClientError;
    // With TLS, requests arrive on the encrypted socket, which exists only after the handshake.
    this.#server.on('setSecureContext' in this.#server ? 'secureConnection' : 'connection', (socket: Duplex) => {
      this.#open.set(socket, undefined);
      socket.once('close', () => this.#open.delete(socket));
    });
    this.#server.on('clientError', (error: NodeJS.ErrnoException, socket: Duplex) =>
      this.#answerClientError(error, socket),
    );
    this.#handshakes = 'setSecureContext' in this.#server ? new Handshakes(this.#server) : undefined;
    const serve = (expectsContinue: boolean) => (incoming: IncomingMessage, outgoing: ServerResponse) => {
      this.#open.set(incoming.socket, outgoing);
      events.onRequest(incoming, outgoing, expectsContinue);
    };
    this.#server.on('request', serve(false)).on('checkContinue', serve(true));
    this.#server.on('drop', () => events.onDrop(this.#server.maxConnections));
  }

  get connections(): number {
    return this.#open.size;
  }

  /** Starts listening and returns the bound address. @throws {TandemError} if the address cannot be bound */
  start(): Promise<ListenAddress> {
    return listen(this.#server, this.#address);
  }

  /** Stops accepting connections, and resolves once the last one has closed. */
  async close(): Promise<void> {
    if (!this.#server.listening) return;
    const closed = new Promise<void>((resolve) => void this.#server.close(() => resolve()));
    this.#closeUnused();
    this.#handshakes?.closeAll();
    await closed;
  }

  closeIdle(): void {
    this.#server.closeIdleConnections();
  }

  /** Closes connections with a partly received request. It was not acknowledged, so the sender will retry it. */
  closeIncomplete(): void {
    this.#closeUnused();
    for (const [socket, outgoing] of this.#open) if (outgoing?.req.complete === false) socket.destroy();
  }

  closeAll(): void {
    this.#server.closeAllConnections();
  }

  /** Closes connections that are waiting for headers. Node considers them busy until the headers time out. */
  #closeUnused(): void {
    for (const [socket, outgoing] of this.#open) {
      if (outgoing === undefined || outgoing.writableFinished) socket.destroy();
    }
  }

  #answerClientError(error: NodeJS.ErrnoException, socket: Duplex): void {
    // Node also passes on failed handshakes, which have been reported and cannot be answered.
    if (error.code === 'ECONNRESET' || !socket.writable || !this.#open.has(socket)) {
      socket.destroy();
      return;
    }
    const { status, reason, limit } = refusalOf(error, this.#limits);
    const remoteAddress = socket instanceof Socket ? socket.remoteAddress : undefined;
    this.#onClientError({ reason: wrongSchemeOf(error) ?? reason, remoteAddress, cause: limit });
    // A response that has started cannot be replaced.
    const current = this.#open.get(socket);
    const responseStarted = current?.headersSent === true && !current.writableFinished;
    if (responseStarted) socket.destroy();
    else hangUp(socket, responseText(status, limit === undefined ? '' : `${limit}\n`));
  }
}

/** Tracks connections that are still in the TLS handshake, because Node does not close those on shutdown. */
class Handshakes {
  readonly #pending = new Map<string, Socket>();

  constructor(server: TlsServer) {
    server.on('connection', (socket: Socket) => {
      const name = socketKey(socket);
      this.#pending.set(name, socket);
      socket.once('close', () => this.#pending.delete(name));
    });
    server.on('secureConnection', (socket: TLSSocket) => this.#pending.delete(socketKey(socket)));
  }

  closeAll(): void {
    for (const socket of this.#pending.values()) socket.destroy();
  }
}

function socketKey({ remoteAddress, remotePort }: Socket): string {
  return `${remoteAddress ?? ''} ${remotePort ?? ''}`;
}

function createListener(options: ServerOptions, events: ListenerEvents): Server | TlsServer {
  const nodeOptions = limitsOf(options);
  const tls = options.security?.tls;
  const server = tls === undefined ? createPlainServer(nodeOptions) : createSecure(tls, nodeOptions, options, events);
  server.timeout = options.socketTimeoutMs ?? 120_000;
  server.maxConnections = options.maxConnections ?? 10_000;
  return server;
}

type Limits = NodeOptions & Readonly<Record<'maxHeaderSize' | 'headersTimeout' | 'requestTimeout', number>>;

/** Returns the limits that Node enforces itself. */
function limitsOf(options: ServerOptions): Limits {
  return {
    maxHeaderSize: options.maxHeaderBytes ?? 1024 * 1024,
    headersTimeout: options.headersTimeoutMs ?? 10_000,
    requestTimeout: options.requestTimeoutMs ?? 30_000,
    // This exceeds the idle timeout of common clients and load balancers.
    keepAliveTimeout: 330_000,
    // Node checks the timeouts every 30 s by default, which would triple the headers timeout.
    connectionsCheckingInterval: Math.min(2000, options.headersTimeoutMs ?? 2000, options.requestTimeoutMs ?? 2000),
    noDelay: true,
  };
}

/** Reloads changed certificates before the next handshake. If they are unreadable, the old ones stay active. */
function createSecure(
  tls: ServerTls,
  nodeOptions: NodeOptions,
  options: ServerOptions,
  events: ListenerEvents,
): TlsServer {
  const server = createTlsServer({
    ...nodeOptions,
    ...tls.context(),
    requestCert: tls.requestsClientCert,
    // The `secureConnection` listener below decides which client certificates to accept.
    rejectUnauthorized: false,
    handshakeTimeout: options.headersTimeoutMs ?? 10_000,
  });
  let version = tls.version();
  // This must run before Node's own listener starts the handshake.
  server.prependListener('connection', () => {
    const currentVersion = tls.version();
    if (currentVersion === version) return;
    version = currentVersion;
    reloadCertificates(server, tls, options.logger);
  });
  server.prependListener('secureConnection', (socket) => {
    const refusal = tls.refusal(socket);
    if (refusal === undefined) return;
    events.onClientError({ reason: 'certificate', remoteAddress: socket.remoteAddress, cause: refusal });
    socket.destroy();
  });
  server.prependListener('tlsClientError', (error, socket) => {
    events.onClientError(failedHandshake(error, clientAddressOf(socket)));
  });
  return server;
}

/**
 * Node may report a failed handshake only when the socket is closed and has lost its address. The connection beneath
 * it remembers that, because `Handshakes` has asked for it. Node has no public name for that connection.
 */
function clientAddressOf(socket: TLSSocket): string | undefined {
  const beneath: unknown = Reflect.get(socket, '_parent');
  return socket.remoteAddress ?? (beneath instanceof Socket ? beneath.remoteAddress : undefined);
}

function reloadCertificates(server: TlsServer, tls: ServerTls, logger: Logger): void {
  try {
    server.setSecureContext(tls.context());
  } catch (error) {
    logger.error({ error: describeError(error) }, 'cannot load the new certificates, keeping the previous ones');
  }
}

/** The length of the accept queue. The operating system may cap it. */
const BACKLOG = 1024;

/** Starts listening and returns the bound address. @throws {TandemError} if the address cannot be bound */
function listen(server: Server | TlsServer, { host, port }: ListenAddress): Promise<ListenAddress> {
  return new Promise((resolve, reject) => {
    const onError = (error: NodeJS.ErrnoException): void => {
      const code = error.code === 'EADDRINUSE' ? 'TANDEM_SERVER_ADDRESS_IN_USE' : 'TANDEM_SERVER_ADDRESS';
      const message = `cannot listen on "${formatAddress({ host, port })}"`;
      reject(new TandemError(code, message, { cause: error, context: { host, port } }));
    };
    server.once('error', onError);
    server.listen({ port, backlog: BACKLOG, ...(host === '' ? {} : { host }) }, () => {
      server.off('error', onError);
      const bound = server.address();
      resolve(typeof bound === 'object' && bound !== null ? { host: bound.address, port: bound.port } : { host, port });
    });
  });
}

interface ClientRefusal {
  readonly status: string;
  readonly reason: string;
  /** The limit that the client has exceeded, as a sentence. */
  readonly limit?: string;
}

function refusalOf({ code }: NodeJS.ErrnoException, limits: Limits): ClientRefusal {
  if (code === 'HPE_HEADER_OVERFLOW') {
    const limit = `the address and the headers of a request may have ${formatSize(limits.maxHeaderSize)} together`;
    return { status: '431 Request Header Fields Too Large', reason: 'headers-too-large', limit };
  }
  if (code === 'ERR_HTTP_REQUEST_TIMEOUT') {
    const forHeaders = formatDuration(limits.headersTimeout);
    const limit = `a request must arrive within ${formatDuration(limits.requestTimeout)}, and its headers within ${forHeaders}`;
    return { status: '408 Request Timeout', reason: 'timeout', limit };
  }
  return { status: '400 Bad Request', reason: 'malformed' };
}

function responseText(status: string, body: string): string {
  const headers = ['connection: close', 'content-type: text/plain', `content-length: ${Buffer.byteLength(body)}`];
  return [`HTTP/1.1 ${status}`, ...headers, '', body].join('\r\n');
}

/** The time a client gets to read the response. Closing sooner could reset the connection and lose the response. */
const LINGER_MS = 1000;

/** Destroys the socket after a grace period, because a client that keeps sending would otherwise hold on to it. */
function hangUp(socket: Duplex, response: string): void {
  socket.end(response);
  const timer = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once('close', () => clearTimeout(timer));
}
