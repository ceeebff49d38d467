import type { RunScrape, TargetRuns } from '@tandem/remote-write';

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
}

/** A record with what its headers say of its samples. */
export interface Listed extends Sent {
  readonly runs: TargetRuns;
  /** The header `scrapes`, and the oldest timestamp. */
  readonly scrapes: string;
  readonly oldestMs: number;
  /** Whether it is known that the output has passed all its samples. */
  readonly isSpent: boolean;
}

/** A sample takes one double each for its fingerprint, timestamp and value, and one for its position and stale flag. */
const DOUBLES = 4;
export const SAMPLE_BYTES = 8 * DOUBLES;
const NO_DOUBLES = new Float64Array(0);
const NO_WORDS = new Int32Array(0);

/** Neighbouring samples in a body, and what the header `scrapes` says of them. */
export interface Run {
  readonly from: number;
  readonly count: number;
  readonly scrape: RunScrape | undefined;
}

/** The samples of one target in one record. It has none until a decision needs them. */
export class Piece {
  readonly sent: Listed;
  length = 0;
  /** Its parts of scrapes, and the time of the earliest. Unless the header tells them, they are known once it is read. */
  readonly scrapes = new Map<number, Scrape>();
  fromMs = Infinity;
  /** Whether the output has passed all its samples. This only saves looking at them again. */
  isSpent: boolean;
  readonly #isZeroPoor: boolean;
  #unread: readonly Run[];
  #doubles = NO_DOUBLES;
  #words = NO_WORDS;

  /** @param isZeroPoor whether it is an `up` whose 0 may be replaced */
  constructor(sent: Listed, runs: readonly Run[], isZeroPoor: boolean) {
    this.sent = sent;
    this.isSpent = sent.isSpent;
    this.#unread = runs;
    this.#isZeroPoor = isZeroPoor;
    if (runs.some(({ scrape }) => scrape === undefined)) return;
    for (const { scrape, count } of runs) if (scrape !== undefined) this.#note(scrape, count);
  }

  get isRead(): boolean {
    return this.#unread.length === 0;
  }

  /** Takes its samples from those of the whole body, or none if that is lost. */
  read(samples: BodySamples | undefined): void {
    const runs = this.#unread;
    this.#unread = [];
    if (samples === undefined) return;
    const doubles = (this.#doubles = new Float64Array(runs.reduce((sum, { count }) => sum + DOUBLES * count, 0)));
    const words = (this.#words = new Int32Array(doubles.buffer));
    for (const { from, count } of runs) {
      for (let position = from; position < Math.min(samples.length, from + count); position++) {
        const at = this.length++;
        words[8 * at] = samples.high(position);
        words[8 * at + 1] = samples.low(position);
        doubles[DOUBLES * at + 1] = samples.timestampMs(position);
        doubles[DOUBLES * at + 2] = samples.value(position);
        words[8 * at + 6] = position;
        words[8 * at + 7] = Number(samples.isStale(position));
      }
    }
    if (this.scrapes.size === 0) this.#summarise();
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

  #summarise(): void {
    for (let from = 0, to = 0; from < this.length; from = to) {
      const timestampMs = this.timestampMs(from);
      let content: RunScrape['content'] = 'markers';
      for (; to < this.length && this.timestampMs(to) === timestampMs; to++) {
        if (content !== 'values' && !this.isStale(to)) content = this.value(to) === 0 ? 'zeros' : 'values';
      }
      this.#note({ timestampMs, content }, to - from);
    }
  }

  #note({ timestampMs, content }: RunScrape, samples: number): void {
    const { receivedAtMs, arrivedMs } = this.sent;
    const timeMs = scrapeTimeMs(timestampMs, receivedAtMs);
    const isPoor = timeMs !== timestampMs || (this.#isZeroPoor && content === 'zeros');
    const kind = content === 'markers' ? 'end' : isPoor ? 'poor' : 'data';
    addScrape(this.scrapes, { timeMs, kind, samples, arrivedMs });
    this.fromMs = Math.min(this.fromMs, timeMs);
  }
}

/** Adds a later part of a scrape to what is known of it. */
export function addScrape(scrapes: Map<number, Scrape>, part: Scrape): void {
  const known = scrapes.get(part.timeMs);
  const kind = known === undefined || known.kind === 'end' || part.kind === 'data' ? part.kind : known.kind;
  scrapes.set(part.timeMs, known === undefined ? part : { ...known, kind, samples: known.samples + part.samples });
}
