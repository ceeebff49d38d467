// Ingest with a log in an array, and OTLP's requests and answers by OpenTelemetry's own `.proto` files.
import { join } from 'node:path';

import { type OutgoingRecord, topicSettings } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import type { HttpRequest, HttpResponse } from '@tandem/runtime/server';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { ROOT, VirtualClock } from '@tandem/testing';
import protobuf from 'protobufjs';

import { ingestSection, limitSettings } from '../../src/config.ts';
import { createIngest, type Ingest } from '../../src/ingest.ts';
import { SETTINGS, T0 } from '../requests.ts';

export const MESSAGES = new protobuf.Root();
MESSAGES.resolvePath = (_, path) => join(ROOT, 'proto', path);
MESSAGES.loadSync([
  'opentelemetry/proto/collector/metrics/v1/metrics_service.proto',
  'remote_write_v1.proto',
  'remote_write_v2.proto',
]);

const REQUEST = MESSAGES.lookupType('ExportMetricsServiceRequest');

/** Encodes a request that is given as OTLP's JSON. */
export function toProtobuf(json: object): Uint8Array {
  const withBytes = JSON.parse(JSON.stringify(json), (key, value: unknown) =>
    key === 'traceId' || key === 'spanId' ? Buffer.from(value as string, 'hex') : value,
  ) as object;
  return REQUEST.encode(REQUEST.fromObject(withBytes)).finish();
}

export const nanos = (ms: number, rest = 0): string => String(BigInt(ms) * 1_000_000n + BigInt(rest));

export function attributes(texts: Readonly<Record<string, string>>): object[] {
  return Object.entries(texts).map(([key, stringValue]) => ({ key, value: { stringValue } }));
}

export function requestOf(metrics: readonly object[], resource: Readonly<Record<string, string>> = {}): object {
  return { resourceMetrics: [{ resource: { attributes: attributes(resource) }, scopeMetrics: [{ metrics }] }] };
}

export const JSON_TYPE = { 'content-type': 'application/json' };

export class Door {
  readonly records: OutgoingRecord[] = [];
  readonly metrics: Metrics = createMetrics({ version: 'test', processMetrics: false });
  readonly ingest: Ingest;
  failure: Error | undefined;
  readonly #reader = new MemoryLog(new MemoryLogStorage());

  /** @param keys the section `ingest` */
  constructor(keys: object = {}) {
    const config = ingestSection.parse(keys);
    const own = {
      limits: limitSettings(config),
      otlp: config.otlp,
      maxDecodedBytes: config.max_decoded_size,
      maxFutureMs: config.max_future,
    };
    this.ingest = createIngest({
      reader: this.#reader,
      log: {
        partitions: () => Promise.resolve(1),
        append: (records) => {
          if (this.failure !== undefined) return Promise.reject(this.failure);
          this.records.push(...records);
          return Promise.resolve([]);
        },
      },
      settings: { ...SETTINGS, ...own },
      metrics: this.metrics,
      logger: NO_LOGGER,
      clock: new VirtualClock(T0),
      now: () => T0,
    });
  }

  /** Only the limits on series need this. */
  async start(): Promise<this> {
    await this.#reader.createTopics(topicSettings({ prefix: 'tandem.', partitions: 1 }));
    for (const component of this.ingest.components) await component.start(new AbortController().signal);
    return this;
  }

  async stop(): Promise<void> {
    for (const component of this.ingest.components) await component.stop();
  }

  /** Sends bytes or text as they are, and an object as JSON. */
  async post(
    body: Uint8Array | string | object,
    headers: HttpRequest['headers'] = {},
    query = '',
    to = '/v1/metrics',
  ): Promise<HttpResponse> {
    const isBinary = body instanceof Uint8Array;
    const bytes = Buffer.from(isBinary || typeof body === 'string' ? body : JSON.stringify(body));
    const route = this.ingest.routes.find(({ path }) => path === to);
    if (route === undefined) throw new Error('there is no route');
    return route.handler({
      method: 'POST',
      path: route.path,
      params: {},
      query: new URLSearchParams(query),
      remoteAddress: '::1',
      headers: { ...(isBinary ? { 'content-type': 'application/x-protobuf' } : JSON_TYPE), ...headers },
      signal: new AbortController().signal,
      readBody: () => Promise.resolve({ outcome: 'read', bytes }),
    });
  }
}
