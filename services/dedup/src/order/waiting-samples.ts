import { HOLE_INTERVALS, type SeriesTable } from '@tandem/prometheus/series';

/** How a sample follows the last of its series. That is `unknown` if the series is new, has ended or is too young. */
export type Continuity = 'continues' | 'hole' | 'unknown';

export function stepOf(table: SeriesTable, row: number, timestampMs: number): Continuity {
  const intervalMs = row < 0 ? NaN : table.intervalMs(row);
  if (Number.isNaN(intervalMs)) return 'unknown';
  if (timestampMs - table.lastMs(row) <= HOLE_INTERVALS * intervalMs) return 'continues';
  return table.hasEnded(row) ? 'unknown' : 'hole';
}

/** Where a sample is in `samples`. */
export interface Place {
  readonly offset: number;
  /** Its index among the samples of its body. */
  readonly position: number;
}

export interface WaitingSample extends Place {
  readonly timestampMs: number;
  readonly isStale: boolean;
}

/** A sample takes three numbers: its timestamp, its offset, and twice its position plus one for a stale marker. */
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
  add({ timestampMs, offset, position, isStale }: WaitingSample): boolean {
    const numbers = this.#numbers;
    let at = numbers.length;
    while (at > 0 && (numbers[at - NUMBERS] ?? NaN) > timestampMs) at -= NUMBERS;
    if (at > 0 && numbers[at - NUMBERS] === timestampMs) return false;
    if (at === numbers.length) numbers.push(timestampMs, offset, 2 * position + Number(isStale));
    else numbers.splice(at, 0, timestampMs, offset, 2 * position + Number(isStale));
    return true;
  }

  /**
   * Removes the samples that may leave, and records them in the table. A sample leaves if it continues the series, or
   * if it or a later one is in a record that is due.
   */
  release(table: SeriesTable, dueOffsets: ReadonlySet<number>, onSample: (place: Place) => void): void {
    const numbers = this.#numbers;
    const row = table.rowOf(this.high, this.low);
    let dueUntil = dueOffsets.size > 0 ? numbers.length : 0;
    while (dueUntil > 0 && !dueOffsets.has(numbers[dueUntil - NUMBERS + 1] ?? 0)) dueUntil -= NUMBERS;
    let at = 0;
    for (; at < numbers.length; at += NUMBERS) {
      const timestampMs = numbers[at] ?? NaN;
      if (at >= dueUntil && stepOf(table, row, timestampMs) !== 'continues') break;
      const word = numbers[at + 2] ?? 0;
      table.record(row, timestampMs, 0, word % 2 === 1);
      onSample({ offset: numbers[at + 1] ?? 0, position: Math.floor(word / 2) });
    }
    if (at > 0) this.#numbers = numbers.slice(at);
  }
}

/** A record of which samples wait. */
export interface WaitingRecord {
  readonly sender: string;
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

  /**
   * Removes the samples that may leave, and returns them as positions by offset, in the order in which to emit them.
   * Records go by their newest sample, and come again only for series that this order does not suit.
   */
  release(table: SeriesTable, dueOffsets: ReadonlySet<number>): readonly (readonly [number, number[]])[] {
    const sorted = [...this.records].sort(([a, one], [b, other]) => one.newestMs - other.newestMs || a - b);
    const ranks = new Map(sorted.map(([offset], rank) => [offset, rank]));
    const turns = new Map<number, readonly [number, number[]]>();
    for (const series of this.series()) {
      let lastTurn = 0;
      let lastPosition = -1;
      series.release(table, dueOffsets, ({ offset, position }) => {
        let turn = lastTurn - (lastTurn % sorted.length) + (ranks.get(offset) ?? 0);
        if (turn < lastTurn || (turn === lastTurn && position < lastPosition)) turn += sorted.length;
        if (turns.get(turn)?.[1].push(position) === undefined) turns.set(turn, [offset, [position]]);
        lastTurn = turn;
        lastPosition = position;
      });
      if (series.length === 0) this.#remove(series);
    }
    const released = [...turns].sort(([a], [b]) => a - b).map(([, turn]) => turn);
    for (const [offset, positions] of released) {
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
