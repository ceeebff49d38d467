import { compress, encode } from '@tandem/remote-write';
import { delay } from '@tandem/testing';

import { REPLICA_LABEL } from '../data/samples.ts';
import { SCRAPE_INTERVAL_MS } from './scraper.ts';
import { post } from './write-request.ts';

const RETRY_MS = 100;
const MAX_SCRAPES_PER_REQUEST = 10;

interface NumberedSenderOptions {
  readonly tenant: string;
  readonly cluster: string;
  /** Ingest's base URL. */
  readonly url: string;
}

/**
 * Simulates a lone replica that scrapes once a second, and retries until it gets a 2xx. `scrape_number` counts its
 * scrapes from 0, and `trouble` is 1 in those that were taken while it {@link isInTrouble}.
 */
export class NumberedSender {
  /** While this is set, it goes on scraping and sends nothing. The backlog follows afterwards. */
  isCutOff = false;
  isInTrouble = false;
  /** The number of scrapes that got a 2xx. */
  acknowledged = 0;
  readonly firstMs = Math.floor(Date.now() / SCRAPE_INTERVAL_MS) * SCRAPE_INTERVAL_MS;
  readonly options: NumberedSenderOptions;
  readonly #troubles: number[] = [];
  readonly #done: Promise<void>;
  #isStopped = false;

  constructor(options: NumberedSenderOptions) {
    this.options = options;
    this.#done = this.#run();
  }

  /** Stops after the request in flight. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#done;
  }

  timeOf(scrape: number): number {
    return this.firstMs + scrape * SCRAPE_INTERVAL_MS;
  }

  async #run(): Promise<void> {
    while (!this.#isStopped) {
      while (this.timeOf(this.#troubles.length) <= Date.now()) this.#troubles.push(Number(this.isInTrouble));
      const troubles = this.#troubles.slice(this.acknowledged, this.acknowledged + MAX_SCRAPES_PER_REQUEST);
      if (!this.isCutOff && troubles.length > 0 && (await this.#post(troubles))) this.acknowledged += troubles.length;
      else await delay(RETRY_MS);
    }
  }

  async #post(troubles: readonly number[]): Promise<boolean> {
    const { tenant, cluster, url } = this.options;
    const values = { scrape_number: troubles.map((_, at) => this.acknowledged + at), trouble: troubles };
    const series = Object.entries(values).map(([__name__, own]) => ({
      labels: Object.entries({ __name__, [REPLICA_LABEL]: 'a', cluster }).map(([name, value]) => ({ name, value })),
      samples: own.map((value, at) => ({ timestampMs: this.timeOf(this.acknowledged + at), value })),
    }));
    const answer = await post(url, compress(encode('v1', series)), { 'x-scope-orgid': tenant }).catch(() => undefined);
    return answer?.status === 204;
  }
}
