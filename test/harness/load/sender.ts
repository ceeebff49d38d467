import { compress, encode, type Protocol, REQUEST_HEADERS, type SeriesInput } from '@tandem/remote-write';
import { delay, type Random } from '@tandem/testing';
import type { Pool } from 'undici';

import { REPLICA_LABEL } from '../data/samples.ts';
import { seriesName, type Source, type TracedSample } from '../data/traced-samples.ts';
import type { SentLedger } from './ledger.ts';
import { SCRAPE_INTERVAL_MS } from './scraper.ts';

const FIRST_BACKOFF_MS = 30;
const LONGEST_BACKOFF_MS = 500;
/** A request is resent after this time, even though the first attempt may still succeed. */
const ANSWER_TIMEOUT_MS = 4000;
/** A sender starts with this many scrapes of each target, which show the interval. No request holds more. */
const BATCH_SCRAPES = 3;

export interface SenderOptions {
  readonly name: string;
  readonly job: string;
  readonly protocol: Protocol;
  readonly sources: readonly Source[];
  /** Each attempt picks one at random, as a load balancer would. */
  readonly targets: readonly Pool[];
  readonly random: Random;
  readonly ledger: SentLedger;
  /** The time between requests. The sender has as many targets as it takes to scrape one for each request. */
  readonly intervalMs: number;
  /** The time at which the counters were 0. */
  readonly zeroMs: number;
}

/**
 * Sends like a Prometheus shard: one request at a time, retried until it gets a 2xx or 4xx. It scrapes its targets in
 * turn, each once a second, and sends what it scraped during an outage afterwards. Series, replica and timestamp
 * identify each sample, and its value confirms them.
 */
export class Sender {
  readonly #options: SenderOptions;
  readonly #targets: number;
  readonly #firstMs: number;
  /** The number of the next scrape, counted over all targets. */
  #scrape = 0;
  #untilMs = Infinity;
  #crashed = false;
  #running: Promise<void> = Promise.resolve();

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#targets = Math.ceil(SCRAPE_INTERVAL_MS / options.intervalMs);
    this.#firstMs = Date.now() - BATCH_SCRAPES * SCRAPE_INTERVAL_MS - options.random.between(0, SCRAPE_INTERVAL_MS);
  }

  /** After a crash, the scrapes in between are lost. */
  start(): void {
    while (this.#crashed && this.#timeOf(this.#scrape) < Date.now()) this.#scrape++;
    this.#untilMs = Infinity;
    this.#crashed = false;
    this.#running = this.#run();
  }

  /** Stops scraping and waits until everything scraped is acknowledged. */
  async stop(): Promise<void> {
    this.#untilMs = Date.now();
    await this.#running;
  }

  /** Stops without retrying the request in flight. */
  async crash(): Promise<void> {
    this.#crashed = true;
    await this.#running;
  }

  async #run(): Promise<void> {
    const { ledger, protocol } = this.#options;
    while (!this.#crashed && this.#timeOf(this.#scrape) <= this.#untilMs) {
      const { samples, input } = this.#requestOf(this.#takeScrapes());
      ledger.sent(samples);
      await this.#deliver(compress(encode(protocol, input)), samples);
      await delay(Math.max(0, this.#timeOf(this.#scrape) - Date.now()));
    }
  }

  #timeOf(scrape: number): number {
    return this.#firstMs + Math.floor((scrape * SCRAPE_INTERVAL_MS) / this.#targets);
  }

  /** Takes the next scrape and the backlog behind it. Returns their timestamps by target. */
  #takeScrapes(): ReadonlyMap<number, readonly number[]> {
    const timesMs = new Map<number, readonly number[]>();
    const end = this.#scrape + BATCH_SCRAPES * this.#targets;
    const dueMs = Math.min(Date.now(), this.#untilMs);
    do {
      const target = this.#scrape % this.#targets;
      timesMs.set(target, [...(timesMs.get(target) ?? []), this.#timeOf(this.#scrape++)]);
    } while (this.#scrape < end && this.#timeOf(this.#scrape) <= dueMs);
    return timesMs;
  }

  #requestOf(scrapes: ReadonlyMap<number, readonly number[]>): {
    readonly samples: readonly TracedSample[];
    readonly input: readonly SeriesInput[];
  } {
    const all = [...scrapes].flatMap(([target, timesMs]) =>
      this.#options.sources.flatMap((source) => {
        const taken = timesMs.map((timestampMs) => ({ timestampMs, value: this.#valueAt(timestampMs, source) }));
        return source.series.map((name) => ({ source, target, series: `${name}-of-${target}`, taken }));
      }),
    );
    return {
      samples: all.flatMap(({ source: { pair }, series, taken }) =>
        taken.map((one) => ({ series: seriesName(pair?.cluster, series), replica: pair?.replica ?? '', ...one })),
      ),
      input: all.map(({ source, target, series, taken }) => ({
        labels: labelsOf(source, this.#options.job, target, series),
        samples: taken,
      })),
    };
  }

  /** Returns a counter value whose last digit identifies the replica. */
  #valueAt(timestampMs: number, { pair }: Source): number {
    const digit = pair === undefined ? 9 : (pair.replica.charCodeAt(0) - 97) % 9;
    return (timestampMs - this.#options.zeroMs) * 10 + digit;
  }

  async #deliver(body: Uint8Array, samples: readonly TracedSample[]): Promise<void> {
    const { ledger, name } = this.#options;
    for (let backoffMs = FIRST_BACKOFF_MS; ; backoffMs = Math.min(backoffMs * 2, LONGEST_BACKOFF_MS)) {
      const answer = await this.#post(body);
      if (answer.status >= 200 && answer.status < 300) {
        ledger.acknowledged(samples);
        return;
      }
      if (answer.status >= 400 && answer.status < 500) {
        ledger.refused(name, `${answer.status} ${answer.text}`);
        return;
      }
      if (this.#crashed) return;
      ledger.repeated();
      await delay(backoffMs);
    }
  }

  /** The status is 0 if no response came. */
  async #post(body: Uint8Array): Promise<{ readonly status: number; readonly text: string }> {
    const { protocol, targets, random } = this.#options;
    try {
      const response = await random.pick(targets).request({
        method: 'POST',
        path: '/api/v1/write',
        headers: REQUEST_HEADERS[protocol],
        body,
        headersTimeout: ANSWER_TIMEOUT_MS,
        bodyTimeout: ANSWER_TIMEOUT_MS,
      });
      return { status: response.statusCode, text: await response.body.text() };
    } catch (error) {
      return { status: 0, text: String(error) };
    }
  }
}

function labelsOf({ pair }: Source, job: string, target: number, series: string): SeriesInput['labels'] {
  return [
    { name: '__name__', value: 'chaos_total' },
    { name: 'instance', value: String(target) },
    { name: 'job', value: job },
    { name: 'series', value: series },
    ...(pair === undefined
      ? []
      : [
          { name: 'cluster', value: pair.cluster },
          { name: REPLICA_LABEL, value: pair.replica },
        ]),
  ];
}
