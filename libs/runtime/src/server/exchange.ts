import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from 'node:http';

import type { BodyOutcome, BodyRefusal, HttpRequest, HttpResponse } from './http.ts';

export interface IncomingExchange {
  readonly incoming: IncomingMessage;
  readonly outgoing: ServerResponse;
  readonly path: string;
  /** The query string without the question mark. */
  readonly queryText: string;
  /** Whether the client waits for `100 Continue` before it sends the body. */
  readonly expectsContinue: boolean;
  readonly isAtSendersAddress: boolean;
}

interface ExchangeOptions {
  /** The headers that the handler sees. */
  readonly headers: IncomingHttpHeaders;
  readonly user: string | undefined;
  readonly tenant: string | undefined;
  readonly params: Readonly<Record<string, string>>;
  readonly budget: ByteBudget;
  readonly maxBodyBytes: number;
  /** Called when a body is rejected. */
  readonly onRefused: (reason: string) => void;
}

/** An in-flight request and the bytes it holds. */
export class Exchange implements HttpRequest {
  readonly method: string;
  readonly path: string;
  readonly params: Readonly<Record<string, string>>;
  readonly headers: IncomingHttpHeaders;
  readonly user: string | undefined;
  readonly tenant: string | undefined;
  readonly #request: IncomingExchange;
  readonly #options: ExchangeOptions;
  #body: Promise<BodyOutcome> | undefined;
  /** The bytes taken from the budget. */
  #heldBytes = 0;
  #query: URLSearchParams | undefined;
  #controller: AbortController | undefined;

  constructor(request: IncomingExchange, options: ExchangeOptions) {
    this.#request = request;
    this.#options = options;
    this.method = request.incoming.method ?? 'GET';
    this.path = request.path;
    this.params = options.params;
    this.headers = options.headers;
    this.user = options.user;
    this.tenant = options.tenant;
  }

  get query(): URLSearchParams {
    this.#query ??= new URLSearchParams(this.#request.queryText);
    return this.#query;
  }

  get remoteAddress(): string {
    return this.#request.incoming.socket.remoteAddress ?? '';
  }

  get signal(): AbortSignal {
    this.#controller ??= abortedBy(this.#request.outgoing);
    return this.#controller.signal;
  }

  readBody(): Promise<BodyOutcome> {
    this.#body ??= this.#read();
    return this.#body;
  }

  /** Releases all bytes held. It is called once, after the handler finishes. */
  release(): void {
    this.#options.budget.release(this.#heldBytes);
  }

  async #read(): Promise<BodyOutcome> {
    const reason = this.#refusal();
    if (reason === undefined && this.#request.expectsContinue) this.#request.outgoing.writeContinue();
    const outcome = reason === undefined ? await this.#collect() : refuseBody(reason);
    if (outcome.outcome === 'refused') this.#options.onRefused(outcome.reason);
    return outcome;
  }

  /**
   * Checks `content-length`, and returns `undefined` if reading may start. Bytes count against the budget only as they
   * arrive, so a stalled client holds none.
   */
  #refusal(): BodyRefusal | undefined {
    const announced = Number(this.#request.incoming.headers['content-length'] ?? 0);
    if (announced > this.#options.maxBodyBytes) return 'too-large';
    return this.#options.budget.hasRoom(announced) ? undefined : 'overloaded';
  }

  /** Reads the whole body. If it is rejected midway, the server discards the rest. */
  #collect(): Promise<BodyOutcome> {
    const message = this.#request.incoming;
    if (message.destroyed || message.readableEnded) return Promise.resolve(refuseBody('aborted'));
    return new Promise((resolve) => {
      const chunks: Buffer[] = [];
      let length = 0;
      const settle = (outcome: BodyOutcome): void => {
        message.off('data', onData).off('end', onEnd).off('close', onAbort);
        resolve(outcome);
      };
      const onData = (chunk: Buffer): void => {
        length += chunk.length;
        const reason = this.#admit(length);
        if (reason === undefined) chunks.push(chunk);
        else settle(refuseBody(reason));
      };
      const onEnd = () => settle({ outcome: 'read', bytes: joined(chunks) });
      const onAbort = () => settle(refuseBody('aborted'));
      message.on('data', onData).on('end', onEnd).on('close', onAbort);
    });
  }

  #admit(length: number): BodyRefusal | undefined {
    if (length > this.#options.maxBodyBytes) return 'too-large';
    if (!this.#options.budget.tryReserve(length - this.#heldBytes)) return 'overloaded';
    this.#heldBytes = length;
    return undefined;
  }
}

function abortedBy(outgoing: ServerResponse): AbortController {
  const controller = new AbortController();
  const abort = (): void => {
    if (!outgoing.writableFinished) controller.abort();
  };
  if (outgoing.closed) abort();
  else outgoing.once('close', abort);
  return controller;
}

const RESPONSES: Readonly<Record<BodyRefusal, HttpResponse>> = {
  'too-large': { status: 413, body: 'the request body is too large\n' },
  overloaded: { status: 503, headers: { 'retry-after': '1' }, body: 'too many requests in flight, retry later\n' },
  aborted: { status: 400, body: 'the request body did not arrive\n' },
};

function refuseBody(reason: BodyRefusal): Extract<BodyOutcome, { readonly outcome: 'refused' }> {
  return { outcome: 'refused', reason, response: RESPONSES[reason] };
}

function joined(chunks: readonly Buffer[]): Buffer {
  const [first] = chunks;
  if (first === undefined) return Buffer.alloc(0);
  return chunks.length === 1 ? first : Buffer.concat(chunks);
}

/** Limits the total bytes held by all requests. */
export class ByteBudget {
  readonly limitBytes: number;
  #usedBytes = 0;

  constructor(limitBytes: number) {
    this.limitBytes = limitBytes;
  }

  get usedBytes(): number {
    return this.#usedBytes;
  }

  hasRoom(bytes: number): boolean {
    return this.#usedBytes + bytes <= this.limitBytes;
  }

  /** Reserves bytes. Returns `false` and reserves nothing if they do not fit. */
  tryReserve(bytes: number): boolean {
    if (!this.hasRoom(bytes)) return false;
    this.#usedBytes += bytes;
    return true;
  }

  release(bytes: number): void {
    this.#usedBytes -= bytes;
  }
}
