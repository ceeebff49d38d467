import type { IncomingMessage, ServerResponse } from 'node:http';

import { LoopbackServer, serveMetrics } from './loopback-server.ts';

/** The value of the gauge `reader` for each replica. */
export const READERS: Readonly<Record<string, number>> = { a: 1, b: 2 };

/**
 * A scrape target that can block replicas, as a firewall would. A replica identifies itself with `?replica=a`, so all
 * scrape the same address. Values depend only on time, except for `reader`.
 */
export class GuardedTarget extends LoopbackServer {
  readonly #beganMs = Date.now();
  readonly #refused = new Set<string>();

  protected handle(request: IncomingMessage, response: ServerResponse): undefined {
    const replica = new URL(request.url ?? '/', 'http://target').searchParams.get('replica') ?? '';
    if (this.#refused.has(replica)) request.socket.destroy();
    else serveMetrics(response, exposition(Date.now() - this.#beganMs, READERS[replica] ?? 0));
  }

  refuse(...replicas: readonly string[]): void {
    for (const replica of replicas) this.#refused.add(replica);
  }

  serve(): void {
    this.#refused.clear();
  }
}

function exposition(elapsedMs: number, reader: number): string {
  const counters = [1, 2, 3].map((zone) => `requests_total{zone="${zone}"} ${elapsedMs * zone}`);
  return [
    '# TYPE requests_total counter',
    ...counters,
    '# TYPE temperature gauge',
    `temperature ${Math.sin(elapsedMs / 1000)}`,
    '# TYPE reader gauge',
    `reader ${reader}`,
    '',
  ].join('\n');
}
