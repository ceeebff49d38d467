import { compress, encode, type Protocol, REQUEST_HEADERS, type SeriesInput } from '@tandem/remote-write';
import { delay, type Random } from '@tandem/testing';
import type { Pool } from 'undici';

import { REPLICA_LABEL } from '../data/samples.ts';
import { seriesName, type Source, type TracedSample } from '../data/traced-samples.ts';
import type { SentLedger } from './ledger.ts';

const FIRST_BACKOFF_MS = 30;
const LONGEST_BACKOFF_MS = 500;
/** A request is resent after this time, even though the first attempt may still succeed. */
const ANSWER_TIMEOUT_MS = 4000;

export interface SenderOptions {
  readonly name: string;
  readonly protocol: Protocol;
  readonly sources: readonly Source[];
  /** Each attempt picks one at random, as a load balancer would. */
  readonly targets: readonly Pool[];
  readonly random: Random;
  readonly ledger: SentLedger;
  /** The minimum time between requests. */
  readonly intervalMs: number;
}

interface Counter {
  readonly source: Source;
  readonly series: string;
  count: number;
}

/**
 * Sends like a Prometheus shard: one request at a time, retried until it gets a 2xx or 4xx. Series, replica and
 * timestamp identify each sample, and its value confirms them.
 */
export class Sender {
  readonly #options: SenderOptions;
  readonly #counters: readonly Counter[];
  #lastMs = 0;
  #stopping = false;
  #crashed = false;
  #running: Promise<void> = Promise.resolve();

  constructor(options: SenderOptions) {
    this.#options = options;
    this.#counters = options.sources.flatMap((source) => source.series.map((series) => ({ source, series, count: 0 })));
  }

  start(): void {
    this.#stopping = false;
    this.#crashed = false;
    this.#running = this.#run();
  }

  /** Stops sending and waits until everything sent is acknowledged. */
  async stop(): Promise<void> {
    this.#stopping = true;
    await this.#running;
  }

  /** Stops without retrying the request in flight. */
  async crash(): Promise<void> {
    this.#crashed = true;
    await this.stop();
  }

  async #run(): Promise<void> {
    const { ledger, protocol, intervalMs } = this.#options;
    while (!this.#stopping) {
      const { samples, input } = this.#nextRequest();
      ledger.sent(samples);
      const began = performance.now();
      await this.#deliver(compress(encode(protocol, input)), samples);
      await delay(Math.max(0, intervalMs - (performance.now() - began)));
    }
  }

  #nextRequest(): { readonly samples: readonly TracedSample[]; readonly input: readonly SeriesInput[] } {
    const { random } = this.#options;
    const steps = random.between(1, 3);
    // A sender's timestamps always increase. The two replicas often use the same ones.
    const times = Array.from({ length: steps }, (_, step) => Math.max(this.#lastMs + 1, Date.now() - steps + 1) + step);
    this.#lastMs = times.at(-1) ?? this.#lastMs;
    const samples: TracedSample[] = [];
    const input = this.#counters.map((counter) => {
      const { source, series } = counter;
      const taken = times.map((timestampMs) => ({ timestampMs, value: this.#nextValue(counter) }));
      const name = seriesName(source.pair?.cluster, series);
      const replica = source.pair?.replica ?? '';
      for (const sample of taken) samples.push({ series: name, replica, ...sample });
      return { labels: labelsOf(source, series), samples: taken };
    });
    return { samples, input };
  }

  /** Returns a counter value whose last digit identifies the replica. */
  #nextValue(counter: Counter): number {
    counter.count++;
    const digit = counter.source.pair === undefined ? 9 : (counter.source.pair.replica.charCodeAt(0) - 97) % 9;
    return counter.count * 10 + digit;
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

function labelsOf({ pair }: Source, series: string): SeriesInput['labels'] {
  return [
    { name: '__name__', value: 'chaos_total' },
    { name: 'series', value: series },
    ...(pair === undefined
      ? []
      : [
          { name: 'cluster', value: pair.cluster },
          { name: REPLICA_LABEL, value: pair.replica },
        ]),
  ];
}
