import type { SeriesTable } from '@tandem/prometheus/series';
import type { RunScrape, TargetRuns } from '@tandem/remote-write';

import { BodySamples } from '../output/body-samples.ts';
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
  /** The header `scrapes`, and the oldest and the newest timestamp. */
  readonly scrapes: string;
  readonly oldestMs: number;
  readonly newestMs: number;
  /** Whether it is known that the output has passed all its samples. */
  readonly isSpent: boolean;
}

/** A sample takes one double each for its fingerprint, timestamp, value and position. */
export const SAMPLE_BYTES = 32;
const NO_SAMPLES = new BodySamples(0);
const NO_SCRAPES: Scrape[] = [];

/** Neighbouring samples in a body, and what the header `scrapes` says of them. */
export interface Run {
  readonly from: number;
  readonly count: number;
  readonly scrape: RunScrape | undefined;
}

/** The samples of one target in one record. It has none until a decision needs them. */
export class Piece {
  readonly sent: Listed;
  /** Its samples are those between two indexes of a list that it shares with other pieces of the record. */
  samples = NO_SAMPLES;
  from = 0;
  to = 0;
  /** The index in the body of each sample of that list. */
  positions: readonly number[] | undefined;
  /** Its parts of scrapes, and the time of the earliest. Unless the header tells them, they are known once it is read. */
  scrapes = NO_SCRAPES;
  fromMs = Infinity;
  hasData = false;
  /** Whether the output has passed all its samples. This only saves looking at them again. */
  isSpent: boolean;
  readonly #isZeroPoor: boolean;
  readonly #runs: readonly Run[];

  /** @param isZeroPoor whether it is an `up` whose 0 may be replaced */
  constructor(sent: Listed, runs: readonly Run[], isZeroPoor: boolean) {
    this.sent = sent;
    this.isSpent = sent.isSpent;
    this.#runs = runs;
    this.#isZeroPoor = isZeroPoor;
    if (runs.some(({ scrape }) => scrape === undefined)) return;
    for (const { scrape, count } of runs) if (scrape !== undefined) this.#note(scrape, count);
  }

  /** Gives some pieces of a record their samples from those of the whole body, or none if that is lost. */
  static read(pieces: readonly Piece[], body = NO_SAMPLES): number {
    const { words, doubles, valuesFrom } = body;
    const runs = pieces.flatMap((piece) => piece.#runs);
    const samples = new BodySamples(runs.reduce((sum, { count }) => sum + count, 0));
    const positions: number[] = [];
    for (const piece of pieces) {
      piece.from = samples.length;
      for (const { from, count } of piece.#runs) {
        const length = Math.max(0, Math.min(count, body.length - from));
        samples.advanceAll({ words, doubles, from, length, valuesFrom: valuesFrom + from });
        for (let at = 0; at < length; at++) positions.push(from + at);
      }
      piece.to = samples.length;
      piece.samples = samples;
      piece.positions = positions;
      if (piece.scrapes.length === 0) piece.#summarise();
    }
    return samples.length;
  }

  /** Returns the row of a sample's series, or -1. */
  rowIn(table: SeriesTable, at: number): number {
    return table.find(this.samples.high(at), this.samples.low(at));
  }

  /** Returns the time of the sample's scrape. It is not its timestamp if that is far ahead. */
  timeMs(at: number): number {
    return scrapeTimeMs(this.samples.timestampMs(at), this.sent.receivedAtMs);
  }

  #summarise(): void {
    const { samples } = this;
    for (let from = this.from, to = from; from < this.to; from = to) {
      const timestampMs = samples.timestampMs(from);
      let content: RunScrape['content'] = 'markers';
      for (; to < this.to && samples.timestampMs(to) === timestampMs; to++) {
        if (content !== 'values' && !samples.isStale(to)) content = samples.value(to) === 0 ? 'zeros' : 'values';
      }
      this.#note({ timestampMs, content }, to - from);
    }
  }

  #note({ timestampMs, content }: RunScrape, samples: number): void {
    const { receivedAtMs, arrivedMs } = this.sent;
    const timeMs = scrapeTimeMs(timestampMs, receivedAtMs);
    const isPoor = timeMs !== timestampMs || (this.#isZeroPoor && content === 'zeros');
    const kind = content === 'markers' ? 'end' : isPoor ? 'poor' : 'data';
    const scrape = { timeMs, kind, samples, arrivedMs } as const;
    // Most pieces have one scrape. A literal saves memory, because V8 reserves spare slots when an array is pushed to.
    if (this.scrapes === NO_SCRAPES) this.scrapes = [scrape];
    else addScrape(this.scrapes, scrape);
    this.fromMs = Math.min(this.fromMs, timeMs);
    this.hasData ||= kind === 'data';
  }
}

/** Adds a later part of a scrape to a list that is ordered by time. */
export function addScrape(scrapes: Scrape[], part: Scrape): void {
  const at = scrapes.findLastIndex(({ timeMs }) => timeMs <= part.timeMs);
  const known = at < 0 ? undefined : scrapes[at];
  if (known?.timeMs === part.timeMs) {
    const kind = known.kind === 'end' || part.kind === 'data' ? part.kind : known.kind;
    scrapes[at] = { timeMs: known.timeMs, kind, samples: known.samples + part.samples, arrivedMs: known.arrivedMs };
  } else if (at === scrapes.length - 1) scrapes.push(part);
  else scrapes.splice(at + 1, 0, part);
}
