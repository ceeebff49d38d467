import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';

import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { clusterKey, encodeDedupedHeaders } from '@tandem/records';
import { compress, decode, decompress, encode } from '@tandem/remote-write';

export const MINUTE = 60_000;

export interface Sample {
  readonly name: string;
  readonly timestampMs: number;
}

/** A remote-write 1.0 target that records what it accepts. */
export class Store {
  readonly samples: Sample[] = [];
  /** The names of all labels that it has been sent. */
  readonly labelNames = new Set<string>();
  /** Chooses the status of a request. */
  answer: (samples: readonly Sample[]) => number = () => 204;
  readonly #server = createServer((request, response) => {
    buffer(request).then(
      (body) => response.writeHead(this.#receive(body)).end('no thanks'),
      () => response.destroy(),
    );
  });

  get url(): string {
    return `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}/write`;
  }

  async start(): Promise<this> {
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    return this;
  }

  stop(): void {
    this.#server.close().closeAllConnections();
  }

  #receive(body: Uint8Array): number {
    const inflated = decompress(body, 1 << 24);
    const decoded = inflated.ok ? decode('v1', inflated.data) : inflated;
    if (!decoded.ok) throw new Error(decoded.problem.message);
    for (const { name } of decoded.series.flatMap(({ labels }) => labels)) this.labelNames.add(name);
    const received = decoded.series.flatMap(({ labels, samples }) =>
      samples.map(({ timestampMs }) => ({ name: labels[0]?.value ?? '', timestampMs })),
    );
    const status = this.answer(received);
    if (status === 204) this.samples.push(...received);
    return status;
  }
}

/** A record of `deduped` with one sample for each name. */
export function deduped(
  cluster: string,
  timestampMs: number,
  { names = [cluster], partitions = 2, prefix = 'tandem.' } = {},
): Required<Omit<OutgoingRecord, 'isTransient' | 'appendedMs'>> {
  const key = clusterKey('t', cluster);
  const series = names.map((value) => ({
    labels: [{ name: '__name__', value }],
    samples: [{ timestampMs, value: 1 }],
  }));
  const headers = encodeDedupedHeaders({
    tenant: 't',
    pair: { cluster, replica: 'a' },
    epoch: 1,
    protocol: '1.0',
    samples: names.length,
    span: { minTimestampMs: timestampMs, maxTimestampMs: timestampMs },
    receivedAtMs: timestampMs,
    sourcePartition: 0,
    sourceOffset: 0,
  });
  const value = compress(encode('v1', series));
  return { topic: `${prefix}deduped`, partition: partitionOf(key, partitions), key, value, headers };
}
