import { setTimeout as sleep } from 'node:timers/promises';

import { compress, encode, type SeriesInput } from '@tandem/remote-write';
import type { RemoteWriteClient } from '@tandem/remote-write/client';
import { backoffMs } from '@tandem/runtime/time';

import { seriesName } from '../sink/checker.ts';
import { shopSamples } from './traffic.ts';

interface ReplicaOptions {
  readonly name: string;
  readonly cluster: string;
  /** The time (Unix ms) at which the shop's counters were 0. */
  readonly shopOpenedMs: number;
  readonly client: RemoteWriteClient;
  readonly intervalMs: number;
  /** Scrapes are due at this time (Unix ms) plus multiples of the interval, also after a restart. */
  readonly firstScrapeMs: number;
  /** Called for every sample that Tandem acknowledges. */
  readonly onAcknowledged: (series: string, timestampMs: number) => void;
  /** The replica keeps running after an error. */
  readonly onError: (error: unknown) => void;
}

/** If more scrapes than this are queued, the oldest is dropped and reported. */
const MAX_QUEUED = 64;
/** Prometheus' default. */
const BACKOFF = { firstMs: 30, maxMs: 5000 };

interface Scrape {
  readonly timestampMs: number;
  readonly series: readonly SeriesInput[];
}

/** A minimal stand-in for a Prometheus agent. It scrapes, sends in order and retries until it is acknowledged. */
export class Replica {
  readonly #options: ReplicaOptions;
  readonly #queue: Scrape[] = [];
  #timer: NodeJS.Timeout | undefined;
  #startedMs = Infinity;
  #acknowledgedMs = -Infinity;
  #running = false;
  #sending: Promise<void> | undefined;

  constructor(options: ReplicaOptions) {
    this.#options = options;
  }

  get name(): string {
    return this.#options.name;
  }

  /** The times (Unix ms) of the first scrape since the last start, and of the last acknowledged one. */
  get written(): { readonly fromMs: number; readonly untilMs: number } {
    return { fromMs: this.#startedMs, untilMs: this.#acknowledgedMs };
  }

  start(): void {
    const { firstScrapeMs, intervalMs } = this.#options;
    this.#running = true;
    this.#startedMs = firstScrapeMs + Math.ceil((Date.now() - firstScrapeMs) / intervalMs) * intervalMs;
    this.#schedule(this.#startedMs);
  }

  /** Simulates a crash, discarding queued scrapes. */
  async kill(): Promise<void> {
    this.#running = false;
    clearTimeout(this.#timer);
    this.#queue.length = 0;
    await this.#sending;
  }

  /** Samples carry the time at which their scrape was due, so a timestamp identifies its replica. */
  #schedule(dueMs: number): void {
    if (!this.#running) return;
    const { intervalMs } = this.#options;
    const scrape = (): void => {
      this.#scrape(dueMs);
      this.#schedule(dueMs + intervalMs);
    };
    this.#timer = setTimeout(scrape, Math.max(0, dueMs - Date.now()));
  }

  #scrape(timestampMs: number): void {
    const { cluster, shopOpenedMs, onError } = this.#options;
    const external = [
      { name: '__replica__', value: this.name },
      { name: 'cluster', value: cluster },
    ];
    const series = shopSamples(timestampMs - shopOpenedMs).map(({ labels, value }) => ({
      labels: [...labels, ...external],
      samples: [{ value, timestampMs }],
    }));
    this.#queue.push({ timestampMs, series });
    if (this.#queue.length > MAX_QUEUED) {
      this.#queue.shift();
      onError(new Error(`replica ${this.name}: dropped a scrape because the send queue is full`));
    }
    this.#sending ??= this.#drainQueue().finally(() => {
      this.#sending = undefined;
    });
  }

  /** Sends all queued scrapes in one request, so that the replica keeps up even if Tandem takes seconds to answer. */
  async #drainQueue(): Promise<void> {
    while (this.#queue.length > 0) await this.#send(this.#queue.splice(0));
  }

  async #send(scrapes: readonly Scrape[]): Promise<void> {
    const { client, onError } = this.#options;
    const series = scrapes.flatMap((scrape) => scrape.series);
    const body = compress(encode('v1', series));
    for (let attempt = 0; this.#running; attempt++) {
      const outcome = await client.send({ body, protocol: 'v1', attempt });
      if (outcome.outcome === 'retry') {
        await sleep(outcome.retryAfterMs ?? backoffMs(attempt + 1, BACKOFF));
        continue;
      }
      if (outcome.outcome === 'delivered') for (const scrape of scrapes) this.#acknowledge(scrape);
      else onError(new Error(`replica ${this.name} was refused: ${outcome.status} ${outcome.message}`));
      return;
    }
  }

  #acknowledge(scrape: Scrape): void {
    this.#acknowledgedMs = scrape.timestampMs;
    for (const { labels } of scrape.series) {
      this.#options.onAcknowledged(seriesName(labels, '__replica__'), scrape.timestampMs);
    }
  }
}
