// Bodies that are small in gzip, and would take much memory or time if nothing bounded them.
import protobuf from 'protobufjs';

import { T0 } from '../requests.ts';
import { attributes, nanos, toProtobuf } from './door.ts';

export interface Bomb {
  readonly name: string;
  /** @param bytes about the limit of the inflated size */
  readonly make: (bytes: number) => Uint8Array | string;
  readonly isJson?: boolean;
  readonly status: number;
  readonly says: RegExp;
}

/** Wraps bytes in fields of these numbers, the outermost first. */
function inside(fields: readonly number[], content: Uint8Array): Uint8Array {
  const wrap = (bytes: Uint8Array, field: number): Uint8Array =>
    protobuf.Writer.create()
      .uint32((field << 3) | 2)
      .bytes(bytes)
      .finish();
  return fields.reduceRight(wrap, content);
}

const repeated = (piece: Uint8Array, bytes: number): Buffer => Buffer.alloc(bytes - (bytes % piece.length), piece);
const EMPTY = inside([1], new Uint8Array());
const METRIC = [1, 2, 2];
const FIELDS = { status: 413, says: /too many fields/u };
const SAMPLES = { status: 413, says: /makes more than \d+ samples/u };
const DEPTH = { status: 400, says: /max depth exceeded/u };

function resourceWith(metric: object, cluster = 'c'): Uint8Array {
  const resource = { attributes: attributes({ 'service.name': 's', cluster }) };
  return toProtobuf({ resourceMetrics: [{ resource, scopeMetrics: [{ metrics: [{ name: 'm', ...metric }] }] }] });
}

export const BOMBS: readonly Bomb[] = [
  { name: 'too many zeros', make: (bytes) => Buffer.alloc(2 * bytes), status: 413, says: /holds more than/u },
  { name: 'millions of resources', make: (bytes) => repeated(EMPTY, bytes), ...FIELDS },
  { name: 'millions of points', make: (bytes) => inside([...METRIC, 9], repeated(EMPTY, bytes)), ...FIELDS },
  {
    name: 'millions of buckets',
    make: (bytes) => inside([...METRIC, 10, 1, 8, 2], Buffer.alloc(bytes, 1)),
    ...FIELDS,
  },
  {
    name: 'thousands of quantiles in each point',
    make: (bytes) => {
      const point = { timeUnixNano: nanos(T0), quantileValues: Array.from({ length: 5000 }, () => ({})) };
      return repeated(resourceWith({ summary: { dataPoints: [point] } }), bytes / 36);
    },
    ...SAMPLES,
  },
  {
    name: 'an hour between the points of each sender',
    make: (bytes) => {
      const dataPoints = Array.from({ length: (bytes / 4e6) ** 2 * 1000 }, (_, at) => ({
        attributes: attributes({ __replica__: String(at >> 1) }),
        timeUnixNano: nanos(at % 2 === 0 ? T0 - 3_600_000 : T0),
      }));
      return resourceWith({ gauge: { dataPoints } });
    },
    ...SAMPLES,
  },
  {
    name: 'a long cluster name for each point',
    make: (bytes) => {
      const point = (at: number): object => ({
        attributes: attributes({ __replica__: String(at % 2) }),
        timeUnixNano: nanos(T0),
      });
      const dataPoints = Array.from({ length: bytes / 4000 }, (_, at) => point(at));
      return resourceWith({ gauge: { dataPoints } }, 'c'.repeat(60_000));
    },
    status: 413,
    says: /inherit too much/u,
  },
  {
    name: 'lists in lists',
    make: () => inside([1, 1, 1, 2, ...Array.from({ length: 500 }, () => [5, 1]).flat()], new Uint8Array()),
    ...DEPTH,
  },
  { name: 'groups in groups', make: (bytes) => Buffer.alloc(bytes, 0x7b), ...DEPTH },
  { name: 'millions of brackets', make: (bytes) => '['.repeat(bytes), isJson: true, ...FIELDS },
  {
    name: 'lists in lists in JSON',
    make: () => {
      const value = `${'{"arrayValue":{"values":['.repeat(50_000)}${']}}'.repeat(50_000)}`;
      return `{"resourceMetrics":[{"resource":{"attributes":[{"value":${value}}]}}]}`;
    },
    isJson: true,
    ...DEPTH,
  },
];
