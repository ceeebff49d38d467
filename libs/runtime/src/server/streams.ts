import type { ServerResponse } from 'node:http';

import type { Logger } from '../telemetry/logger.ts';
import type { HttpResponse } from './http.ts';

type Stream = NonNullable<HttpResponse['stream']>;

/** Ends a stream in place of the first piece that its client may no longer have. */
export function whileAdmitted(stream: Stream, isAdmitted: () => Promise<boolean>): Stream {
  return (send, signal) => {
    const refusal = new AbortController();
    const ended = AbortSignal.any([signal, refusal.signal]);
    return stream(async (text) => {
      if (!ended.aborted && (await isAdmitted())) await send(text);
      else refusal.abort();
    }, ended);
  };
}

/** Runs a server's streamed responses, and ends them when it stops. */
export class ResponseStreams {
  readonly #logger: Logger;
  readonly #open = new Set<AbortController>();
  #isEnded = false;

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  begin(outgoing: ServerResponse, { status, headers, stream }: HttpResponse): void {
    const controller = new AbortController();
    const { signal } = controller;
    if (this.#isEnded || outgoing.destroyed) controller.abort();
    this.#open.add(controller);
    outgoing.once('close', () => controller.abort());
    outgoing.shouldKeepAlive = false;
    outgoing.writeHead(status, headers).flushHeaders();
    // A handler may be slow to notice the signal, which must not hold up a stopping server.
    signal.addEventListener('abort', () => outgoing.end(), { once: true });
    const send = (text: string): Promise<void> =>
      new Promise((resolve) => {
        if (signal.aborted) resolve();
        else outgoing.write(text, () => resolve());
      });
    void stream?.(send, signal)
      .catch((error: unknown) => this.#logger.error({ error }, 'cannot continue a streamed response'))
      .finally(() => {
        this.#open.delete(controller);
        controller.abort();
        outgoing.end();
      });
  }

  endAll(): void {
    this.#isEnded = true;
    for (const controller of this.#open) controller.abort();
  }
}
