import { isUpKey, upKeyOf } from '@tandem/remote-write';

import type { OutputView } from './output-view.ts';
import type { ListedRecord } from './recent-records.ts';
import { type AwaitedUp, silentFromMs } from './rules.ts';

/** When the elected replica last sent each target. It follows from the listed records. Times are log times, Unix ms. */
export class Arrivals {
  readonly elected: string;
  /** The arrival of the elected replica's newest record with an `up`. */
  lastUpMs = -Infinity;
  /** The elected replica's, by the key of the target. */
  readonly #byKey = new Map<number, number>();

  constructor(elected: string, records: readonly ListedRecord[]) {
    this.elected = elected;
    for (const record of records) if (record.replica === elected) this.note(record);
  }

  note(record: ListedRecord): void {
    const { arrivedMs, upMs } = record;
    if (upMs !== -Infinity) this.lastUpMs = arrivedMs;
    record.forEachTarget((key) => this.#byKey.set(key, arrivedMs));
  }

  /** Returns when the elected replica last sent a target or its `up`. */
  of(key: number): number {
    return Math.max(this.#byKey.get(key) ?? -Infinity, this.#byKey.get(upKeyOf(key)) ?? -Infinity);
  }

  /** Returns the log time from which the elected replica is silent, unless it sends an `up` before. */
  silentFromMs(standbyMs: number, viewOf: () => OutputView): number {
    return silentFromMs(this.lastUpMs, standbyMs, this.#awaitedUps(viewOf));
  }

  sweep(fromMs: number): void {
    for (const [key, arrivedMs] of this.#byKey) if (arrivedMs < fromMs) this.#byKey.delete(key);
  }

  *#awaitedUps(viewOf: () => OutputView): Generator<AwaitedUp> {
    const view = viewOf();
    for (const [key, arrivedMs] of this.#byKey) {
      if (isUpKey(key) && view.healthOf(key, this.elected).kind !== 'removed')
        yield { arrivedMs, intervalMs: view.upIntervalMs(key) };
    }
  }
}
