import type { IncomingHttpHeaders } from 'node:http';

import type { HttpResponse } from './http.ts';

/** Maps an HTTP status to its `google.rpc.Code`. Any other status gets `INVALID_ARGUMENT`. */
const RPC_CODES: Readonly<Record<number, number>> = { 401: 16, 403: 7, 404: 5, 413: 8, 429: 8, 503: 14 };
const INVALID_ARGUMENT = 3;
const TAGS = { code: 0x08, message: 0x12 };

/** Turns a refusal in plain text into that of OTLP, which is a `google.rpc.Status` in the type of the request. */
export function otlpRefusal(refusal: HttpResponse, request: IncomingHttpHeaders): HttpResponse {
  // Senders of OTLP drop a request on 500.
  const status = refusal.status === 500 ? 503 : refusal.status;
  const code = RPC_CODES[status] ?? INVALID_ARGUMENT;
  const message = String(refusal.body ?? '').trimEnd();
  const isJson = /^application\/json\s*(?:;|$)/iu.test(request['content-type'] ?? '');
  const headers = { ...refusal.headers, 'content-type': isJson ? 'application/json' : 'application/x-protobuf' };
  if (isJson) return { status, headers, body: JSON.stringify({ code, message }) };
  const text = Buffer.from(message);
  const head = Uint8Array.of(TAGS.code, code, TAGS.message, ...varintOf(text.length));
  return { status, headers, body: Buffer.concat([head, text]) };
}

function varintOf(value: number): readonly number[] {
  return value < 0x80 ? [value] : [(value & 0x7f) | 0x80, ...varintOf(value >>> 7)];
}
