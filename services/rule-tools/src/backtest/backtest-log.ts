import { setImmediate as nextTurn } from 'node:timers/promises';

import { firstRecordFrom, type LogRecord, type RecordReader } from '@tandem/log';
import { watermarkOf } from '@tandem/records';
import { CLOCK_SKEW_MS } from '@tandem/rollup/offline';

import { Backtest, type BacktestOptions, type BacktestResults } from './backtest.ts';

/** Evaluations wait until this many samples have come, so that a small backtest has even the late ones. */
const HELD_SAMPLES = 2_000_000;
const BATCH_BYTES = 1 << 20;
/** Samples of the range are looked for this long after its end, and further until the watermark has passed it. */
const LATE_MS = 600_000;

export interface BacktestLogOptions extends BacktestOptions {
  readonly log: RecordReader;
  /** The topic `deduped`. */
  readonly topic: string;
  /** Senders have had the time to deliver their samples up to this time (Unix ms), even if no watermark says so. */
  readonly settledMs: number;
  readonly heldSamples?: number;
  /** Called often, with a share between 0 and 1. */
  readonly onProgress: (share: number, samples: number) => void;
  /** Ends the run early. Its results then reach as far as it has got. */
  readonly signal: AbortSignal;
  /** Ends only the reading, so that what has been read is still evaluated. */
  readonly hasReadEnough?: () => boolean;
}

export interface BacktestReport extends BacktestResults {
  /** The time from which the log has the tenant's samples, if the rules needed earlier ones. It is ∞ without any. */
  readonly logBeginsMs: number | undefined;
  /** The rules have been evaluated up to this time, Unix ms. It is −∞ if they have not run. */
  readonly evaluatedToMs: number;
  readonly isFinished: boolean;
}

/** The place of a read in one partition. */
interface Cursor {
  readonly batches: AsyncIterator<{ readonly records: readonly LogRecord[] }>;
  /** The append time that it has reached, Unix ms. */
  readMs: number;
  watermarkMs: number;
}

/** Runs a backtest over the log. It only reads, and joins no consumer group. */
export async function backtestLog(options: BacktestLogOptions): Promise<BacktestReport> {
  const done = new AbortController();
  try {
    return await new LogRun({ ...options, signal: AbortSignal.any([options.signal, done.signal]) }).run();
  } finally {
    done.abort();
  }
}

class LogRun {
  readonly #options: BacktestLogOptions;
  readonly #backtest: Backtest;
  /** Retention has removed samples that the rules need up to this time, Unix ms. */
  #removedUntilMs = -Infinity;
  /** Whether the log has records from before those that the rules need. */
  #hasEarlier = false;
  #newestWatermarkMs = -Infinity;
  #readMs = -Infinity;
  #evaluatedToMs = -Infinity;

  constructor(options: BacktestLogOptions) {
    this.#options = options;
    this.#backtest = new Backtest(options);
  }

  get #knownFromMs(): number {
    const { oldestMs } = this.#backtest;
    return Math.max(this.#removedUntilMs, this.#hasEarlier && oldestMs < Infinity ? -Infinity : oldestMs);
  }

  async run(): Promise<BacktestReport> {
    const { log, topic, settledMs, heldSamples = HELD_SAMPLES, signal, hasReadEnough } = this.#options;
    const partitions = Array.from({ length: await log.partitions(topic) }, (_, partition) => partition);
    const cursors = new Set(await Promise.all(partitions.map((partition) => this.#open(partition))));
    let evaluatedSamples = 0;
    const commonMs = (): number => Math.min(...Array.from(cursors, ({ watermarkMs }) => watermarkMs));
    while (cursors.size > 0 && !signal.aborted && hasReadEnough?.() !== true) {
      const earliest = [...cursors].reduce((a, b) => (b.readMs < a.readMs ? b : a));
      this.#readMs = earliest.readMs;
      if (!(await this.#readBatch(earliest))) cursors.delete(earliest);
      this.#showProgress();
      if (this.#backtest.samples - evaluatedSamples < heldSamples || cursors.size === 0) continue;
      evaluatedSamples = this.#backtest.samples;
      await this.#evaluate(commonMs());
    }
    this.#readMs = Infinity;
    const endMs = Math.max(this.#newestWatermarkMs, Math.min(this.#backtest.newestMs, settledMs));
    await this.#evaluate(cursors.size > 0 ? commonMs() : endMs);
    const isFinished = !signal.aborted && (cursors.size === 0 || this.#evaluatedToMs >= this.#options.toMs);
    const logBeginsMs = this.#knownFromMs > this.#backtest.samplesFromMs ? this.#knownFromMs : undefined;
    return { ...this.#backtest.results, logBeginsMs, evaluatedToMs: this.#evaluatedToMs, isFinished };
  }

  async #open(partition: number): Promise<Cursor> {
    const { log, topic, signal } = this.#options;
    const source = { topic, partition, signal };
    const { start, end: until } = await log.bounds(topic, partition);
    const from = await log.offsetAt(topic, partition, Math.max(0, this.#backtest.samplesFromMs - CLOCK_SKEW_MS));
    const first = start < until ? await firstRecordFrom(log, source, { from: start, until }) : undefined;
    if (first !== undefined && first.offset < from) this.#hasEarlier = true;
    else if (first !== undefined && start > 0) this.#removedUntilMs = Math.max(this.#removedUntilMs, first.timestampMs);
    const batches = log.read({ ...source, from, until, maxBatchBytes: BATCH_BYTES })[Symbol.asyncIterator]();
    return { batches, readMs: -Infinity, watermarkMs: -Infinity };
  }

  /** Returns whether the partition has more for the range. */
  async #readBatch(cursor: Cursor): Promise<boolean> {
    const next = await cursor.batches.next();
    if (next.done === true) return false;
    for (const record of next.value.records) {
      this.#backtest.take(record);
      cursor.readMs = record.timestampMs;
      cursor.watermarkMs = Math.max(cursor.watermarkMs, watermarkOf(record.headers) ?? -Infinity);
    }
    this.#newestWatermarkMs = Math.max(this.#newestWatermarkMs, cursor.watermarkMs);
    const { toMs } = this.#options;
    return cursor.watermarkMs < toMs || cursor.readMs < toMs + LATE_MS;
  }

  async #evaluate(untilMs: number): Promise<void> {
    const { signal, toMs } = this.#options;
    if (signal.aborted || untilMs < this.#knownFromMs) return;
    for (const timeMs of this.#backtest.advance(untilMs, this.#knownFromMs)) {
      if (timeMs === this.#evaluatedToMs) continue;
      this.#evaluatedToMs = timeMs;
      this.#showProgress();
      await nextTurn();
      if (this.#options.signal.aborted) return;
    }
    this.#evaluatedToMs = Math.max(this.#evaluatedToMs, Math.min(untilMs, toMs));
  }

  /** Reading and evaluating count half each. */
  #showProgress(): void {
    const { toMs, onProgress } = this.#options;
    const fromMs = Math.max(this.#backtest.samplesFromMs, this.#knownFromMs);
    const shareOf = (timeMs: number): number =>
      timeMs > fromMs ? Math.min(1, (timeMs - fromMs) / Math.max(1, toMs - fromMs)) : 0;
    onProgress((shareOf(this.#readMs) + shareOf(this.#evaluatedToMs)) / 2, this.#backtest.samples);
  }
}
