import { Buffer } from 'node:buffer';

import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import type { SeriesInput } from '@tandem/remote-write';
import type { PlannedGroup } from '@tandem/rules/groups';
import type { HttpResponse } from '@tandem/runtime/server';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { until } from '@tandem/testing';

import { createFederation, type Federation } from '../../src/federate/federation.ts';
import type { FederationSettings } from '../../src/settings.ts';
import { bodyRecord } from '../body-record.ts';

const TOPIC = 'rollups';
const PARTITIONS = 2;

export interface Writing {
  readonly partition?: number;
  readonly tenant?: string;
}

/** Runs federation on an in-memory log that the test writes to. */
export class Federated {
  readonly storage = new MemoryLogStorage(() => this.nowMs);
  readonly metrics: Metrics = createMetrics({ version: 'test', processMetrics: false });
  readonly log = new MemoryLog(this.storage);
  readonly federation: Federation;
  nowMs: number;
  /** The clock advances by this much each time it is read. */
  tickMs = 0;

  constructor(nowMs: number, settings: Partial<FederationSettings> = {}, groups: readonly PlannedGroup[] = []) {
    this.nowMs = nowMs;
    this.storage.create({ name: TOPIC, partitions: PARTITIONS, policy: 'delete', maxRecordBytes: 1 << 20 });
    this.federation = createFederation({
      log: this.log,
      settings: {
        topic: TOPIC,
        maxDecodedBytes: 1 << 24,
        lookbackMs: 300_000,
        maxSeries: 1000,
        timeoutMs: 10_000,
        externalLabels: [],
        tenantHeader: 'X-Scope-OrgID',
        defaultTenant: 'anonymous',
        ...settings,
      },
      rules: { configured: groups },
      logger: NO_LOGGER,
      metrics: this.metrics,
      now: () => (this.nowMs += this.tickMs),
    });
  }

  async write(series: readonly SeriesInput[], { partition = 0, tenant = 'anonymous' }: Writing = {}): Promise<void> {
    await this.log.append([bodyRecord(series, { topic: TOPIC, partition, tenant, receivedAtMs: this.nowMs })]);
  }

  /** Starts federation and waits until it has caught up. */
  async start(): Promise<this> {
    await this.federation.start();
    await until(() => this.federation.readiness() === undefined, { what: 'all that was recorded' });
    return this;
  }

  async stop(): Promise<void> {
    await this.federation.stop();
    await this.log.close();
  }

  ask(query: string | URLSearchParams, question?: Question): Promise<HttpResponse> {
    return askFederation(this.federation, query, question);
  }

  /** Returns the sorted sample lines for the selectors, without metadata. */
  async lines(...selectors: readonly string[]): Promise<readonly string[]> {
    const { status, body } = await this.ask(
      new URLSearchParams(selectors.map((text): [string, string] => ['match[]', text])),
    );
    if (status !== 200) throw new Error(`${status}: ${textOf(body)}`);
    return textOf(body)
      .split('\n')
      .filter((line) => line !== '' && !line.startsWith('#'))
      .sort();
  }
}

/** Defaults to GET without headers. */
export interface Question {
  readonly method?: string;
  readonly headers?: Readonly<Record<string, string>>;
}

/** Calls the `/federate` handler. */
export function askFederation(
  { route }: Federation,
  query: string | URLSearchParams,
  { method = 'GET', headers = {} }: Question = {},
): Promise<HttpResponse> {
  const response = route.handler({
    method,
    path: route.path,
    params: {},
    query: new URLSearchParams(query),
    headers,
    remoteAddress: '127.0.0.1',
    signal: new AbortController().signal,
    readBody: () => Promise.resolve({ outcome: 'read', bytes: Buffer.alloc(0) }),
  });
  return Promise.resolve(response);
}

export function textOf(body: HttpResponse['body']): string {
  return typeof body === 'string' ? body : new TextDecoder().decode(body);
}

/** Builds a series from its labels, including `__name__`, and pairs of time and value. */
export function seriesOf(
  labels: Readonly<Record<string, string>>,
  samples: readonly (readonly [timestampMs: number, value: number | 'stale'])[],
): SeriesInput {
  return {
    labels: Object.entries(labels).map(([name, value]) => ({ name, value })),
    samples: samples.map(([timestampMs, value]) =>
      value === 'stale' ? { timestampMs, value: 0, stale: true } : { timestampMs, value },
    ),
  };
}
