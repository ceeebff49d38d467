import { BodySamples } from '../output/body-samples.ts';
import { scrapeTimeMs } from '../output/emitted-targets.ts';
import type { Listed } from './listed.ts';

/** A sample takes eight bytes each for its fingerprint, timestamp, value, position, index and row. */
export const SAMPLE_BYTES = 48;
const NO_SAMPLES = new BodySamples(0);

/** Neighbouring samples in a body. */
export interface Run {
  readonly from: number;
  readonly count: number;
}

/** The samples of one target in one record. */
export class Piece {
  readonly sent: Listed;
  /** Its samples are those between two indexes of a list that it shares with other pieces of the record. */
  samples = NO_SAMPLES;
  from = 0;
  to = 0;
  /** The index in the body of each sample of that list. */
  positions: readonly number[] = [];
  readonly #runs: readonly Run[];

  constructor(sent: Listed, runs: readonly Run[]) {
    this.sent = sent;
    this.#runs = runs;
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
    }
    return samples.length;
  }

  /** Returns the time of the sample's scrape. It is not its timestamp if that is far ahead. */
  timeMs(at: number): number {
    return scrapeTimeMs(this.samples.timestampMs(at), this.sent.receivedAtMs);
  }
}
