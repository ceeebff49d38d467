import { isStaleAt, type SampleList } from '@tandem/prometheus/series';
import type { SeriesTracker } from '@tandem/remote-write';

const FIRST_CAPACITY = 256;
/** A sample takes two doubles for its fingerprint and timestamp, and one for its value. */
const DOUBLES = 3;

/**
 * Copies the samples of one body while the codec walks it, and keeps them all. They can then be judged without holding
 * the codec, and a body that turns out to be unreadable has changed nothing. The buffer is reused for the next body.
 */
export class BodySamples implements SeriesTracker, SampleList {
  doubles: Float64Array;
  words: Int32Array;
  readonly from = 0;
  length = 0;
  valuesFrom: number;

  constructor(capacity = FIRST_CAPACITY) {
    this.doubles = new Float64Array(capacity * DOUBLES);
    this.words = new Int32Array(this.doubles.buffer);
    this.valuesFrom = 2 * capacity;
  }

  clear(): this {
    this.length = 0;
    return this;
  }

  /** The codec calls only `advanceAll` on a tracker that has it. */
  advance(): boolean {
    return true;
  }

  readonly advanceAll = ({ words, from, length, valuesFrom }: SampleList): void => {
    if (2 * (this.length + length) > this.valuesFrom) this.#grow(2 * (this.length + length));
    // Words are copied, because a stale marker may lose its bits as a double.
    this.words.set(words.subarray(4 * from, 4 * (from + length)), 4 * this.length);
    this.words.set(words.subarray(2 * valuesFrom, 2 * (valuesFrom + length)), 2 * (this.valuesFrom + this.length));
    this.length += length;
  };

  high(index: number): number {
    return this.words[4 * index] ?? 0;
  }

  low(index: number): number {
    return this.words[4 * index + 1] ?? 0;
  }

  timestampMs(index: number): number {
    return this.doubles[2 * index + 1] ?? 0;
  }

  /** Returns a float's value or a native histogram's count. */
  value(index: number): number {
    return this.doubles[this.valuesFrom + index] ?? 0;
  }

  isStale(index: number): boolean {
    return isStaleAt(this.words, this.valuesFrom + index);
  }

  #grow(capacity: number): void {
    const { words, valuesFrom, length } = this;
    this.doubles = new Float64Array(capacity * DOUBLES);
    this.words = new Int32Array(this.doubles.buffer);
    this.valuesFrom = 2 * capacity;
    this.words.set(words.subarray(0, 4 * length));
    this.words.set(words.subarray(2 * valuesFrom, 2 * (valuesFrom + length)), 2 * this.valuesFrom);
  }
}
