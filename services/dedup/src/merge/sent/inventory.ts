import { QUEUES_APART_MS, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';
import type { RunScrape } from '@tandem/remote-write';

import { RECENT_MS } from '../waits.ts';
import type { Listed } from './listed.ts';

/** A target that a replica has not sent for this long begins anew. */
export const BREAK_MS = SLOWEST_SCRAPE_MS + QUEUES_APART_MS;

/** One replica's newest samples of one target. */
export class Stock {
  sent: Listed;
  /** Their index among the runs of the record. */
  run: number;
  /** The log time from which the replica has sent the target without a break, as far as the records go back. */
  sinceMs: number;

  constructor(sent: Listed, run: number) {
    this.sent = sent;
    this.run = run;
    this.sinceMs = sent.arrivedMs;
  }

  get content(): RunScrape['content'] {
    return this.sent.scrapeOf(this.run)?.content ?? 'values';
  }
}

/** Knows from the headers of its records which targets each replica sends. */
export class Inventory {
  readonly #byReplica = new Map<string, Map<number, Stock>>();

  readonly #heardAtMs = new Map<string, number>();

  get replicas(): Iterable<string> {
    return this.#byReplica.keys();
  }

  add(sent: Listed): void {
    if (!sent.isGuest) this.#heardAtMs.set(sent.replica, sent.arrivedMs);
    let stocks = this.#byReplica.get(sent.replica);
    if (stocks === undefined) this.#byReplica.set(sent.replica, (stocks = new Map<number, Stock>()));
    const { keys } = sent.runs;
    for (let run = 0; run < keys.length; run++) {
      const key = keys[run] ?? 0;
      const stock = stocks.get(key);
      if (stock === undefined || sent.arrivedMs - stock.sent.arrivedMs > BREAK_MS)
        stocks.set(key, new Stock(sent, run));
      else {
        stock.sent = sent;
        stock.run = run;
      }
    }
  }

  /** Returns nothing older than every owner of the partition knows. */
  get(replica: string, key: number, nowMs: number): Stock | undefined {
    const stock = this.#byReplica.get(replica)?.get(key);
    return stock !== undefined && stock.sent.arrivedMs >= nowMs - RECENT_MS ? stock : undefined;
  }

  /** Returns the log time of a replica's newest record that was no guest's, if that is recent. */
  heardAtMs(replica: string, nowMs: number): number | undefined {
    const heardAtMs = this.#heardAtMs.get(replica) ?? -Infinity;
    return heardAtMs >= nowMs - RECENT_MS ? heardAtMs : undefined;
  }

  of(replica: string): ReadonlyMap<number, Stock> {
    return this.#byReplica.get(replica) ?? new Map();
  }

  /** Forgets the targets that were last sent before a log time. */
  sweep(beforeMs: number): void {
    for (const [replica, stocks] of this.#byReplica) {
      for (const [key, { sent }] of stocks) if (sent.arrivedMs < beforeMs) stocks.delete(key);
      if (stocks.size > 0) continue;
      this.#byReplica.delete(replica);
      this.#heardAtMs.delete(replica);
    }
  }
}
