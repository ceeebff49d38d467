// The messages of `proto/opentelemetry`, as both decoders return them. Fields that no series needs are not listed.
import protobuf, { type INamespace, type Long, type Type } from 'protobufjs/light.js';

import { type Refusal, refuse } from '../refusal.ts';
import { DESCRIPTOR } from './generated/descriptor.ts';

/** Returns a message type with decoders of its own. */
export function loadType(name: 'ExportMetricsServiceRequest' | 'ExportMetricsServiceResponse'): Type {
  const root = protobuf.Root.fromJSON(JSON.parse(DESCRIPTOR) as INamespace);
  return root.resolveAll().lookupType(name);
}

/** Ends the work on a request that is refused as a whole. */
export class RefusedRequest extends Error {
  readonly refusal: Refusal;

  constructor(...reasons: Parameters<typeof refuse>) {
    super(reasons[2]);
    this.refusal = refuse(...reasons);
  }
}

/** The remedy for every request that is too large. */
export const SMALLER_BATCHES = 'send smaller batches (send_batch_max_size in the Collector)';

/** Protobuf yields a `Long`, and JSON a `bigint`. */
export type Int64 = Long | bigint;

/** Returns the nearest double. */
export function toNumber(value: Int64 | number): number {
  if (typeof value !== 'object') return Number(value);
  return (value.unsigned ? value.high >>> 0 : value.high) * 2 ** 32 + (value.low >>> 0);
}

/** Truncates nanoseconds to milliseconds. A double cannot hold the former, so 2³² is split into 4294e6 + 967296. */
export function toMs(nanos: Int64): number {
  if (typeof nanos === 'bigint') return Number(nanos / 1_000_000n);
  const high = nanos.high >>> 0;
  return high * 4294 + Math.floor((high * 967_296 + (nanos.low >>> 0)) / 1e6);
}

export interface ResourceMetrics {
  readonly resource: { readonly attributes: readonly KeyValue[] } | null;
  readonly scopeMetrics: readonly ScopeMetrics[];
}

export interface ScopeMetrics {
  readonly scope: { readonly name: string; readonly version: string; readonly attributes: readonly KeyValue[] } | null;
  readonly schemaUrl: string;
  readonly metrics: readonly Metric[];
}

export interface KeyValue {
  readonly key: string;
  readonly value: AnyValue | null;
}

/** `value` names the field that is set. */
export type AnyValue =
  | { readonly value: undefined }
  | { readonly value: 'stringValue'; readonly stringValue: string }
  | { readonly value: 'boolValue'; readonly boolValue: boolean }
  | { readonly value: 'intValue'; readonly intValue: Int64 & { toString(): string } }
  | { readonly value: 'doubleValue'; readonly doubleValue: number }
  | { readonly value: 'bytesValue'; readonly bytesValue: Buffer }
  | { readonly value: 'arrayValue'; readonly arrayValue: { readonly values: readonly AnyValue[] } }
  | { readonly value: 'kvlistValue'; readonly kvlistValue: { readonly values: readonly KeyValue[] } };

/** At most one kind of data is set. */
export interface Metric {
  readonly name: string;
  readonly description: string;
  readonly unit: string;
  readonly gauge: Data<NumberPoint> | null;
  readonly sum: (Data<NumberPoint> & { readonly isMonotonic: boolean }) | null;
  readonly histogram: Data<HistogramPoint> | null;
  readonly exponentialHistogram: Data<ExponentialPoint> | null;
  readonly summary: Data<SummaryPoint> | null;
}

export interface Data<Kind extends Point> {
  readonly dataPoints: readonly Kind[];
  /** Gauges and summaries have none. */
  readonly aggregationTemporality?: number;
}

export interface Point {
  readonly attributes: readonly KeyValue[];
  readonly startTimeUnixNano: Int64;
  readonly timeUnixNano: Int64;
  readonly flags: number;
}

/** The field that is set is an own property. The other is 0. */
export interface NumberValue {
  readonly asDouble: number;
  readonly asInt: Int64;
}

export interface NumberPoint extends Point, NumberValue {
  readonly exemplars: readonly Exemplar[];
}

export interface Distribution extends Point {
  readonly count: Int64;
  /** A histogram has a sum only if this is an own property. */
  readonly sum: number;
}

export interface HistogramPoint extends Distribution {
  readonly bucketCounts: readonly Int64[];
  readonly explicitBounds: readonly number[];
  readonly exemplars: readonly Exemplar[];
}

export interface ExponentialPoint extends Distribution {
  readonly scale: number;
  readonly zeroCount: Int64;
  /** It is 0 if the sender has set none. */
  readonly zeroThreshold: number;
  readonly positive: Buckets | null;
  readonly negative: Buckets | null;
  readonly exemplars: readonly Exemplar[];
}

export interface Buckets {
  readonly offset: number;
  readonly bucketCounts: readonly (Int64 | number)[];
}

export interface SummaryPoint extends Distribution {
  readonly quantileValues: readonly { readonly quantile: number; readonly value: number }[];
}

export interface Exemplar extends NumberValue {
  readonly filteredAttributes: readonly KeyValue[];
  readonly timeUnixNano: Int64;
  readonly traceId: ArrayLike<number>;
  readonly spanId: ArrayLike<number>;
}
