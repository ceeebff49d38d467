import {
  checkEncoding,
  decode,
  type DecodedSeries,
  decompressSnappy,
  type Failure,
  protocolOf,
} from '@tandem/remote-write';
import {
  createServer,
  type HttpRequest,
  type HttpResponse,
  type HttpServer,
  type ListenAddress,
} from '@tandem/runtime/server';
import type { Logger, Metrics } from '@tandem/runtime/telemetry';

import { type SampleListener, type SinkReport, StreamChecker } from './checker.ts';

interface SinkOptions {
  readonly listenAddress: ListenAddress;
  readonly replicaLabel: string;
  /** Series beyond this limit are accepted but not checked. */
  readonly maxSeries: number;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly onSample?: SampleListener;
}

export interface Sink {
  readonly server: HttpServer;
  report(): SinkReport;
}

const MAX_DECODED_BYTES = 64 * 1_048_576;

/** Creates a remote-write 1.0 and 2.0 target that checks samples instead of storing them, and serves `/report`. */
export function createSink(options: SinkOptions): Sink {
  const checker = new StreamChecker(options);
  const server = createServer({
    listenAddress: options.listenAddress,
    logger: options.logger,
    metrics: options.metrics,
    routes: [
      { method: 'POST', path: '/api/v1/write', handler: (request) => handleWrite(request, checker) },
      {
        method: 'GET',
        path: '/report',
        handler: () => ({
          status: 200,
          headers: { 'content-type': 'application/json' },
          body: `${JSON.stringify(checker.report(), undefined, 2)}\n`,
        }),
      },
    ],
  });
  return { server, report: () => checker.report() };
}

async function handleWrite(request: HttpRequest, checker: StreamChecker): Promise<HttpResponse> {
  const body = await request.readBody();
  if (body.outcome === 'refused') return body.response;
  const result = decodeRequest(request, body.bytes);
  if (!result.ok) return { status: 400, body: `${result.problem.message}\n` };
  checker.add(result.series);
  return { status: 204 };
}

function decodeRequest(
  request: HttpRequest,
  body: Uint8Array,
): { readonly ok: true; readonly series: readonly DecodedSeries[] } | Failure {
  const protocol = protocolOf(request.headers['content-type']);
  if (!protocol.ok) return protocol;
  const encoding = checkEncoding(request.headers['content-encoding']);
  if (!encoding.ok) return encoding;
  const inflated = decompressSnappy(body, MAX_DECODED_BYTES);
  return inflated.ok ? decode(protocol.protocol, inflated.data) : inflated;
}
