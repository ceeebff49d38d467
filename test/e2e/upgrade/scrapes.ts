import { compress, encode, REQUEST_HEADERS } from '@tandem/remote-write';
import { delay, until } from '@tandem/testing';

import { type Sample, type Samples, seriesKey } from '../../harness/data/samples.ts';
import { post } from '../../harness/load/write-request.ts';
import type { Recorder } from '../../harness/servers/recorder.ts';
import { settleAll } from '../../harness/stage/cleanup.ts';

/** `wide` is spread over two shards. The names put samples into both partitions, so that neither is idle. */
export const CLUSTERS = ['prod', 'wide'] as const;
const INTERVAL_MS = 1000;
/** The shortest that dedup allows. */
export const WATERMARK_DELAY_MS = 10_000;
/** The pause between scrapes while they catch up with the clock. */
const SEND_PAUSE_MS = 100;
/** A roll-up needs some twenty scrapes, each of which can take seconds on a busy machine. */
const SEND_TIMEOUT_MS = 240_000;
const SERIES = ['0', '1', '2', '3', '4', '5'].map((id) => ({ __name__: 'scrape_number', id }));

/** The result counts all samples so far, so it shows any that the roll-up's window has lost or doubled. */
export const RULES = `
groups:
  - name: upgrade
    interval: 1s
    rules: [{ record: 'all:samples:count', expr: 'sum(count_over_time(scrape_number[30m]))' }]
`;

export function rollupsIn(store: Recorder, cluster = ''): readonly Sample[] {
  return [...store.samples(cluster).values()].flat();
}

/** Returns the time of the newest scrape that a store has of every series. */
export function deliveredMs(store: Recorder): number {
  const lastOf = (cluster: string): number[] =>
    SERIES.map((labels) => store.samples(cluster).get(seriesKey(labels))?.at(-1)?.timestampMs ?? 0);
  return Math.min(...CLUSTERS.flatMap(lastOf));
}

interface ScrapesOptions {
  /** The number of scrapes that have been sent before. */
  readonly count?: number;
  /** Further clusters that are scraped at the same times. */
  readonly others?: readonly { send(url: string, number: number, timestampMs: number): Promise<void> }[];
  /** The clock of the processes, Unix ms. */
  readonly now?: () => number;
}

/** Numbered scrapes from both replicas of each cluster, and what a store should receive of them. */
export class Scrapes {
  readonly firstMs: number;
  readonly #others: NonNullable<ScrapesOptions['others']>;
  readonly #now: () => number;
  #leastPauseMs = SEND_PAUSE_MS;
  count: number;

  constructor(firstMs: number, { count = 0, others = [], now = Date.now }: ScrapesOptions = {}) {
    this.#others = others;
    this.#now = now;
    this.firstMs = firstMs;
    this.count = count;
  }

  get newestMs(): number {
    return this.#sample(this.count - 1).timestampMs;
  }

  /** The time until the next scrape is due. */
  get pauseMs(): number {
    return Math.max(this.#leastPauseMs, this.newestMs + INTERVAL_MS - this.#now());
  }

  /** Later scrapes come an interval apart, however far they are behind the clock. */
  stopCatchingUp(): void {
    this.#leastPauseMs = INTERVAL_MS;
  }

  /** Replica `a` sends remote write 1.0, and `b` sends 2.0. Pass an earlier number to repeat a scrape. */
  async send(url: string, number = this.count++): Promise<void> {
    await settleAll([
      ...CLUSTERS.map((cluster) => this.#sendOf(cluster, url, number)),
      ...this.#others.map((other) => other.send(url, number, this.#sample(number).timestampMs)),
    ]);
  }

  /** Sends each scrape when it is due, until the condition holds. */
  async sendUntil(url: string, what: string, condition: () => unknown, timeoutMs = SEND_TIMEOUT_MS): Promise<void> {
    let failure: string | undefined;
    const step = async (): Promise<unknown> => {
      await delay(this.pauseMs);
      await this.send(url).catch((error: unknown) => (failure = String(error)));
      return failure === undefined && condition();
    };
    await until(step, { what, timeoutMs, intervalMs: 0, giveUp: () => failure });
  }

  /** Keeps sending, because only further samples move the watermark, until a roll-up covers the scrapes so far. */
  async sendUntilRolledUp(url: string, store: Recorder): Promise<void> {
    const { newestMs } = this;
    const isRolledUp = (): boolean => rollupsIn(store).some(({ timestampMs }) => timestampMs > newestMs);
    await this.sendUntil(url, 'a new roll-up', isRolledUp);
  }

  async untilDelivered(store: Recorder): Promise<void> {
    await until(() => deliveredMs(store) === this.newestMs, { what: 'the newest scrape in the store' });
  }

  /** One cluster's samples, starting with a scrape. */
  expected(from = 0): Samples {
    const samples = Array.from({ length: this.count - from }, (_, index) => this.#sample(from + index));
    return new Map(SERIES.map((labels) => [seriesKey(labels), samples]));
  }

  /** Consecutive results of {@link RULES}. */
  expectedRollups(fromMs: number, length: number): Sample[] {
    return Array.from({ length }, (_, index) => {
      const timestampMs = fromMs + index * 1000;
      const scrapes = Math.floor((timestampMs - this.firstMs) / INTERVAL_MS) + 1;
      return { timestampMs, value: scrapes * SERIES.length * CLUSTERS.length };
    });
  }

  async #sendOf(cluster: string, url: string, number: number): Promise<void> {
    for (const [replica, protocol] of [
      ['a', 'v1'],
      ['b', 'v2'],
    ] as const) {
      const series = SERIES.map(({ __name__, id }) => ({
        labels: Object.entries({ __name__, __replica__: replica, cluster, id }).map(([name, value]) => ({
          name,
          value,
        })),
        samples: [this.#sample(number)],
      }));
      const { status, text } = await post(url, compress(encode(protocol, series)), REQUEST_HEADERS[protocol]);
      if (status !== 204) throw new Error(`cannot send scrape ${number}: ${status} ${text}`);
    }
  }

  #sample(number: number): Sample {
    return { timestampMs: this.firstMs + number * INTERVAL_MS, value: number };
  }
}
