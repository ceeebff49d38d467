import { createServer, type IncomingMessage, type Server } from 'node:http';
import { type AddressInfo } from 'node:net';

interface WebhookBody {
  readonly alerts: readonly { readonly labels: Readonly<Record<string, string>> }[];
}

/** Receives notifications and records when each alert, identified by `instance`, first arrived. */
export class WebhookSink {
  readonly #server: Server;
  readonly #firstMs = new Map<string, number>();
  #notifications = 0;

  private constructor(server: Server) {
    this.#server = server;
  }

  static async start(): Promise<WebhookSink> {
    const server = createServer();
    const sink = new WebhookSink(server);
    server.on('request', (request, response) => {
      void sink.#take(request).then(
        () => response.writeHead(200).end(),
        () => response.destroy(),
      );
    });
    await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
    return sink;
  }

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/`;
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

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  async #take(request: IncomingMessage): Promise<void> {
    const chunks: Buffer[] = [];
    for await (const chunk of request) chunks.push(chunk as Buffer);
    const nowMs = performance.now();
    const { alerts } = JSON.parse(Buffer.concat(chunks).toString('utf8')) as WebhookBody;
    this.#notifications += 1;
    for (const { labels } of alerts) {
      const { instance } = labels;
      if (instance !== undefined && !this.#firstMs.has(instance)) this.#firstMs.set(instance, nowMs);
    }
  }
}
