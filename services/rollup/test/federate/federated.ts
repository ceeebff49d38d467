import { Buffer } from 'node:buffer';

import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import type { SeriesInput } from '@tandem/remote-write';
import type { PlannedGroup } from '@tandem/rules/groups';
import type { MemoryBudget } from '@tandem/runtime/memory';
import type { HttpResponse } from '@tandem/runtime/server';
import { createMetrics, type Metrics, NO_LOGGER } from '@tandem/runtime/telemetry';

import { createFederation, type Federation } from '../../src/federate/federation.ts';
import type { FederationSettings } from '../../src/settings.ts';
import { bodyRecord } from '../body-record.ts';

const PARTITIONS = 2;

export const SETTINGS: FederationSettings = {
  topics: { deduped: 'deduped', rollups: 'rollups' },
  warm: [],
  maxDecodedBytes: 1 << 24,
  lookbackMs: 300_000,
  maxSeries: Infinity,
  timeoutMs: 60_000,
  externalLabels: [],
  tenantHeader: 'X-Scope-OrgID',
  defaultTenant: 'anonymous',
};

export interface Writing {
  readonly topic?: keyof FederationSettings['topics'];
  readonly headers?: Readonly<Record<string, string>>;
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

  constructor(
    nowMs: number,
    settings: Partial<FederationSettings> = {},
    groups: readonly PlannedGroup[] = [],
    budget?: MemoryBudget,
  ) {
    this.nowMs = nowMs;
    for (const name of Object.values(SETTINGS.topics))
      this.storage.create({ name, partitions: PARTITIONS, policy: 'delete', maxRecordBytes: 1 << 20 });
    this.federation = createFederation({
      log: this.log,
      settings: { ...SETTINGS, ...settings },
      rules: { configured: groups },
      ...(budget && { budget }),
      logger: NO_LOGGER,
      metrics: this.metrics,
      now: () => this.nowMs,
    });
  }

  async write(series: readonly SeriesInput[], writing: Writing = {}): Promise<void> {
    const { topic = 'deduped', partition = 0, tenant = 'anonymous', headers } = writing;
    const record = bodyRecord(series, { topic, partition, tenant, receivedAtMs: this.nowMs });
    await this.log.append([{ ...record, headers: { ...record.headers, ...headers } }]);
  }

  async start(): Promise<this> {
    await this.federation.start();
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
  lines(...selectors: readonly string[]): Promise<readonly string[]> {
    return this.linesOf(SETTINGS.defaultTenant, selectors);
  }

  async linesOf(tenant: string, selectors: readonly string[]): Promise<readonly string[]> {
    const query = new URLSearchParams(selectors.map((text): [string, string] => ['match[]', text]));
    const { status, body } = await this.ask(query, { headers: { 'x-scope-orgid': tenant } });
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
