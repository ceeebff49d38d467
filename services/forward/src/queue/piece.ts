import type { LogRecord } from '@tandem/log';
import { decodeDedupedHeaders, encodeDedupedHeaders, HEADER } from '@tandem/records';
import { declaredLength, type Failure, inflate, merge, scan, throwIfNoMemory } from '@tandem/remote-write';

import type { Body } from '../prepare/preparer.ts';
import type { Share } from './share.ts';

/** A prepared body, or a part of one. A request consists of one or more pieces. */
export interface Piece extends Body {
  readonly source: LogRecord;
  readonly share: Share;
}

export interface Size {
  readonly samples: number;
  /** Uncompressed. */
  readonly bytes: number;
}

export function sizeOf(pieces: readonly Body[]): Size {
  const size = { samples: 0, bytes: 0 };
  for (const { body, samples } of pieces) {
    size.samples += samples;
    size.bytes += declaredLength(body) ?? body.length;
  }
  return size;
}

export function add(a: Size, b: Size): Size {
  return { samples: a.samples + b.samples, bytes: a.bytes + b.bytes };
}

export function fits(size: Size, limit: Size): boolean {
  return size.samples <= limit.samples && size.bytes <= limit.bytes;
}

/** Merges pieces of one protocol into a compressed body. Returns `undefined` if one of several is damaged. */
export function join(pieces: readonly Body[]): Body | undefined {
  const protocol = pieces[0]?.protocol ?? 'v1';
  const merged = merge(
    protocol,
    pieces.map(({ body }) => body),
  );
  if (merged.ok) return { body: merged.block, protocol, samples: sizeOf(pieces).samples };
  throwIfNoMemory(merged.problem);
  return undefined;
}

/** Runs an operation on an uncompressed body. Returns `undefined` if that is damaged. */
export function readBody<Result extends { readonly ok: true }>(
  { body, protocol }: Body,
  read: (protocol: Body['protocol'], data: Uint8Array) => Result | Failure,
): Result | undefined {
  const inflated = inflate(body, Infinity, (data) => read(protocol, data));
  const result = inflated.ok ? inflated.value : inflated;
  if (result.ok) return result;
  throwIfNoMemory(result.problem);
  return undefined;
}

/** Only the time span of the scan is used. */
const ANY_LABELS = { clusterLabel: 'cluster', replicaLabel: '__replica__' };

/** Returns the piece's source record with the piece as its value, and headers that describe it. */
export function asRecord({ source, body, protocol, samples }: Omit<Piece, 'share'>): LogRecord {
  const decoded = decodeDedupedHeaders(source.headers);
  const result = readBody({ body, protocol, samples }, (_, data) => scan(protocol, data, ANY_LABELS));
  if (!decoded.ok || result === undefined) return source;
  const { span: _span, encoding: _encoding, ...kept } = decoded.headers;
  const { minTimestampMs = 0, maxTimestampMs = 0 } = result.summary;
  const headers = encodeDedupedHeaders({
    ...kept,
    protocol: protocol === 'v1' ? '1.0' : '2.0',
    samples,
    ...(samples === 0 ? {} : { span: { minTimestampMs, maxTimestampMs } }),
  });
  const tenant = source.headers[HEADER.targetTenant];
  const routed = tenant === undefined ? {} : { [HEADER.targetTenant]: tenant };
  return { ...source, value: body, headers: { ...headers, ...routed, [HEADER.relabeled]: 'true' } };
}
