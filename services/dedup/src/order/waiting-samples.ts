import { HOLE_INTERVALS, type SeriesTable } from '@tandem/prometheus/series';

import { type Place, type Turn, turnsOf } from '../output/turns.ts';

/**
 * How a sample follows the last of its series. That is `unknown` if the series is new, has ended or is too young, or if
 * it has irregular timestamps of its own, which take a long step now and then.
 */
export type Continuity = 'continues' | 'hole' | 'unknown';

/** This much of a series shows an interval of up to a minute. Slower ones wait with the others of their request. */
export const PACE_MS = 130_000;
/** A step this near to a whole number of intervals is that of missed scrapes. */
const JITTER_INTERVALS = 0.02;

export function stepOf(table: SeriesTable, row: number, timestampMs: number): Continuity {
  const intervals = row < 0 ? NaN : (timestampMs - table.lastMs(row)) / table.intervalMs(row);
  if (Number.isNaN(intervals)) return 'unknown';
  if (intervals <= HOLE_INTERVALS) return 'continues';
  // A takeover may not know older samples, and has to decide the same.
  const sinceMs = table.lastMs(row) - PACE_MS;
  const isUneven = table.steadySteps(row, sinceMs) === 0 && !Number.isNaN(table.intervalMs(row, sinceMs));
  const isRegular = !isUneven || Math.abs(intervals - Math.round(intervals)) <= JITTER_INTERVALS;
  return isRegular && !table.hasEnded(row) ? 'hole' : 'unknown';
}

export interface WaitingSample extends Place {
  readonly timestampMs: number;
}

/** A sample takes three numbers: its timestamp, its offset, and its position. */
const NUMBERS = 3;

/** The samples of one series that wait, oldest first. Their values stay in the log. */
export class WaitingSeries {
  readonly high: number;
  readonly low: number;
  #numbers: number[] = [];

  constructor(high: number, low: number) {
    this.high = high;
    this.low = low;
  }

  get length(): number {
    return this.#numbers.length / NUMBERS;
  }

  get oldestMs(): number {
    return this.#numbers[0] ?? Infinity;
  }

  /** Returns false if a sample with that timestamp waits already. */
  add({ timestampMs, offset, position }: WaitingSample): boolean {
    const numbers = this.#numbers;
    let at = numbers.length;
    while (at > 0 && (numbers[at - NUMBERS] ?? NaN) > timestampMs) at -= NUMBERS;
    if (at > 0 && numbers[at - NUMBERS] === timestampMs) return false;
    if (at === numbers.length) numbers.push(timestampMs, offset, position);
    else numbers.splice(at, 0, timestampMs, offset, position);
    return true;
  }

  /**
   * Removes and returns the samples that may leave. A sample leaves if it continues the series, or if it or a later one is
   * in a record that is due.
   */
  release(table: SeriesTable, dueOffsets: ReadonlySet<number>): readonly Place[] {
    const numbers = this.#numbers;
    const row = table.find(this.high, this.low);
    const nextMs = HOLE_INTERVALS * (row < 0 ? NaN : table.intervalMs(row));
    let dueUntil = dueOffsets.size > 0 ? numbers.length : 0;
    while (dueUntil > 0 && !dueOffsets.has(numbers[dueUntil - NUMBERS + 1] ?? 0)) dueUntil -= NUMBERS;
    const places: Place[] = [];
    let lastMs = row < 0 ? -Infinity : table.lastMs(row);
    let at = 0;
    for (; at < numbers.length; at += NUMBERS) {
      const timestampMs = numbers[at] ?? NaN;
      if (at >= dueUntil && !(timestampMs - lastMs <= nextMs)) break;
      places.push({ offset: numbers[at + 1] ?? 0, position: numbers[at + 2] ?? 0 });
      lastMs = timestampMs;
    }
    if (at > 0) this.#numbers = numbers.slice(at);
    return places;
  }
}

/** A record of which samples wait. */
export interface WaitingRecord {
  readonly sender: string;
  /** This is absent for a sender without a replica. */
  readonly epoch: number | undefined;
  readonly valueBytes: number;
  /** Log time, and its newest sample, Unix ms. */
  readonly arrivedMs: number;
  readonly newestMs: number;
  /** The number of its samples that wait. */
  samples: number;
}

/** The samples of one key that wait for requests which they may have overtaken. */
export class WaitingSamples {
  readonly tenant: string;
  /** That of the first record, or "". */
  readonly cluster: string;
  /** By offset, ascending. */
  readonly records = new Map<number, WaitingRecord>();
  samples = 0;
  /** By the upper half of their fingerprint. */
  readonly #series = new Map<number, readonly WaitingSeries[]>();

  constructor(tenant: string, cluster: string) {
    this.tenant = tenant;
    this.cluster = cluster;
  }

  *series(): Generator<WaitingSeries> {
    for (const some of this.#series.values()) yield* some;
  }

  find(high: number, low: number): WaitingSeries | undefined {
    return this.#series.get(high)?.find((series) => series.low === low);
  }

  /** Returns false for a repeat of a sample that waits. */
  add(high: number, low: number, sample: WaitingSample, record: WaitingRecord): boolean {
    let series = this.find(high, low);
    if (series === undefined) {
      series = new WaitingSeries(high, low);
      this.#series.set(high, [...(this.#series.get(high) ?? []), series]);
    }
    if (!series.add(sample)) return false;
    if (record.samples++ === 0) this.records.set(sample.offset, record);
    this.samples++;
    return true;
  }

  /** Removes the samples that may leave, and returns them in the order in which to emit them. */
  release(table: SeriesTable, isDue: (record: WaitingRecord) => boolean): readonly Turn[] {
    const sorted = [...this.records].sort(([a, one], [b, other]) => one.newestMs - other.newestMs || a - b);
    const dueOffsets = new Set(sorted.flatMap(([offset, record]) => (isDue(record) ? offset : [])));
    const bySeries = this.series().map((series) => {
      const places = series.release(table, dueOffsets);
      if (series.length === 0) this.#remove(series);
      return places;
    });
    const released = turnsOf(
      sorted.map(([offset]) => offset),
      bySeries,
    );
    for (const { offset, positions } of released) {
      const record = this.records.get(offset);
      this.samples -= positions.length;
      if (record !== undefined && (record.samples -= positions.length) === 0) this.records.delete(offset);
    }
    return released;
  }

  #remove(series: WaitingSeries): void {
    const others = this.#series.get(series.high)?.filter((other) => other !== series) ?? [];
    if (others.length === 0) this.#series.delete(series.high);
    else this.#series.set(series.high, others);
  }
}
