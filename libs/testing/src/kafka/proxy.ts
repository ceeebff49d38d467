import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { setTimeout } from 'node:timers/promises';

import type { Kafka } from './acquire.ts';
import { afterCompactText, afterText, ERROR_FIELDS, type RefusableApi } from './error-fields.ts';

const API_NAMES = {
  0: 'Produce',
  1: 'Fetch',
  2: 'ListOffsets',
  3: 'Metadata',
  8: 'OffsetCommit',
  9: 'OffsetFetch',
  10: 'FindCoordinator',
  11: 'JoinGroup',
  12: 'Heartbeat',
  13: 'LeaveGroup',
  14: 'SyncGroup',
  17: 'SaslHandshake',
  18: 'ApiVersions',
  22: 'InitProducerId',
  24: 'AddPartitionsToTxn',
  25: 'AddOffsetsToTxn',
  26: 'EndTxn',
  28: 'TxnOffsetCommit',
  32: 'DescribeConfigs',
  36: 'SaslAuthenticate',
} as const;

export type KafkaApi = (typeof API_NAMES)[keyof typeof API_NAMES] | 'other';

/** The requests into whose responses the proxy can put an error. */
export const REFUSABLE_APIS = Object.keys(ERROR_FIELDS) as readonly RefusableApi[];

export interface ProxiedRequest {
  readonly api: KafkaApi;
  readonly version: number;
  /** What follows the client id. */
  readonly body: Buffer;
  /** Closes the connection of this request. */
  readonly hangUp: () => void;
}

const HOST = '127.0.0.1';
const FLEXIBLE_METADATA = 9;
const SASL_AUTHENTICATION_FAILED = 58;
/** The size and the correlation id. */
const RESPONSE_HEADER_BYTES = 8;

/**
 * A proxy in front of a single plaintext broker, which names itself as that broker. It answers SASL logins of one
 * step (PLAIN, OAUTHBEARER) by itself. A hook that cuts the connection keeps its message from being passed on.
 */
export class KafkaProxy implements Kafka {
  onRequest: (request: ProxiedRequest) => void = () => undefined;
  onResponse: (request: ProxiedRequest) => void = () => undefined;
  /** Returns an error code to put into a response. The broker has carried the request out, as it may have in an outage. */
  errorFor: ((api: RefusableApi) => number | undefined) | undefined;
  /** Returns the text with which a login is refused, if it is. */
  refuseLogin: () => string | undefined = () => undefined;
  /** The lifetime of a login, or 0 if it has no end. */
  sessionMs = 0;
  /** How long each response is held back. */
  latencyMs = 0;
  readonly #server = createServer((client) => this.#relay(client));
  readonly #target: { readonly host: string; readonly port: number };
  /** The connection to the broker for each client. */
  readonly #links = new Map<Socket, Socket>();
  readonly #silenced = new WeakSet<Socket>();

  private constructor({ brokers }: Pick<Kafka, 'brokers'>) {
    const { hostname, port } = new URL(`kafka://${String(brokers[0])}`);
    this.#target = { host: hostname, port: Number(port) };
  }

  static async start(broker: Pick<Kafka, 'brokers'>): Promise<KafkaProxy> {
    const proxy = new KafkaProxy(broker);
    await new Promise<void>((resolve) => proxy.#server.listen(0, HOST, resolve));
    return proxy;
  }

  get brokers(): readonly string[] {
    return [`${HOST}:${this.#port}`];
  }

  get #port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  /** The number of open connections. */
  get connections(): number {
    return this.#links.size;
  }

  /** Closes all open connections. New ones work. */
  cut(): void {
    for (const client of this.#links.keys()) client.destroy();
  }

  /** Drops all that the open connections carry from now on, like a firewall that has forgotten them. New ones work. */
  silence(): void {
    for (const client of this.#links.keys()) this.#silenced.add(client);
  }

  async stop(): Promise<void> {
    this.cut();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #relay(client: Socket): void {
    const broker = connect(this.#target);
    const hangUp = (): void => void client.destroy();
    const isCut = (): boolean => client.destroyed || this.#silenced.has(client);
    const waiting: ProxiedRequest[] = [];
    const respond = this.#writerTo(client);
    this.#links.set(client, broker);
    client.setNoDelay().on('error', hangUp);
    client.on('close', () => {
      this.#links.delete(client);
      broker.destroy();
    });
    broker.setNoDelay().on('error', hangUp).on('close', hangUp);
    eachFrame(client, (frame) => {
      const api = (API_NAMES as Record<number, KafkaApi>)[frame.readInt16BE(4)] ?? 'other';
      const request = { api, version: frame.readInt16BE(6), body: frame.subarray(afterText(frame, 12)), hangUp };
      if (!isCut()) this.onRequest(request);
      if (isCut()) return;
      if (api === 'SaslHandshake' || api === 'SaslAuthenticate') this.#logIn(client, request, frame.subarray(8, 12));
      else {
        waiting.push(request);
        broker.write(frame);
      }
    });
    eachFrame(broker, (frame) => {
      const request = waiting.shift();
      if (request !== undefined && !isCut()) this.onResponse(request);
      if (!isCut())
        respond(request === undefined ? frame : this.#withError(request, this.#readdressed(request, frame)));
    });
  }

  /** Responses keep their order when the latency changes. */
  #writerTo(client: Socket): (frame: Buffer) => void {
    let delayed: Promise<unknown> | undefined;
    return (frame) => {
      if (delayed === undefined && this.latencyMs === 0) client.write(frame);
      else delayed = Promise.all([delayed, setTimeout(this.latencyMs)]).then(() => client.write(frame));
    };
  }

  #logIn(client: Socket, { api, body }: ProxiedRequest, correlationId: Buffer): void {
    if (api === 'SaslHandshake') {
      client.write(framed(correlationId, int(0, 2), int(1, 4), body));
      return;
    }
    const refusal = this.refuseLogin();
    const code = int(refusal === undefined ? 0 : SASL_AUTHENTICATION_FAILED, 2);
    client.write(framed(correlationId, code, text(refusal ?? ''), int(0, 4), int(0, 4), int(this.sessionMs, 4)));
    if (refusal !== undefined) client.end();
  }

  #withError({ api, version }: ProxiedRequest, frame: Buffer): Buffer {
    const refusable = REFUSABLE_APIS.find((name) => name === api);
    if (refusable === undefined || this.errorFor === undefined) return frame;
    const places = ERROR_FIELDS[refusable](frame, version);
    const code = places.length === 0 ? undefined : this.errorFor(refusable);
    if (code !== undefined) for (const at of places) frame.writeInt16BE(code, at);
    return frame;
  }

  /** Replaces the address in a response. Only that of Metadata may have tagged fields. */
  #readdressed({ api, version }: ProxiedRequest, frame: Buffer): Buffer {
    if (api === 'Metadata' && version >= FLEXIBLE_METADATA) {
      const brokersAt = RESPONSE_HEADER_BYTES + 5;
      if (frame[brokersAt] === 1) return frame;
      const rest = frame.subarray(afterCompactText(frame, brokersAt + 5) + 4);
      const host = [int(HOST.length + 1, 1), Buffer.from(HOST)];
      return framed(frame.subarray(4, brokersAt + 5), ...host, int(this.#port, 4), rest);
    }
    const start = RESPONSE_HEADER_BYTES + 4;
    const hasBroker = api === 'Metadata' && frame.readInt32BE(start) > 0;
    if (!hasBroker && api !== 'FindCoordinator') return frame;
    const hostAt = (hasBroker ? start + 4 : afterText(frame, start + 2)) + 4;
    const rest = frame.subarray(afterText(frame, hostAt) + 4);
    return framed(frame.subarray(4, hostAt), text(HOST), int(this.#port, 4), rest);
  }
}

function int(value: number, bytes: number): Buffer {
  const buffer = Buffer.alloc(bytes);
  buffer.writeIntBE(value, 0, bytes);
  return buffer;
}

function text(value: string): Buffer {
  return Buffer.concat([int(Buffer.byteLength(value), 2), Buffer.from(value)]);
}

function framed(...parts: readonly Buffer[]): Buffer {
  const body = Buffer.concat(parts);
  return Buffer.concat([int(body.length, 4), body]);
}

function eachFrame(socket: Socket, handle: (frame: Buffer) => void): void {
  let rest = Buffer.alloc(0);
  socket.on('data', (chunk: Buffer) => {
    rest = Buffer.concat([rest, chunk]);
    while (rest.length >= 4 && rest.length >= 4 + rest.readInt32BE(0)) {
      const size = 4 + rest.readInt32BE(0);
      handle(rest.subarray(0, size));
      rest = rest.subarray(size);
    }
  });
}
