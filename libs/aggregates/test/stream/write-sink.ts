import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';

import { decode, decompress } from '@tandem/remote-write';

import { seriesText } from './run-aggregation.ts';

/** Values by time (Unix ms) and series. */
export type WrittenValues = ReadonlyMap<number, ReadonlyMap<string, number>>;

/** Receives remote write 1.0 and stores every sample. */
export class WriteSink {
  readonly #values = new Map<number, Map<string, number>>();
  readonly #server: Server = createServer((request, response) => {
    const chunks: Buffer[] = [];
    request.on('data', (chunk: Buffer) => chunks.push(chunk));
    request.on('end', () => {
      this.#consume(Buffer.concat(chunks));
      response.writeHead(204).end();
    });
  });

  async start(): Promise<string> {
    await new Promise<void>((resolve) => this.#server.listen(0, '127.0.0.1', resolve));
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/write`;
  }

  async stop(): Promise<void> {
    this.#server.closeAllConnections();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  get values(): WrittenValues {
    return this.#values;
  }

  #consume(body: Uint8Array): void {
    const inflated = decompress(body, 1 << 24);
    const decoded = inflated.ok ? decode('v1', inflated.data) : inflated;
    if (!decoded.ok) throw new Error(decoded.problem.message);
    for (const { labels, samples } of decoded.series) {
      for (const { timestampMs, value } of samples) {
        const ofTime = this.#values.get(timestampMs) ?? new Map<string, number>();
        this.#values.set(timestampMs, ofTime.set(seriesText(labels), value));
      }
    }
  }
}
