import { delay } from '@tandem/testing';

import { post } from '../../harness/load/write-request.ts';
import { CALM_MS, FLOOD_MS, GROWTH_MS, INTERVAL_MS, LOUD } from './plan.ts';
import { FloodRequest, PER_REQUEST, requestOf, steadySeries } from './series.ts';

const TARGETS = 30;
/** A replica has at most this many requests under way, like the shards of Prometheus' queue. */
const SHARDS = 6;
/** Each replica scrapes this long after the first. */
const REPLICAS = { a: 0, b: 7500 };

export interface PairOptions {
  readonly url: string;
  readonly tenant: string;
  readonly cluster: string;
  readonly startMs: number;
  /** How far the loud tenant grows. */
  readonly series: number;
}

/** Sends what a Prometheus pair would. It falls behind if Tandem is slow, and repeats a request until it is taken. */
export class SendingPair {
  readonly #options: PairOptions;
  readonly #shards: Promise<void>[];
  #isOver = false;

  constructor(options: PairOptions) {
    this.#options = options;
    this.#shards = Object.entries(REPLICAS).flatMap(([replica, offsetMs]) =>
      Array.from({ length: SHARDS }, (_, shard) => this.#runShard(replica, offsetMs, shard)),
    );
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await Promise.all(this.#shards);
  }

  async #runShard(replica: string, offsetMs: number, shard: number): Promise<void> {
    const { tenant, cluster, startMs } = this.#options;
    const external = { cluster, __replica__: replica };
    const floods = tenant === LOUD ? FloodRequest.all(external) : [];
    for (let scrape = shard; !this.#isOver; scrape += SHARDS) {
      const target = scrape % TARGETS;
      const elapsedMs = offsetMs + (scrape * INTERVAL_MS) / TARGETS;
      const timestampMs = startMs + elapsedMs;
      await delay(Math.max(0, timestampMs - Date.now()));

      const series = steadySeries(target, elapsedMs / 1000);
      if (target === 0 && tenant !== LOUD) {
        // Every round begins a page, which names the time of its cause.
        const since = timestampMs - offsetMs;
        const probe = { __name__: 'probe_failed', job: 'apiserver', instance: '0000' };
        series.unshift([{ ...probe, since: String(since) }, 1]);
      }
      // The sender keeps Prometheus' order within a scrape: first the samples, then the stale markers, and last `up`.
      await this.#send(requestOf(series.slice(0, -1), external, timestampMs));
      const flood = floods[target % floods.length];
      const live = this.#batchesAt(elapsedMs);
      const batches = Math.max(live, this.#batchesAt(elapsedMs - INTERVAL_MS));
      for (let batch = target; flood !== undefined && batch < batches; batch += TARGETS)
        await this.#send(flood.of(target, batch, batch < live ? 1 : 'stale', timestampMs));
      await this.#send(requestOf(series.slice(-1), external, timestampMs));
    }
  }

  #batchesAt(elapsedMs: number): number {
    const floodedMs = elapsedMs - CALM_MS;
    if (floodedMs < 0 || floodedMs >= FLOOD_MS) return 0;
    return Math.ceil((Math.min(1, floodedMs / GROWTH_MS) * this.#options.series) / PER_REQUEST);
  }

  async #send(body: Uint8Array): Promise<void> {
    const { url, tenant } = this.#options;
    while (!this.#isOver) {
      const response = await post(url, body, { 'X-Scope-OrgID': tenant }).catch(() => undefined);
      if (response !== undefined && response.status < 500) return;
      await delay(1000);
    }
  }
}
