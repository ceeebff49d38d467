import { createServer, type IncomingMessage, type ServerResponse } from 'node:http';

import { inflate, protocolOf, receiveBody, scan, type Summary, WRITTEN_HEADERS } from '@tandem/remote-write';

import { readBody } from './loopback-server.ts';
import type { SinkCounts } from './null-sink.ts';

// launchNullSink() runs this file as a process.
const [PORT, PROTOCOL, READS_ALL] = process.argv.slice(2);

const MAX_DECODED_BYTES = 256 * 1_048_576;
const MAX_AGES = 1_000_000;
/** No series has this cluster label, so only replica labels can make a request mixed. */
const LABELS = { clusterLabel: '\u0000', replicaLabel: '__replica__' };

/** Counts and discards the body of every POST. A GET returns the counts, or takes the ages. */
class NullSink {
  #counts: SinkCounts = { requests: 0, bytes: 0, samples: 0, replicaRequests: 0, opaqueRequests: 0 };
  readonly #agesMs: number[] = [];

  async handle(request: IncomingMessage, response: ServerResponse): Promise<void> {
    if (request.method === 'POST') {
      const body = await readBody(request);
      const summary = summaryOf(request, body);
      this.#count(body, summary);
      const oldestMs = summary?.minTimestampMs;
      if (oldestMs !== undefined && this.#agesMs.length < MAX_AGES) this.#agesMs.push(Date.now() - oldestMs);
      response.writeHead(204, PROTOCOL === 'v2' ? { [WRITTEN_HEADERS.samples]: summary?.samples ?? 0 } : {}).end();
      return;
    }
    const result = request.url === '/ages' ? this.#agesMs.splice(0) : this.#counts;
    response.writeHead(200, { 'content-type': 'application/json' }).end(JSON.stringify(result));
  }

  #count(body: Uint8Array, summary: Summary | undefined): void {
    const counts = this.#counts;
    const hasReplica = summary?.identity.kind === 'mixed' || summary?.identity.replica !== undefined;
    this.#counts = {
      requests: counts.requests + 1,
      bytes: counts.bytes + body.length,
      samples: counts.samples + (summary?.samples ?? 0),
      replicaRequests: counts.replicaRequests + (hasReplica ? 1 : 0),
      opaqueRequests: counts.opaqueRequests + (summary === undefined ? 1 : 0),
    };
  }
}

function summaryOf({ headers }: IncomingMessage, body: Uint8Array): Summary | undefined {
  const declared = protocolOf(headers['content-type']);
  const encoding = headers['content-encoding'];
  if ((encoding !== 'snappy' && READS_ALL !== 'true') || !declared.ok || declared.protocol !== PROTOCOL)
    return undefined;
  const block = receiveBody(body, MAX_DECODED_BYTES, encoding);
  if (!block.ok) return undefined;
  const scanned = inflate(block.value, MAX_DECODED_BYTES, (data) => scan(declared.protocol, data, LABELS));
  return scanned.ok && scanned.value.ok ? scanned.value.summary : undefined;
}

const sink = new NullSink();
// Idle connections stay open, so that a client never races with their end.
createServer({ keepAliveTimeout: 0 }, (request, response) => {
  sink.handle(request, response).catch(() => response.destroy());
}).listen(Number(PORT), '127.0.0.1');
