import type { Label } from '@tandem/prometheus/series';
import { copiedInto } from '@tandem/promql/window';
import { LOOKBACK_MS } from '@tandem/rules/groups';

import { OwnTimestamps } from './own-timestamps.ts';

interface SeriesSender {
  readonly kind: string;
  readonly watermarkMs: number;
  relieve(): void;
}

/** The series of one sender that the same leaves select. */
export interface Selection {
  /** The share of an interval that passes at least before a series' next sample. */
  readonly share: number;
  readonly sender: SeriesSender;
  /** Whether the sender has shown that a series with this last sample and interval has no sample on its way. */
  readonly isLeftOut: (lastMs: number, intervalMs: number) => boolean;
  /** The interval that one of them showed last, or 0. A series with a single sample is assumed to have it. */
  intervalMs: number;
  /** Whether the exporter of any of them sets the timestamps. */
  hasOwnTimestamps: boolean;
  /** None of them has another sample to come before this time, Unix ms. {@link SeriesPace.survey} lowers it. */
  nextMs: number;
}

/** Each series has its newest time, the distances between its three newest samples, and its newest value. */
const LAST = 0;
const DISTANCE = 1;
const EARLIER_DISTANCE = 2;
const VALUE = 3;
const FIELDS = 4;

/** Learns from the samples of a tenant's selected series when their next ones are due. */
export class SeriesPace {
  #numbers = new Float64Array(FIELDS);
  /** Half of each fingerprint, which shows that an id has gone to another series. */
  #lows = new Int32Array(1);
  #ended = new Uint8Array(1);
  readonly #selections: (Selection | undefined)[] = [];
  readonly #ownTimestamps = new OwnTimestamps();

  /** Returns `undefined` if the series has yet to be opened. */
  senderOf(series: number, low: number): SeriesSender | undefined {
    return this.#lows[series] === low ? this.#selections[series]?.sender : undefined;
  }

  /** Expects the next samples of an open series from another sender. */
  move(series: number, selection: Selection): void {
    this.#selections[series]?.sender.relieve();
    this.#selections[series] = selection;
  }

  open(series: number, low: number, selection: Selection): void {
    if (series >= this.#lows.length) this.#grow(2 * series);
    while (this.#selections.length < series) this.#selections.push(undefined);
    this.#selections[series] = selection;
    this.#lows[series] = low;
    this.#ownTimestamps.open(series);
    this.#numbers.set([-Infinity, Infinity, Infinity, NaN], series * FIELDS);
  }

  /**
   * Goes on with the series of another pace.
   *
   * @param ids the id here of each of them, or −1
   * @param selectionOf returns where a series belongs here, given its sender there
   */
  absorb(
    other: SeriesPace,
    ids: Int32Array,
    selectionOf: (sender: SeriesSender, series: number) => Selection | undefined,
  ): void {
    for (const [theirs, series] of ids.entries()) {
      const before = other.#selections[theirs];
      const selection = before === undefined || series < 0 ? undefined : selectionOf(before.sender, series);
      if (before === undefined || selection === undefined) continue;
      const low = other.#lows[theirs] ?? 0;
      if (this.senderOf(series, low) === undefined) {
        this.open(series, low, selection);
        this.#numbers.set(other.#numbers.subarray(theirs * FIELDS, (theirs + 1) * FIELDS), series * FIELDS);
        this.#ended[series] = other.#ended[theirs] ?? 0;
      }
      this.#selections[series] = selection;
      selection.intervalMs ||= before.intervalMs;
      selection.hasOwnTimestamps ||= before.hasOwnTimestamps;
    }
  }

  /** Checks whether a series needs {@link place}. Most never do, which spares decoding their labels. */
  lacksFamily(series: number): boolean {
    return this.#selections[series]?.hasOwnTimestamps === true && this.#ownTimestamps.lacksFamily(series);
  }

  place(series: number, cluster: string, labels: readonly Label[]): void {
    this.#ownTimestamps.place(series, cluster, labels);
  }

  /** Expects no more samples of a series. */
  forget(series: number): void {
    if (series < this.#selections.length) this.#selections[series] = undefined;
  }

  /** Notes a sample that is newer than the last of its series. */
  add(series: number, timeMs: number, value: number): void {
    const numbers = this.#numbers;
    const at = series * FIELDS;
    const distanceMs = timeMs - (numbers[at + LAST] ?? -Infinity);
    const earlierMs = numbers[at + DISTANCE] ?? Infinity;
    numbers[at + LAST] = timeMs;
    numbers[at + DISTANCE] = distanceMs;
    numbers[at + EARLIER_DISTANCE] = earlierMs;
    if (!Number.isNaN(value)) numbers[at + VALUE] = value;
    this.#ended[series] = 0;
    const selection = this.#selections[series];
    if (selection === undefined || distanceMs === Infinity) return;
    selection.intervalMs = Math.min(distanceMs, earlierMs);
    if (earlierMs !== Infinity) this.#ownTimestamps.note(series, distanceMs, earlierMs);
    selection.hasOwnTimestamps ||= this.#ownTimestamps.areSure(series);
  }

  /** Notes a replayed sample that a save has brought before. */
  recall(series: number, timeMs: number, value: number): void {
    if (timeMs > (this.#numbers[series * FIELDS + LAST] ?? -Infinity)) this.add(series, timeMs, value);
  }

  /** Notes that the sample at a time was a stale marker, after which no other is expected. */
  end(series: number, timeMs: number): void {
    if (this.#numbers[series * FIELDS + LAST] === timeMs) this.#ended[series] = 1;
  }

  /** Returns the time of a series' newest sample, and its newest value that is a number. */
  lastOf(series: number): { readonly timeMs: number; readonly value: number } | undefined {
    const timeMs = this.#numbers[series * FIELDS + LAST] ?? -Infinity;
    const value = this.#numbers[series * FIELDS + VALUE] ?? NaN;
    return Number.isNaN(value) ? undefined : { timeMs, value };
  }

  /**
   * Lowers `nextMs` of every selection. A series that stops without a marker is expected for the lookback. One with its
   * own timestamps is as far as its family, and is given up when the watermark passes that.
   */
  survey(): void {
    const familiesMs = this.#newestOfFamilies();
    const numbers = this.#numbers;
    for (let series = 0, at = 0; series < this.#selections.length; series++, at += FIELDS) {
      const selection = this.#selections[series];
      if (selection === undefined || this.#ended[series] === 1) continue;
      const lastMs = numbers[at + LAST] ?? -Infinity;
      const family = this.#ownTimestamps.familyOf(series);
      const familyMs = family === undefined ? undefined : familiesMs.get(family);
      const shownMs = Math.min(numbers[at + DISTANCE] ?? Infinity, numbers[at + EARLIER_DISTANCE] ?? Infinity);
      const intervalMs = shownMs === Infinity ? selection.intervalMs : shownMs;
      const isStale = Math.min(lastMs + LOOKBACK_MS, familyMs ?? Infinity) + intervalMs <= selection.sender.watermarkMs;
      if (isStale || selection.isLeftOut(lastMs, intervalMs)) continue;
      const dueMs = Math.max(lastMs + selection.share * intervalMs, familyMs ?? -Infinity);
      selection.nextMs = Math.min(selection.nextMs, dueMs);
    }
  }

  /** Returns the newest sample of each family with its own timestamps, Unix ms. */
  #newestOfFamilies(): ReadonlyMap<number, number> {
    const newestMs = new Map<number, number>();
    for (let series = 0; series < this.#selections.length; series++) {
      const family = this.#ownTimestamps.familyOf(series);
      if (family === undefined || !this.#ownTimestamps.areSure(series)) continue;
      const lastMs = this.#numbers[series * FIELDS + LAST] ?? -Infinity;
      newestMs.set(family, Math.max(lastMs, newestMs.get(family) ?? lastMs));
    }
    return newestMs;
  }

  #grow(size: number): void {
    this.#numbers = copiedInto(new Float64Array(size * FIELDS), this.#numbers);
    this.#lows = copiedInto(new Int32Array(size), this.#lows);
    this.#ended = copiedInto(new Uint8Array(size), this.#ended);
    this.#ownTimestamps.grow(size);
  }
}
