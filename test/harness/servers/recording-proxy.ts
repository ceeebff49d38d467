import type { IncomingMessage, ServerResponse } from 'node:http';

import { protocolOf, WRITTEN_HEADERS } from '@tandem/remote-write';
import { request as send } from 'undici';

import type { Recording } from '../data/recording.ts';
import { shiftTimestamps } from '../data/timed-body.ts';
import { LoopbackServer, readBody } from './loopback-server.ts';
import { TcpProxy } from './tcp-proxy.ts';

const TIMEOUT_MS = 60_000;
/** Only these headers matter to remote write. */
const ANSWER_HEADERS = ['content-type', 'retry-after', ...Object.values(WRITTEN_HEADERS)];
const REQUEST_HEADERS = ['content-type', 'content-encoding', 'x-prometheus-remote-write-version', 'user-agent'];

interface RecordingProxyOptions {
  readonly replica: string;
  readonly ingestUrl: string;
  /** The simulated clock error, which is added to all timestamps. */
  readonly offsetMs: number;
  readonly recording: Pick<Recording, 'take'>;
}

/**
 * Sits between a replica and ingest. It records acknowledged requests and can simulate a network partition or a wrong
 * clock.
 */
export class RecordingProxy extends LoopbackServer {
  readonly #options: RecordingProxyOptions;
  /** The network between the replica and this proxy. */
  readonly link = new TcpProxy();

  constructor(options: RecordingProxyOptions) {
    super();
    this.#options = options;
  }

  override async start(): Promise<this> {
    await super.start();
    await this.link.start(this.port);
    return this;
  }

  override get url(): string {
    return this.link.url;
  }

  override async stop(): Promise<void> {
    await this.link.stop();
    await super.stop();
  }

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    await this.#pass(request, response).catch((error: unknown) => response.writeHead(502).end(String(error)));
  }

  async #pass(request: IncomingMessage, response: ServerResponse): Promise<void> {
    const { replica, ingestUrl, offsetMs, recording } = this.#options;
    const received = await readBody(request);
    const arrivedAtMs = Date.now();
    const protocol = protocolOf(request.headers['content-type']);
    if (!protocol.ok) throw new Error(protocol.problem.message);
    const body = offsetMs === 0 ? received : shiftTimestamps(protocol.protocol, received, offsetMs);
    const headers = chosen(REQUEST_HEADERS, (name) => request.headers[name]?.toString());
    const signal = AbortSignal.timeout(TIMEOUT_MS);
    const answer = await send(ingestUrl, { method: 'POST', headers, body, signal });
    const text = await answer.body.text();
    if (answer.statusCode < 300) recording.take({ replica, arrivedAtMs, protocol: protocol.protocol }, body);
    response.writeHead(
      answer.statusCode,
      chosen(ANSWER_HEADERS, (name) => answer.headers[name]?.toString()),
    );
    response.end(answer.statusCode === 204 ? undefined : text);
  }
}

function chosen(names: readonly string[], value: (name: string) => string | undefined): Record<string, string> {
  const found: Record<string, string> = {};
  for (const name of names) {
    const given = value(name);
    if (given !== undefined) found[name] = given;
  }
  return found;
}
