import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';

import { decompress, scan } from '@tandem/remote-write';

import { readBody } from './loopback-server.ts';
import type { SinkCounts } from './null-sink.ts';

const MAX_DECODED_BYTES = 256 * 1_048_576;
const LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };

/** Counts and discards the body of every POST. A GET returns the counts. */
class NullSink {
  #counts: SinkCounts = { requests: 0, bytes: 0, samples: 0, opaqueRequests: 0 };

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.method === 'POST') {
      this.#count(await readBody(request), request.headers['content-encoding']);
      response.writeHead(204).end();
      return;
    }
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(this.#counts));
  }

  #count(body: Uint8Array, encoding: string | undefined): void {
    const counts = this.#counts;
    const samples = encoding === 'snappy' ? samplesIn(body) : undefined;
    this.#counts = {
      requests: counts.requests + 1,
      bytes: counts.bytes + body.length,
      samples: counts.samples + (samples ?? 0),
      opaqueRequests: counts.opaqueRequests + (samples === undefined ? 1 : 0),
    };
  }
}

function samplesIn(body: Uint8Array): number | undefined {
  const inflated = decompress(body, MAX_DECODED_BYTES);
  if (!inflated.ok) return undefined;
  const scanned = scan('v1', inflated.data, LABELS);
  return scanned.ok ? scanned.summary.samples : undefined;
}

// launchNullSink() runs this file as a process, with the port as its argument.
const sink = new NullSink();
createServer((request, response) => {
  sink.handle(request, response).catch(() => response.destroy());
}).listen(Number(process.argv[2]), '127.0.0.1');
