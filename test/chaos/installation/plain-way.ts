import { encodeCompressed, REQUEST_HEADERS, type SeriesInput } from '@tandem/remote-write';
import { request } from 'undici';

import type { SentSeries } from '../../harness/data/decode-body.ts';
import { HaTracker, type TrackerTimeouts } from '../../harness/judge/store/ha-tracker.ts';
import { type Arrivals, seriesIn } from './arrivals.ts';

/** Forwards all that each cluster's elected replica sends to a store, and nothing else. */
export class PlainWay {
  readonly stored: Arrivals = new Map();
  readonly #writeUrl: string;
  readonly #timeouts: TrackerTimeouts;
  readonly #trackers = new Map<string, HaTracker>();
  #writes: Promise<void> = Promise.resolve();
  #failure: Error | undefined;

  constructor(writeUrl: string, timeouts: TrackerTimeouts) {
    this.#writeUrl = writeUrl;
    this.#timeouts = timeouts;
  }

  electedIn(cluster: string): string | undefined {
    return this.#trackers.get(cluster)?.elected;
  }

  elect(cluster: string, replica: string): void {
    this.#trackers.get(cluster)?.elect(replica, Date.now());
  }

  /** Takes a request. It belongs to its sender's cluster, whatever labels its series have. */
  take(cluster: string, replica: string, sent: readonly SentSeries[]): void {
    const arrivedAtMs = Date.now();
    const tracker = this.#trackers.get(cluster) ?? new HaTracker(this.#timeouts);
    this.#trackers.set(cluster, tracker);
    if (!tracker.passes(replica, arrivedAtMs)) return;
    const inOrder: SeriesInput[] = [];
    for (const { labels, samples } of sent) {
      const series = seriesIn(this.stored, labels);
      for (const sample of samples) {
        // The stores that have an HA tracker refuse only the late sample, but Prometheus would refuse its request.
        if (sample.timestampMs <= (series.samples.at(-1)?.timestampMs ?? -Infinity)) continue;
        series.samples.push({ ...sample, arrivedAtMs });
        const pairs = Object.entries(series.labels).map(([name, value]) => ({ name, value }));
        inOrder.push({ labels: pairs, samples: [sample] });
      }
    }
    this.#writes = this.#writes
      .then(() => this.#write(inOrder))
      .catch((cause: unknown) => {
        this.#failure ??= new Error("cannot write to the plain way's store", { cause });
      });
  }

  /** Waits for the writes so far. Throws if any has failed, because the comparison is then worth nothing. */
  async flush(): Promise<void> {
    await this.#writes;
    if (this.#failure !== undefined) throw this.#failure;
  }

  async #write(series: readonly SeriesInput[]): Promise<void> {
    const { statusCode, body } = await request(this.#writeUrl, {
      method: 'POST',
      headers: REQUEST_HEADERS.v1,
      body: encodeCompressed(series),
      signal: AbortSignal.timeout(60_000),
    });
    const text = await body.text();
    if (statusCode >= 300) throw new Error(`${statusCode} ${text}`);
  }
}
