import type { SampleList, SampleOrder, SeriesTable } from '@tandem/prometheus/series';
import type { ItemView, SeriesTracker } from '@tandem/remote-write';

import { isFarAhead } from '../election/clock-ahead.ts';
import type { TallyCount } from '../ledger/tally.ts';
import type { OutOfOrderRule } from '../settings/output-settings.ts';
import type { PossibleRepeat } from './emitted-samples.ts';

/** Under `pass`, a sample may be at most this much older than the newest in its series. */
const OUT_OF_ORDER_WINDOW_MS = 3_600_000;

/** Lets a seam or a fill decide whether a sample is emitted. Samples must be given in order. */
export interface SampleJudge {
  admits(high: number, low: number, timestampMs: number, item: ItemView): boolean;
  /** Returns a seam's findings since the last call. */
  takeFindings?(): TallyCount;
}

interface RepeatTrackerOptions {
  readonly table: SeriesTable;
  /** The judge runs first, so that samples it holds back are not recorded as emitted. */
  readonly judge: SampleJudge | undefined;
  /** The key's far-ahead timestamps. */
  readonly ahead: SeriesTable | undefined;
  readonly receivedAtMs: number;
  readonly rule: OutOfOrderRule;
}

/** Keeps the samples of one record that are newer than the last in their series, and classifies the rest. */
export class RepeatTracker implements SeriesTracker {
  readonly #options: RepeatTrackerOptions;
  #samplesSeen = 0;
  /** The number of samples that the judge rejected. */
  refused = 0;
  /** The number of out-of-order samples, emitted or not. */
  outOfOrder = 0;
  /** The out-of-order samples to emit. */
  readonly passed: PositionedSample[] = [];
  /** The samples to emit if the log shows that they are not repeats. */
  readonly possibleRepeats: PossibleRepeat[] = [];
  /** The batch path is disabled if there is a judge, which needs to see each item. */
  readonly advanceAll: SeriesTracker['advanceAll'];

  constructor(options: RepeatTrackerOptions) {
    this.#options = options;
    this.advanceAll = options.judge === undefined ? this.#advanceAll.bind(this) : undefined;
  }

  advance(high: number, low: number, timestampMs: number, item: ItemView): boolean {
    const { table, judge } = this.#options;
    const position = this.#samplesSeen++;
    if (judge?.admits(high, low, timestampMs, item) === false) {
      this.refused++;
      return false;
    }
    const order = table.classify(high, low, timestampMs);
    if (order !== 'newer') this.#notNewer({ high, low, timestampMs, position }, order);
    return order === 'newer';
  }

  #advanceAll(samples: SampleList, drop: (index: number) => void): void {
    const { words, doubles, from, length } = samples;
    this.#options.table.classifyAll(samples, (index, order) => {
      const at = (from + index) * 4;
      const [high, low, timestampMs] = [words[at] ?? 0, words[at + 1] ?? 0, doubles[at / 2 + 1] ?? 0];
      this.#notNewer({ high, low, timestampMs, position: this.#samplesSeen + index }, order);
      drop(index);
    });
    this.#samplesSeen += length;
  }

  #notNewer(sample: PositionedSample, order: SampleOrder): void {
    const { rule } = this.#options;
    if (this.#isBehindWrongClock(sample)) this.possibleRepeats.push({ ...sample, isBehindWrongClock: true });
    else if (order === 'repeat') {
      if (rule === 'pass' && this.#isInWindow(sample))
        this.possibleRepeats.push({ ...sample, isBehindWrongClock: false });
    } else if (rule === 'pass') this.pass(sample);
    else this.outOfOrder++;
  }

  #isBehindWrongClock({ high, low, timestampMs }: PositionedSample): boolean {
    const { ahead, receivedAtMs } = this.#options;
    const behindMs = (ahead?.get(high, low) ?? -Infinity) - timestampMs;
    return behindMs > 0 && behindMs <= OUT_OF_ORDER_WINDOW_MS && !isFarAhead(timestampMs, receivedAtMs);
  }

  #isInWindow({ high, low, timestampMs }: PositionedSample): boolean {
    const { table } = this.#options;
    return (
      table.isTooOldToTell(high, low, timestampMs) &&
      timestampMs >= (table.get(high, low) ?? 0) - OUT_OF_ORDER_WINDOW_MS
    );
  }

  /** Marks a sample to be emitted out of order. */
  pass(sample: PositionedSample): void {
    this.outOfOrder++;
    this.#options.table.record(sample.high, sample.low, sample.timestampMs);
    this.passed.push(sample);
  }

  /** Returns the possible repeats, except samples that this body already emits. */
  undecided(): readonly PossibleRepeat[] {
    const sampleKey = ({ high, low, timestampMs }: PositionedSample): string => `${high} ${low} ${timestampMs}`;
    const passed = new Set(this.passed.map(sampleKey));
    return this.possibleRepeats.filter((sample) => !passed.has(sampleKey(sample)));
  }
}

type PositionedSample = Omit<PossibleRepeat, 'isBehindWrongClock'>;
