import { failure, type Failure } from './problem.ts';

/** `v1` is `prometheus.WriteRequest` and `v2` is `io.prometheus.write.v2.Request`. */
export type Protocol = 'v1' | 'v2';

/** Request headers for each protocol, with lower-case names. */
export const REQUEST_HEADERS: Readonly<Record<Protocol, Readonly<Record<string, string>>>> = {
  v1: {
    'content-type': 'application/x-protobuf',
    'content-encoding': 'snappy',
    'x-prometheus-remote-write-version': '0.1.0',
  },
  v2: {
    'content-type': 'application/x-protobuf;proto=io.prometheus.write.v2.Request',
    'content-encoding': 'snappy',
    'x-prometheus-remote-write-version': '2.0.0',
  },
};

/** These 2.0 response headers report the written counts. They would mislead 1.0 senders, which never get them. */
export const WRITTEN_HEADERS = {
  samples: 'x-prometheus-remote-write-samples-written',
  histograms: 'x-prometheus-remote-write-histograms-written',
  exemplars: 'x-prometheus-remote-write-exemplars-written',
} as const;

const MESSAGES: ReadonlyMap<string, Protocol> = new Map([
  ['prometheus.WriteRequest', 'v1'],
  ['io.prometheus.write.v2.Request', 'v2'],
]);

/** Fast path for the content types that nearly all senders use. */
const COMMON_CONTENT_TYPES: ReadonlyMap<string | undefined, ProtocolResult> = new Map(
  (['v1', 'v2'] as const).map((protocol) => [REQUEST_HEADERS[protocol]['content-type'], { ok: true, protocol }]),
);

export type ProtocolResult = { readonly ok: true; readonly protocol: Protocol } | Failure;

/**
 * Determines the protocol from Content-Type alone, ignoring the version header. A missing header or `proto` parameter
 * means 1.0. Parameter names are case-insensitive, and whitespace around `;` is allowed (RFC 9110 §5.6.6).
 */
export function protocolOf(contentType: string | undefined): ProtocolResult {
  const common = COMMON_CONTENT_TYPES.get(contentType);
  if (common !== undefined) return common;
  if (contentType === undefined || contentType.trim() === '') return { ok: true, protocol: 'v1' };
  const [type = '', ...parameters] = contentType.split(';');
  if (type.trim().toLowerCase() !== 'application/x-protobuf') {
    return failure('unsupported-content-type', `content type is "${clip(contentType)}", not application/x-protobuf`);
  }
  const message = findProtoParameter(parameters);
  if (message === undefined) return { ok: true, protocol: 'v1' };
  const protocol = MESSAGES.get(message);
  if (protocol === undefined) return failure('unsupported-content-type', `unknown protobuf message "${clip(message)}"`);
  return { ok: true, protocol };
}

function findProtoParameter(parameters: readonly string[]): string | undefined {
  for (const parameter of parameters) {
    const equals = parameter.indexOf('=');
    if (equals < 0 || parameter.slice(0, equals).trim().toLowerCase() !== 'proto') continue;
    return parameter
      .slice(equals + 1)
      .trim()
      .replace(/^"(.*)"$/, '$1');
  }
  return undefined;
}

/** One Tandem may send another the log's compact encoding under this name. */
export const COMPACT_CONTENT_ENCODING = 'tandem-compact';

/** Accepts a Content-Encoding of `snappy`, vmagent's `zstd` or Tandem's own, case-insensitively. It may be missing. */
export function checkEncoding(contentEncoding: string | undefined): { readonly ok: true } | Failure {
  const encoding = contentEncoding?.trim().toLowerCase() ?? '';
  if (['', 'snappy', 'zstd', COMPACT_CONTENT_ENCODING].includes(encoding)) return { ok: true };
  return failure('unsupported-encoding', `content encoding is "${clip(encoding)}", not snappy or zstd`);
}

function clip(text: string): string {
  return text.length > 100 ? `${text.slice(0, 100)}…` : text;
}
