import { isFarAhead } from '../election/clock-ahead.ts';
import type { BodySamples } from '../output/body-samples.ts';
import { scrapeTimeMs } from '../output/emitted-targets.ts';
import type { Scrape } from './situation.ts';

/** A record of `samples`, as far as the merge remembers it. Times are Unix ms. */
export interface Sent {
  readonly offset: number;
  readonly replica: string;
  /** Log time, and the time on ingest's clock. */
  readonly arrivedMs: number;
  readonly receivedAtMs: number;
  readonly isUnordered: boolean;
  /** The targets of its samples. */
  readonly keys: readonly number[];
}

/** A sample takes one double each for its fingerprint, timestamp and value, and one for its position and stale flag. */
const DOUBLES = 4;
export const SAMPLE_BYTES = 8 * DOUBLES;

/** The samples of one target in one record. */
export class Piece {
  readonly sent: Sent;
  readonly length: number;
  /** Its parts of scrapes, and the time of the earliest. */
  readonly scrapes: readonly Scrape[];
  readonly fromMs: number;
  /** Whether the output has passed all its samples. This only saves looking at them again. */
  isSpent = false;
  readonly #doubles: Float64Array;
  readonly #words: Int32Array;

  /**
   * @param positions those of the target's samples in the body
   * @param isZeroPoor whether it is an `up` whose 0 may be replaced
   */
  constructor(sent: Sent, samples: BodySamples, positions: readonly number[], isZeroPoor: boolean) {
    this.sent = sent;
    this.length = positions.length;
    this.#doubles = new Float64Array(DOUBLES * positions.length);
    this.#words = new Int32Array(this.#doubles.buffer);
    for (let at = 0; at < positions.length; at++) {
      const position = positions[at] ?? 0;
      this.#words[8 * at] = samples.high(position);
      this.#words[8 * at + 1] = samples.low(position);
      this.#doubles[DOUBLES * at + 1] = samples.timestampMs(position);
      this.#doubles[DOUBLES * at + 2] = samples.value(position);
      this.#words[8 * at + 6] = position;
      this.#words[8 * at + 7] = Number(samples.isStale(position));
    }
    this.scrapes = this.#summarise(isZeroPoor);
    this.fromMs = this.scrapes.reduce((leastMs, { timeMs }) => Math.min(leastMs, timeMs), Infinity);
  }

  high(at: number): number {
    return this.#words[8 * at] ?? 0;
  }

  low(at: number): number {
    return this.#words[8 * at + 1] ?? 0;
  }

  timestampMs(at: number): number {
    return this.#doubles[DOUBLES * at + 1] ?? 0;
  }

  /** Returns the time of the sample's scrape. */
  timeMs(at: number): number {
    return scrapeTimeMs(this.timestampMs(at), this.sent.receivedAtMs);
  }

  value(at: number): number {
    return this.#doubles[DOUBLES * at + 2] ?? 0;
  }

  /** Returns the sample's index in its body. */
  position(at: number): number {
    return this.#words[8 * at + 6] ?? 0;
  }

  isStale(at: number): boolean {
    return this.#words[8 * at + 7] === 1;
  }

  isFarAhead(at: number): boolean {
    return isFarAhead(this.timestampMs(at), this.sent.receivedAtMs);
  }

  #summarise(isZeroPoor: boolean): readonly Scrape[] {
    const scrapes = new Map<number, Scrape>();
    for (let from = 0, to = 1; from < this.length; from = to++) {
      const timeMs = this.timeMs(from);
      while (to < this.length && this.timeMs(to) === timeMs) to++;
      let kind: Scrape['kind'] = 'end';
      for (let at = from; at < to && kind !== 'data'; at++) {
        if (!this.isStale(at)) kind = this.isFarAhead(at) || (isZeroPoor && this.value(at) === 0) ? 'poor' : 'data';
      }
      addScrape(scrapes, { timeMs, kind, samples: to - from, arrivedMs: this.sent.arrivedMs });
    }
    return [...scrapes.values()];
  }
}

/** Adds a later part of a scrape to what is known of it. */
export function addScrape(scrapes: Map<number, Scrape>, part: Scrape): void {
  const known = scrapes.get(part.timeMs);
  const kind = known === undefined || known.kind === 'end' || part.kind === 'data' ? part.kind : known.kind;
  scrapes.set(part.timeMs, known === undefined ? part : { ...known, kind, samples: known.samples + part.samples });
}
