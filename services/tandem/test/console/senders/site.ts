// Simulated Prometheus servers that write to two real instances of ingest, in virtual time.
import type { Instance } from '@tandem/admin/status/instances';
import { MetricSampler } from '@tandem/admin/status/reported-metrics';
import { instanceOf } from '@tandem/admin/test/reports';
import { createIngest } from '@tandem/ingest';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { compress, encode, type Protocol, REQUEST_HEADERS, type SeriesInput } from '@tandem/remote-write';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { VirtualClock } from '@tandem/testing';

import { configFromText } from '../../../src/setup/config/load.ts';
import { ingestSettings } from '../../../src/setup/config/service-settings.ts';

type Labels = Readonly<Record<string, string>>;

export interface Server {
  /** Its external labels. */
  readonly labels: Labels;
  /** Each is an instance, or all labels of a target. */
  readonly targets?: readonly (string | Labels)[];
  /** All times are seconds. */
  readonly interval?: number;
  /** The time of every target's first scrape. By default it depends on the server and the target. */
  readonly offset?: number;
  readonly from?: number;
  readonly until?: number;
  /** The values of each target's metrics. */
  readonly metrics?: Readonly<Record<string, number>>;
  readonly address?: string;
  readonly query?: string;
  readonly headers?: Labels;
  readonly protocol?: Protocol;
}

export const nodes = (prefix: string, count: number): string[] =>
  Array.from({ length: count }, (_, at) => `${prefix}-${at}:9100`);

const FLUSH_SECONDS = 5;
const REPORT_SECONDS = 3;

/** The servers take turns at the instances, so the two of a pair never reach the same one. */
export class Site {
  readonly #servers: readonly Server[];
  readonly #startMs: number;
  readonly #ingests;
  #second = 0;
  #instances: readonly Instance[] = [];

  constructor(servers: readonly Server[], startMs = 1_700_000_000_000, config = '') {
    this.#servers = servers;
    this.#startMs = startMs;
    const settings = ingestSettings(configFromText(config));
    const log = { partitions: () => Promise.resolve(1), append: () => Promise.resolve([]) };
    this.#ingests = [0, 1].map(() => {
      const metrics = createMetrics({ version: 'test', processMetrics: false });
      const options = { log, settings, metrics, logger: NO_LOGGER, clock: new VirtualClock(startMs) };
      const { routes } = createIngest({
        reader: new MemoryLog(new MemoryLogStorage()),
        ...options,
        now: () => this.#nowMs,
      });
      return { routes, sampler: new MetricSampler(metrics, startMs) };
    });
  }

  get #nowMs(): number {
    return this.#startMs + this.#second * 1000;
  }

  /** Lets a second pass, and returns the latest reports. */
  async advance(): Promise<readonly Instance[]> {
    this.#second++;
    if (this.#second % FLUSH_SECONDS === 0) await Promise.all(this.#servers.map((one, at) => this.#flush(one, at)));
    if (this.#second % REPORT_SECONDS !== 0) return this.#instances;
    const reported = await Promise.all(this.#ingests.map(({ sampler }) => sampler.sample(this.#nowMs)));
    return (this.#instances = reported.map((metrics) => instanceOf({}, { metrics })));
  }

  async #flush(server: Server, index: number): Promise<void> {
    const { protocol = 'v1', query = '', headers } = server;
    const series = this.#scraped(server, index);
    if (series.length === 0) return;
    const path = '/api/v1/write';
    const route = this.#ingests[index % 2]?.routes.find((one) => one.path === path);
    const response = await route?.handler({
      method: 'POST',
      path,
      params: {},
      query: new URLSearchParams(query),
      remoteAddress: server.address ?? '127.0.0.1',
      headers: { ...REQUEST_HEADERS[protocol], ...headers },
      signal: new AbortController().signal,
      readBody: () => Promise.resolve({ outcome: 'read', bytes: Buffer.from(compress(encode(protocol, series))) }),
    });
    if (response?.status !== 204) throw new Error(`cannot write: ${String(response?.body)}`);
  }

  #scraped(server: Server, index: number): readonly SeriesInput[] {
    const {
      targets = nodes('node', 20),
      interval = 15,
      metrics = { load: 1, up: 1 },
      from = 0,
      until = Infinity,
    } = server;
    return targets.flatMap((target, at) => {
      const offset = server.offset ?? (((at + 1) * 7919 + index * 104_729) % (interval * 1000)) / 1000;
      const second = Math.ceil((this.#second - FLUSH_SECONDS - offset) / interval) * interval + offset;
      if (second < from || second >= Math.min(until, this.#second)) return [];
      const own = typeof target === 'string' ? { instance: target } : target;
      return Object.entries(metrics).map(([metric, value]) => ({
        labels: Object.entries({ __name__: metric, job: 'node', ...server.labels, ...own })
          .sort(([a], [b]) => (a < b ? -1 : 1))
          .map(([name, text]) => ({ name, value: text })),
        samples: [{ timestampMs: this.#startMs + Math.round(second * 1000), value }],
      }));
    });
  }
}
