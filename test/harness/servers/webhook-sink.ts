import type { IncomingMessage, ServerResponse } from 'node:http';

import { LoopbackServer, readBody } from './loopback-server.ts';

interface WebhookBody {
  readonly alerts: readonly { readonly labels: Readonly<Record<string, string>> }[];
}

/** Receives notifications and records when each alert, identified by `instance`, first arrived. */
export class WebhookSink extends LoopbackServer {
  readonly #firstMs = new Map<string, number>();
  #notifications = 0;

  protected async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    await this.#take(request);
    response.writeHead(200).end();
  }

  get notifications(): number {
    return this.#notifications;
  }

  get alerts(): number {
    return this.#firstMs.size;
  }

  /** Returns the first arrival on the clock of `performance.now()`. */
  firstMs(instance: string): number | undefined {
    return this.#firstMs.get(instance);
  }

  async #take(request: IncomingMessage): Promise<void> {
    const received = await readBody(request);
    const nowMs = performance.now();
    const { alerts } = JSON.parse(received.toString('utf8')) as WebhookBody;
    this.#notifications += 1;
    for (const { labels } of alerts) {
      const { instance } = labels;
      if (instance !== undefined && !this.#firstMs.has(instance)) this.#firstMs.set(instance, nowMs);
    }
  }
}
