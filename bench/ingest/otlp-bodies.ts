// OTLP requests as a collector batches them from the SDKs of services.
import { join } from 'node:path';
import { gzipSync } from 'node:zlib';

import { ROOT } from '@tandem/testing';
import protobuf from 'protobufjs';

/** Each service sends 98 numbers and two histograms with 13 series each, and gets a `target_info`. */
export const POINTS_PER_SERVICE = 100;
export const SAMPLES_PER_SERVICE = 98 + 2 * 13 + 1;

const BOUNDS = [0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5];

function attributes(texts: Readonly<Record<string, string>>): readonly object[] {
  return Object.entries(texts).map(([key, stringValue]) => ({ key, value: { stringValue } }));
}

function serviceOf(id: number, timeUnixNano: string): object {
  const point = (at: number): object => ({
    attributes: attributes({
      'http.request.method': at % 2 === 0 ? 'GET' : 'POST',
      'http.route': `/api/v1/things${id % 20}/${at}`,
      'http.response.status_code': at % 5 === 0 ? '500' : '200',
      'url.scheme': 'https',
    }),
    startTimeUnixNano: '1700000000000000000',
    timeUnixNano,
  });
  const numbers = Array.from({ length: 14 }, (_, metric) => {
    const dataPoints = Array.from({ length: 7 }, (_, at) => ({ ...point(at), asDouble: id * 31 + metric * at }));
    const data =
      metric % 2 === 0
        ? { gauge: { dataPoints } }
        : { sum: { dataPoints, aggregationTemporality: 2, isMonotonic: true } };
    return { name: `app.server.measure${metric}`, unit: 'By', description: 'A measure of the server.', ...data };
  });
  const bucketCounts = [...BOUNDS, Infinity].map(() => id);
  const dataPoints = [0, 1].map((at) => ({
    ...point(at),
    count: 11 * id,
    sum: id / 7,
    explicitBounds: BOUNDS,
    bucketCounts,
  }));
  const durations = {
    name: 'http.server.request.duration',
    unit: 's',
    histogram: { dataPoints, aggregationTemporality: 2 },
  };
  const resource = attributes({
    'service.name': `service-${id % 20}`,
    'service.instance.id': `pod-${id}`,
    'k8s.namespace.name': 'shop',
    'telemetry.sdk.language': 'go',
  });
  return { resource: { attributes: resource }, scopeMetrics: [{ metrics: [...numbers, durations] }] };
}

/** A time that is replaced in the encoded bytes, which is much cheaper than encoding each push. */
const MARK = 0x1234_5678_9abc_def0n;

/** Returns a function that makes the gzipped requests of one push of all services. */
export function pushesOf(services: number, pointsPerRequest: number): (timeMs: number) => readonly Buffer[] {
  const root = new protobuf.Root();
  root.resolvePath = (_, path) => join(ROOT, 'proto', path);
  const type = root.loadSync('opentelemetry/proto/metrics/v1/metrics.proto').lookupType('MetricsData');
  const batch = pointsPerRequest / POINTS_PER_SERVICE;
  const mark = Buffer.alloc(8);
  mark.writeBigUInt64LE(MARK);
  const templates = Array.from({ length: services / batch }, (_, request) => {
    const resourceMetrics = Array.from({ length: batch }, (_, at) => serviceOf(request * batch + at, String(MARK)));
    return Buffer.from(type.encode(type.fromObject({ resourceMetrics })).finish());
  });
  return (timeMs) =>
    templates.map((template) => {
      const body = Buffer.from(template);
      const nanos = BigInt(timeMs) * 1_000_000n;
      for (let at = body.indexOf(mark); at >= 0; at = body.indexOf(mark, at + 8)) body.writeBigUInt64LE(nanos, at);
      return gzipSync(body, { level: 1 });
    });
}
