import { QUEUES_APART_MS } from '@tandem/prometheus/series';
import { isUpKey, upKeyOf } from '@tandem/remote-write';

import type { OutputView } from './output-view.ts';
import type { ListedRecord } from './recent-records.ts';
import { type Heard, silentFromMs } from './rules.ts';

/** When the replicas last sent what. It follows from the listed records. Times are log times, Unix ms. */
export class Arrivals {
  readonly elected: string;
  /** The elected replica's newest record with an `up`, any newest record, and that of each target by its key. */
  #lastUpMs = -Infinity;
  #lastMs = -Infinity;
  readonly #byKey = new Map<number, number>();
  /** The elected replica's newest record with an `up` that no replica had sent before. */
  newTargetMs = -Infinity;
  /** The newest record of each standby, and the newest of any that was no backlog. */
  readonly #standbys = new Map<string, number>();
  #standbyMs = -Infinity;
  /** The timestamp of any standby's newest sample of each `up`. */
  readonly #standbyUps = new Map<number, number>();

  constructor(elected: string, records: readonly ListedRecord[]) {
    this.elected = elected;
    for (const record of records) this.note(record);
  }

  /** When the elected replica was last heard. If it sends `up`, only those count, because others can use its name. */
  get heardMs(): number {
    return this.#lastUpMs === -Infinity ? this.#lastMs : this.#lastUpMs;
  }

  /** The keys of the elected replica's targets. */
  get keys(): Iterable<number> {
    return this.#byKey.keys();
  }

  /** Of several standbys, the first by name fills for as long as it sends. Otherwise they would take turns in a series. */
  get standby(): string | undefined {
    const newestMs = this.#standbys.values().reduce((mostMs, heardMs) => Math.max(mostMs, heardMs), -Infinity);
    const sinceMs = newestMs - QUEUES_APART_MS;
    return [...this.#standbys].flatMap(([replica, heardMs]) => (heardMs >= sinceMs ? replica : [])).sort()[0];
  }

  note(record: ListedRecord): void {
    const { replica, arrivedMs, upMs, isBacklog } = record;
    if (replica === this.elected) {
      this.#lastMs = arrivedMs;
      if (upMs !== -Infinity) this.#lastUpMs = arrivedMs;
      record.forEachTarget((key) => {
        if (isUpKey(key) && !this.#byKey.has(key) && !this.#standbyUps.has(key)) this.newTargetMs = arrivedMs;
        this.#byKey.set(key, arrivedMs);
      });
      return;
    }
    this.#standbys.set(replica, arrivedMs);
    if (!isBacklog) this.#standbyMs = arrivedMs;
    record.forEachTarget((key, timestampMs) => {
      if (isUpKey(key)) this.#standbyUps.set(key, timestampMs);
    });
  }

  /** Sorts targets as a standby has last scraped them, so that neighbours are in the same records. */
  inStandbyOrder(keys: Iterable<number>): readonly number[] {
    const scrapedMs = (key: number): number => this.#standbyUps.get(upKeyOf(key)) ?? 0;
    return [...keys].sort((one, other) => scrapedMs(one) - scrapedMs(other));
  }

  /** Returns when the elected replica last sent a target or its `up`. */
  of(key: number): number {
    return Math.max(this.#byKey.get(key) ?? -Infinity, this.#byKey.get(upKeyOf(key)) ?? -Infinity);
  }

  /** Returns the log time from which the elected replica is silent, unless it sends an `up` before. */
  silentFromMs(viewOf: () => OutputView): number {
    return silentFromMs(this.#lastUpMs, this.#standbyMs, this.#awaitedUps(viewOf));
  }

  sweep(fromMs: number): void {
    for (const [key, arrivedMs] of this.#byKey) if (arrivedMs < fromMs) this.#byKey.delete(key);
    for (const [key, timestampMs] of this.#standbyUps) if (timestampMs < fromMs) this.#standbyUps.delete(key);
    for (const [replica, arrivedMs] of this.#standbys) if (arrivedMs < fromMs) this.#standbys.delete(replica);
  }

  /** Yields the `up` series that a standby has scraped well after the output's sample. The others may have been removed. */
  *#awaitedUps(viewOf: () => OutputView): Generator<Heard> {
    const view = viewOf();
    for (const [key, standbyMs] of this.#standbyUps) {
      const arrivedMs = this.#byKey.get(key);
      const { lastMs, intervalMs } = view.steadyUp(key) ?? { lastMs: Infinity, intervalMs: NaN };
      if (arrivedMs !== undefined && standbyMs >= lastMs + intervalMs / 2) yield { arrivedMs, intervalMs };
    }
  }
}
