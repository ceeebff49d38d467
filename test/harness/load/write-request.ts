import { randomBytes } from 'node:crypto';

import { compress, encode, type Protocol, REQUEST_HEADERS } from '@tandem/remote-write';

interface WriteRequest {
  readonly metric: string;
  readonly cluster: string;
  readonly replica: string;
  /** Timestamps in ascending order. Each sample's value is its index plus `firstValue`. */
  readonly timestampsMs: readonly number[];
  readonly firstValue?: number;
  readonly labels?: Readonly<Record<string, string>>;
  /** The default is 1.0. */
  readonly protocol?: Protocol;
  /** The number of extra labels with 4 kB of random, incompressible text. */
  readonly noise?: number;
}

export function bodyOf(request: WriteRequest): Uint8Array {
  const { metric, cluster, replica, timestampsMs, protocol = 'v1', noise = 0, firstValue = 0 } = request;
  const labels = Object.entries({ __name__: metric, __replica__: replica, cluster, ...request.labels });
  for (let i = 0; i < noise; i++) labels.push([`noise${i}`, randomBytes(2000).toString('hex')]);
  const series = {
    labels: labels.map(([name, value]) => ({ name, value })),
    samples: timestampsMs.map((timestampMs, at) => ({ timestampMs, value: firstValue + at })),
  };
  return compress(encode(protocol, [series]));
}

export interface WriteResponse {
  readonly status: number;
  readonly headers: Headers;
  readonly text: string;
}

/** Posts a body with the headers of remote write 1.0, which `headers` can override. */
export async function post(
  url: string,
  body: Uint8Array | ReadableStream,
  headers: Readonly<Record<string, string>> = {},
): Promise<WriteResponse> {
  const response = await fetch(`${url}/api/v1/write`, {
    method: 'POST',
    headers: { ...REQUEST_HEADERS.v1, ...headers },
    body,
    signal: AbortSignal.timeout(30_000),
    // fetch requires this for a streamed body.
    ...(body instanceof ReadableStream ? { duplex: 'half' } : {}),
  });
  return { status: response.status, headers: response.headers, text: await response.text() };
}

export function write(url: string, request: WriteRequest): Promise<WriteResponse> {
  return post(url, bodyOf(request), REQUEST_HEADERS[request.protocol ?? 'v1']);
}

/** Posts a remote write 1.0 body to a full URL. Throws unless the response is 2xx. */
export async function postOrThrow(url: string, body: Uint8Array): Promise<void> {
  const signal = AbortSignal.timeout(120_000);
  const response = await fetch(url, { method: 'POST', headers: REQUEST_HEADERS.v1, body, signal });
  const text = await response.text();
  if (!response.ok) throw new Error(`cannot write to ${url}: ${response.status} ${text}`);
}
