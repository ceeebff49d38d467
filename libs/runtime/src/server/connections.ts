import { type Server, type ServerResponse } from 'node:http';
import { type Server as TlsServer } from 'node:https';
import { type Duplex } from 'node:stream';

/** Maps Node's client error codes to responses. All other codes get a 400. */
const STATUS: ReadonlyMap<string, readonly [status: string, reason: string]> = new Map([
  ['HPE_HEADER_OVERFLOW', ['431 Request Header Fields Too Large', 'headers-too-large']],
  ['ERR_HTTP_REQUEST_TIMEOUT', ['408 Request Timeout', 'timeout']],
]);
/** The time a client gets to read the response. Closing sooner could reset the connection and lose the response. */
const LINGER_MS = 1000;
const BAD_REQUEST = ['400 Bad Request', 'malformed'] as const;

/** Tracks a server's open connections and the latest response on each. */
export class Connections {
  /** The value is `undefined` until the connection's first request. */
  readonly #open = new Map<Duplex, ServerResponse | undefined>();
  readonly #onClientError: (reason: string) => void;

  constructor(server: Server | TlsServer, onClientError: (reason: string) => void) {
    this.#onClientError = onClientError;
    // With TLS, requests arrive on the encrypted socket, which exists only after the handshake.
    server.on('setSecureContext' in server ? 'secureConnection' : 'connection', (socket: Duplex) => {
      this.#open.set(socket, undefined);
      socket.once('close', () => this.#open.delete(socket));
    });
    server.on('clientError', (error: NodeJS.ErrnoException, socket) => this.#answerClientError(error, socket));
  }

  get count(): number {
    return this.#open.size;
  }

  begin(socket: Duplex, outgoing: ServerResponse): void {
    this.#open.set(socket, outgoing);
  }

  /** Closes connections that are waiting for headers. Node considers them busy until the headers time out. */
  closeUnused(): void {
    for (const [socket, outgoing] of this.#open) {
      if (outgoing === undefined || outgoing.writableFinished) socket.destroy();
    }
  }

  /** Also closes connections that are waiting for a body. */
  cutIncomplete(): void {
    this.closeUnused();
    for (const [socket, outgoing] of this.#open) if (outgoing?.req.complete === false) socket.destroy();
  }

  #answerClientError(error: NodeJS.ErrnoException, socket: Duplex): void {
    if (error.code === 'ECONNRESET' || !socket.writable) {
      socket.destroy();
      return;
    }
    const [status, reason] = STATUS.get(error.code ?? '') ?? BAD_REQUEST;
    this.#onClientError(reason);
    // A response that has started cannot be replaced.
    const current = this.#open.get(socket);
    const begun = current?.headersSent === true && !current.writableFinished;
    if (begun) socket.destroy();
    else hangUp(socket, `HTTP/1.1 ${status}\r\nconnection: close\r\ncontent-length: 0\r\n\r\n`);
  }
}

/** Destroys the socket after a grace period, because a client that keeps sending would otherwise hold on to it. */
function hangUp(socket: Duplex, answer: string): void {
  socket.end(answer);
  const cut = setTimeout(() => socket.destroy(), LINGER_MS);
  socket.once('close', () => clearTimeout(cut));
}
