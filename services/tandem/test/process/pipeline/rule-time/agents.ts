// Senders without a replica label, whose requests go through ingest. Each sample's value is the second of its scrape.
import { createIngest } from '@tandem/ingest';
import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { MemoryLog, MemoryLogStorage } from '@tandem/log/memory';
import { clusterKey } from '@tandem/records';
import { compress, encode, REQUEST_HEADERS, type SeriesInput } from '@tandem/remote-write';
import { createMetrics, NO_LOGGER } from '@tandem/runtime/telemetry';
import { SYSTEM_CLOCK } from '@tandem/runtime/time';

import { configFromText } from '../../../../src/setup/config/load.ts';
import { ingestSettings } from '../../../../src/setup/config/service-settings.ts';
import { START_MS } from './senders.ts';

export const SCRAPE_INTERVAL = 15;
const PARTITIONS = 3;
const PATH = '/api/v1/write';

export type Labels = Readonly<Record<string, string>>;

export interface Agent {
  /** Returns the requests of the scrape at a second. */
  readonly scrape: (at: number) => readonly (readonly SeriesInput[])[];
  /** The query of its URL, such as `cluster=prod`. */
  readonly query?: string;
  /** The second of its first scrape. */
  readonly from?: number;
  /** Returns the second at which a scrape reaches ingest. */
  readonly arrival?: (scraped: number) => number;
}

/** Returns one sample for each of some metrics. */
export function scraped(at: number, labels: Labels, metrics: readonly string[], stale = false): SeriesInput[] {
  return metrics.map((metric) => ({
    labels: Object.entries({ __name__: metric, ...labels })
      .map(([name, value]) => ({ name, value }))
      .toSorted((a, b) => (a.name < b.name ? -1 : 1)),
    samples: [{ timestampMs: START_MS + at * 1000, value: at, stale }],
  }));
}

/** The partition in which a command about a cluster takes effect. */
export function homeOf(cluster: string): number {
  return partitionOf(clusterKey('anonymous', cluster), PARTITIONS);
}

/** Delivers the requests of some agents to an ingest. */
export class Agents {
  readonly #queues: { readonly agent: Agent; next: number }[];
  #records: OutgoingRecord[] = [];
  #seconds = 0;
  readonly #dedup: object;
  #ingest: ReturnType<typeof createIngest>;

  /** @param dedup that section of the configuration */
  constructor(agents: readonly Agent[], dedup: object = {}) {
    this.#dedup = dedup;
    this.#ingest = this.#start();
    this.#queues = agents.map((agent) => ({ agent, next: agent.from ?? 1 }));
  }

  restartIngest(): void {
    this.#ingest = this.#start();
  }

  /** Returns the records that ingest has written since the last call. */
  readonly arrivals = async (seconds: number): Promise<readonly OutgoingRecord[]> => {
    this.#seconds = seconds;
    this.#records = [];
    for (const queue of this.#queues) {
      const { scrape, arrival = (at: number): number => at } = queue.agent;
      for (; arrival(queue.next) <= seconds; queue.next += SCRAPE_INTERVAL)
        for (const series of scrape(queue.next)) await this.#send(series, queue.agent);
    }
    return this.#records;
  };

  #start(): ReturnType<typeof createIngest> {
    const append = (records: readonly OutgoingRecord[]): Promise<never[]> => {
      this.#records.push(...records);
      return Promise.resolve([]);
    };
    return createIngest({
      log: { partitions: () => Promise.resolve(PARTITIONS), append },
      reader: new MemoryLog(new MemoryLogStorage()),
      settings: ingestSettings(configFromText(JSON.stringify({ dedup: this.#dedup }))),
      metrics: createMetrics({ version: 'test', processMetrics: false }),
      logger: NO_LOGGER,
      clock: SYSTEM_CLOCK,
      now: () => START_MS + this.#seconds * 1000,
    });
  }

  async #send(series: readonly SeriesInput[], { query }: Agent): Promise<void> {
    const route = this.#ingest.routes.find(({ path }) => path === PATH);
    const response = await route?.handler({
      method: 'POST',
      path: PATH,
      params: {},
      query: new URLSearchParams(query),
      remoteAddress: '127.0.0.1',
      headers: REQUEST_HEADERS.v1,
      signal: new AbortController().signal,
      readBody: () => Promise.resolve({ outcome: 'read', bytes: Buffer.from(compress(encode('v1', series))) }),
    });
    if (response?.status !== 204) throw new Error(`cannot write: ${String(response?.body)}`);
  }
}
