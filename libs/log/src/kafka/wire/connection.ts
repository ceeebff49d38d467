import type { Socket } from 'node:net';

import type { Logger } from '@tandem/runtime/telemetry';
import { withTimeout } from '@tandem/runtime/time';
import Connection from 'kafkajs/src/network/connection.js';
import createSocketFactory from 'kafkajs/src/network/socketFactory.js';
import apiKeys from 'kafkajs/src/protocol/requests/apiKeys.js';
import protocol from 'kafkajs/src/protocol/requests/index.js';

import { messageOf } from '../../log-error.ts';
import { expectOk } from './errors.ts';
import { stopIdlePolling } from './idle-queue.ts';
import type { Exchanges, RequestName } from './messages.ts';
import { BearerLogin, type BearerSasl } from './oauth-bearer.ts';
import { ByteReader, skipTags } from './primitives.ts';

export interface Address {
  readonly host: string;
  readonly port: number;
}

/** Opens the socket of a connection. */
export type SocketFactory = (
  target: Address & { readonly ssl?: object | null; readonly onConnect: () => void },
) => Socket;

interface PasswordSasl {
  readonly mechanism: 'PLAIN' | 'SCRAM-SHA-256' | 'SCRAM-SHA-512';
  readonly username: string;
  /** Called for each login, and each renewal of a session. */
  readonly password: () => string;
}

export type KafkaSasl = PasswordSasl | BearerSasl;

export interface ConnectionSettings {
  readonly clientId: string;
  /** Returns the options of `tls.connect` for each new connection; `null` for none. */
  readonly ssl: (() => object) | null;
  /** `null` skips authentication. */
  readonly sasl: KafkaSasl | null;
  readonly connectTimeoutMs: number;
  readonly requestTimeoutMs: number;
  readonly logger: Logger;
  /** Default: plain TCP or TLS. */
  readonly sockets?: SocketFactory | undefined;
  readonly onRequest?: ((apiName: string) => void) | undefined;
  readonly onWritten?: ((broker: string, durationMs: number) => void) | undefined;
  /** Called for each response in which the broker asks the client to wait. */
  readonly onThrottled?: (apiName: string, waitMs: number) => void;
  /** Called when a request has timed out, with the time at which it was made, in monotonic ms. */
  readonly onTimeout?: (askedAt: number) => void;
}

/** A request that we encode ourselves, because kafkajs is too slow or lacks the version. */
export interface EncodedRequest {
  readonly name:
    | 'Produce'
    | 'Fetch'
    | 'OffsetFetch'
    | 'OffsetCommit'
    | 'Metadata'
    | 'ListOffsets'
    | 'InitProducerId'
    | 'DeleteRecords'
    | 'DescribeLogDirs'
    | 'IncrementalAlterConfigs';
  readonly version: number;
  /** Whether this version has tagged fields. */
  readonly isFlexible?: boolean;
  /** The body, in chunks that are written to the socket without copying. */
  readonly body: readonly Uint8Array[];
}

interface Frame {
  readonly apiKey: number;
  readonly apiName: string;
  readonly apiVersion: number;
  readonly body: readonly Uint8Array[];
}

type Versions = Record<number, { readonly minVersion: number; readonly maxVersion: number }>;

/** The connection was lost or timed out. The broker may or may not have applied the request. */
export class ConnectionLostError extends Error {
  override readonly name = 'ConnectionLostError';
}

/** The connection was lost before the request was written. */
export class NotSentError extends ConnectionLostError {}

class NoAnswerError extends ConnectionLostError {}

/**
 * An authenticated TCP connection to a broker. Brokers serve each connection sequentially, so blocking requests
 * (Fetch, JoinGroup) need their own. A timeout closes the connection, so no later request on it can overtake.
 */
export class BrokerConnection {
  readonly address: Address;
  readonly #connection: Connection;
  readonly #settings: ConnectionSettings;
  readonly #bearer: BearerLogin | undefined;
  #versions: Versions = {};
  #hasLoggedIn = false;
  /** The broker reads nothing from this connection until then (KIP-219). It is in monotonic ms. */
  #throttledUntil = -Infinity;
  /** Requests wait for the same renewal, which keeps them in order. */
  #renewal: Promise<void> | undefined;
  #inFlight = 0;
  /** Resolves when the latest request is answered or has failed. */
  #lastSettled: Promise<void> = Promise.resolve();
  #answeredAt = -Infinity;

  private constructor(address: Address, settings: ConnectionSettings) {
    this.address = address;
    this.#settings = settings;
    const { sasl } = settings;
    this.#bearer = sasl?.mechanism === 'OAUTHBEARER' ? new BearerLogin(sasl) : undefined;
    this.#connection = new Connection({
      ...address,
      logger: kafkajsLogger(settings.logger),
      socketFactory: settings.sockets ?? createSocketFactory(),
      ssl: settings.ssl?.() ?? null,
      sasl: sasl === null || sasl.mechanism === 'OAUTHBEARER' ? this.#bearer : passwordLogin(sasl),
      clientId: settings.clientId,
      connectionTimeout: settings.connectTimeoutMs,
      requestTimeout: settings.requestTimeoutMs,
      // The timeout in kafkajs would leave the connection open.
      enforceRequestTimeout: false,
    });
    stopIdlePolling(this.#connection);
  }

  /** Connects, negotiates API versions and authenticates. */
  static async open(address: Address, settings: ConnectionSettings): Promise<BrokerConnection> {
    const opened = new BrokerConnection(address, settings);
    try {
      await opened.#bearer?.prepare(settings.connectTimeoutMs);
      // kafkajs never settles this promise if the peer hangs up during the handshake.
      await opened.#withTimeout(settings.connectTimeoutMs, 'connecting', opened.#connection.connect());
      // A small request would otherwise wait a round trip for TCP to acknowledge the one before.
      opened.#connection.socket?.setNoDelay();
      await opened.#negotiateVersions();
      await opened.#logIn();
    } catch (error) {
      opened.close();
      throw error;
    }
    return opened;
  }

  async #negotiateVersions(): Promise<void> {
    const request = protocol.requests['ApiVersions']?.protocol({ version: 1 });
    if (request === undefined) throw new Error('kafkajs cannot ask for versions');
    const response = (await this.#exchange(request({}), this.#settings.connectTimeoutMs)) as {
      readonly errorCode: number;
      readonly apiVersions: readonly { apiKey: number; minVersion: number; maxVersion: number }[];
    };
    expectOk(response.errorCode);
    this.#versions = Object.fromEntries(response.apiVersions.map((entry) => [entry.apiKey, entry]));
    this.#connection.setVersions(this.#versions);
    this.#connection.setSupportAuthenticationProtocol(apiKey('SaslAuthenticate') in this.#versions);
  }

  async #logIn(): Promise<void> {
    if (this.#settings.sasl === null) return;
    const connection = this.#connection;
    await this.#withTimeout(this.#settings.connectTimeoutMs, 'authentication', connection.authenticate());
    this.#hasLoggedIn = true;
    // kafkajs renews 10 s ahead, so it would renew a shorter session with every request, which brokers refuse.
    connection.reauthenticationThreshold = Math.floor(connection.sessionLifetime.toNumber() / 4);
  }

  /**
   * Logs in again on the open connection (KIP-368). A failure counts as a lost connection, because brokers refuse
   * renewals that they would accept as new logins: with another principal, or twice within a second.
   */
  async #renewSession(): Promise<void> {
    try {
      await this.#bearer?.prepare(this.#settings.connectTimeoutMs);
      await this.#logIn();
    } catch (error) {
      this.close();
      throw new NotSentError(`cannot renew the session with ${this.#name}: ${messageOf(error)}`);
    } finally {
      this.#renewal = undefined;
    }
  }

  /** The newest version of a request that both sides know. */
  version(name: EncodedRequest['name'], maxVersion: number): number {
    return Math.min(maxVersion, this.#versions[apiKey(name)]?.maxVersion ?? maxVersion);
  }

  /** Whether the broker knows a request in this version or a newer one. */
  knows(name: EncodedRequest['name'], version: number): boolean {
    return (this.#versions[apiKey(name)]?.maxVersion ?? -1) >= version;
  }

  /** Whether requests may still be sent. */
  get alive(): boolean {
    // For kafkajs a connection that it is still closing is connected.
    return this.#connection.isConnected() && this.#connection.socket?.destroyed === false;
  }

  /** The time of the last response, in monotonic ms. */
  get answeredAt(): number {
    return this.#answeredAt;
  }

  /** Whether no request is in flight, and none has been answered since that time, in monotonic ms. */
  isIdleSince(time: number): boolean {
    return this.#inFlight === 0 && this.#answeredAt < time;
  }

  /** The time for which a quota still holds requests back. Their timeouts start after it. */
  get throttledMs(): number {
    return Math.max(0, this.#throttledUntil - performance.now());
  }

  #throttle(apiName: string, waitMs: number): void {
    if (waitMs <= 0) return;
    this.#throttledUntil = Math.max(this.#throttledUntil, performance.now() + waitMs);
    this.#connection.requestQueue.maybeThrottle(waitMs);
    this.#settings.onThrottled?.(apiName, waitMs);
  }

  /** Sends a request and returns the decoded response. The caller must check its error codes. */
  async call<Name extends RequestName>(
    name: Name,
    fields: Exchanges[Name]['fields'],
    timeoutMs?: number,
  ): Promise<Exchanges[Name]['response']> {
    const definition = protocol.requests[name];
    if (definition === undefined) throw new Error(`kafkajs does not know ${name}`);
    const exchange = protocol.lookup(this.#versions)(apiKey(name), definition)(fields);
    return (await this.#exchange(exchange, timeoutMs)) as Exchanges[Name]['response'];
  }

  async #exchange(
    { request, response: codec }: ReturnType<ReturnType<ReturnType<typeof protocol.lookup>>>,
    timeoutMs: number | undefined,
  ): Promise<object> {
    const { buffer } = await request.encode();
    const payload = await this.#send({ ...request, body: [buffer] }, timeoutMs);
    const response = (await codec.decode(payload)) as { readonly clientSideThrottleTime?: number };
    this.#throttle(request.apiName, response.clientSideThrottleTime ?? 0);
    return response;
  }

  /** Sends an already encoded request and returns the response body. */
  async send(request: EncodedRequest, timeoutMs?: number): Promise<Buffer> {
    const { name, version, body } = request;
    const payload = await this.#send({ apiKey: apiKey(name), apiName: name, apiVersion: version, body }, timeoutMs);
    this.#throttle(name, throttleTimeOf(request, payload));
    return payload;
  }

  /**
   * A broker works on one request of a connection at a time. The default timeout therefore starts when the request
   * before is answered, or a queue would close a connection that works. A given timeout starts at once.
   */
  async #send(frame: Frame, timeoutMs: number | undefined): Promise<Buffer> {
    const askedAt = performance.now();
    this.#inFlight += 1;
    this.#settings.onRequest?.(frame.apiName);
    try {
      const before = this.#lastSettled;
      const response = this.#request(frame);
      this.#lastSettled = response.then(
        () => undefined,
        () => undefined,
      );
      if (timeoutMs === undefined) await Promise.race([before, response]);
      const { payload } = await this.#withTimeout(
        timeoutMs ?? this.#settings.requestTimeoutMs,
        frame.apiName,
        response,
      );
      this.#answeredAt = performance.now();
      if (frame.apiName === 'Produce') this.#settings.onWritten?.(this.#name, this.#answeredAt - askedAt);
      return payload;
    } catch (error) {
      if (error instanceof NoAnswerError) this.#settings.onTimeout?.(askedAt);
      throw error;
    } finally {
      this.#inFlight -= 1;
    }
  }

  async #request(frame: Frame): Promise<{ readonly payload: Buffer }> {
    if (this.#hasLoggedIn && this.alive && !this.#connection.isAuthenticated()) this.#renewal ??= this.#renewSession();
    if (this.#renewal !== undefined) await this.#renewal;
    return new Promise((resolve, reject) => {
      if (!this.alive) throw new NotSentError(`the connection to ${this.#name} is closed`);
      const correlationId = this.#connection.nextCorrelationId();
      this.#connection.requestQueue.push({
        entry: {
          apiKey: frame.apiKey,
          apiName: frame.apiName,
          apiVersion: frame.apiVersion,
          correlationId,
          resolve,
          reject,
        },
        expectResponse: true,
        requestTimeout: null,
        sendRequest: () => this.#write(frame, correlationId),
      });
    });
  }

  #write(frame: Frame, correlationId: number): void {
    const { socket } = this.#connection;
    if (socket === undefined) throw new ConnectionLostError(`no connection to ${this.#name}`);
    socket.cork();
    socket.write(header(frame, correlationId, this.#settings.clientId));
    for (const chunk of frame.body) socket.write(chunk);
    socket.uncork();
  }

  #withTimeout<T>(timeoutMs: number, operation: string, response: Promise<T>, waitMs = timeoutMs): Promise<T> {
    return withTimeout(response, waitMs, () => {
      const restMs = this.#throttledUntil + timeoutMs - performance.now();
      if (restMs > 0) return this.#withTimeout(timeoutMs, operation, response, restMs);
      const error = new NoAnswerError(`no answer to ${operation} from ${this.#name} within ${timeoutMs} ms`);
      this.#abandon(error);
      return Promise.reject(error);
    });
  }

  get #name(): string {
    return `${this.address.host}:${this.address.port}`;
  }

  /** Closes the connection, failing any requests in flight. Idempotent. */
  close(): void {
    this.#abandon(new ConnectionLostError(`the connection to ${this.#name} was closed`));
  }

  #abandon(error: Error): void {
    this.#connection.requestQueue.rejectAll(error);
    void this.#connection.disconnect().catch(() => undefined);
    this.#connection.socket?.destroy();
  }
}

/** kafkajs adds to these options, and keeps them for as long as the connection lasts. */
function passwordLogin({ mechanism, username, password }: PasswordSasl): object {
  return {
    mechanism,
    username,
    get password(): string {
      return password();
    },
  };
}

/** It is the last field of a Produce response, and the first of the others. */
function throttleTimeOf({ name, isFlexible = false }: EncodedRequest, payload: Buffer): number {
  const reader = new ByteReader(payload, name === 'Produce' ? payload.length - 4 : 0);
  if (isFlexible) skipTags(reader);
  return reader.int32();
}

function apiKey(name: string): number {
  const key = apiKeys[name];
  if (key === undefined) throw new Error(`kafkajs does not know ${name}`);
  return key;
}

/** Encodes the size prefix and a version 1 request header. */
function header({ apiKey: key, apiVersion, body }: Frame, correlationId: number, clientId: string): Buffer {
  const idBytes = Buffer.byteLength(clientId);
  const bytes = Buffer.allocUnsafe(14 + idBytes);
  const size = body.reduce((sum, chunk) => sum + chunk.length, 10 + idBytes);
  bytes.writeInt32BE(size, 0);
  bytes.writeInt16BE(key, 4);
  bytes.writeInt16BE(apiVersion, 6);
  bytes.writeInt32BE(correlationId, 8);
  bytes.writeInt16BE(idBytes, 12);
  bytes.write(clientId, 14);
  return bytes;
}

/** Logs kafkajs errors at debug level, without fields. It logs transient events as errors and throws real failures. */
function kafkajsLogger(logger: Logger): object {
  const debug = (message: string): void => logger.debug({}, message);
  const noop = (): void => undefined;
  const adapted = { namespace: (): object => adapted, error: debug, warn: debug, info: noop, debug: noop };
  return adapted;
}
