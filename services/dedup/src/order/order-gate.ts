import type { SeriesTable } from '@tandem/prometheus/series';

import type { BodySamples } from '../output/body-samples.ts';
import type { Passage } from '../output/record-filter.ts';
import type { HoldReason, SampleGate } from '../output/repeat-tracker.ts';
import { senderOf } from './catching-senders.ts';
import { stepOf, type WaitingRecord, type WaitingSamples } from './waiting-samples.ts';

/** This many samples of a record show whether it has overtaken another. */
const POLLED_SAMPLES = 64;

/** Lets the samples of a record pass unless they may have overtaken others, and makes the rest wait. */
export class OrderGate implements SampleGate {
  readonly #table: SeriesTable;
  readonly #waiting: WaitingSamples;
  readonly #offset: number;
  readonly #record: WaitingRecord;
  readonly #mayOvertake: boolean;
  readonly #oldestMs: number;
  /** Whether most of the record's known series have a hole, which then also goes for those that cannot show one. */
  #hasOvertaken = false;

  constructor(table: SeriesTable, waiting: WaitingSamples, entry: Omit<Passage, 'transaction'>, mayOvertake: boolean) {
    const { record, headers, epoch } = entry;
    this.#table = table;
    this.#waiting = waiting;
    this.#offset = record.offset;
    this.#mayOvertake = mayOvertake;
    this.#oldestMs = headers.span?.minTimestampMs ?? 0;
    const newestMs = headers.span?.maxTimestampMs ?? 0;
    const valueBytes = record.value?.length ?? 0;
    this.#record = { sender: senderOf(entry), epoch, valueBytes, arrivedMs: record.timestampMs, newestMs, samples: 0 };
  }

  plan(samples: BodySamples): void {
    if (!this.#mayOvertake) return;
    const table = this.#table;
    const steps = { continues: 0, hole: 0, unknown: 0 };
    const stride = Math.ceil(samples.length / POLLED_SAMPLES);
    for (let position = 0; position < samples.length; position += stride) {
      const row = table.find(samples.high(position), samples.low(position));
      const timestampMs = samples.timestampMs(position);
      if (row < 0 || timestampMs <= table.lastMs(row)) continue;
      const isFirstOfSeries = timestampMs - this.#oldestMs < table.intervalMs(row) / 2;
      if (isFirstOfSeries) steps[stepOf(table, row, timestampMs)]++;
    }
    this.#hasOvertaken = steps.hole > steps.continues;
  }

  get sees(): SampleGate['sees'] {
    return this.#waiting.samples === 0 ? 'holes' : 'all';
  }

  hold(row: number, samples: BodySamples, position: number): HoldReason | undefined {
    const timestampMs = samples.timestampMs(position);
    if (timestampMs <= this.#table.lastMs(row) || !this.#mustWait(row, samples, position)) return undefined;
    return this.add(samples, position) ? 'fill' : 'repeat';
  }

  /** Makes a sample wait. Returns false for a repeat of one that does. */
  add(samples: BodySamples, position: number): boolean {
    const timestampMs = samples.timestampMs(position);
    const sample = { offset: this.#offset, position, timestampMs };
    return this.#waiting.add(samples.high(position), samples.low(position), sample, this.#record);
  }

  #mustWait(row: number, samples: BodySamples, position: number): boolean {
    const timestampMs = samples.timestampMs(position);
    const series = this.#waiting.find(samples.high(position), samples.low(position));
    if (series !== undefined && series.oldestMs <= timestampMs) return true;
    if (!this.#mayOvertake) return false;
    const step = stepOf(this.#table, row, timestampMs);
    if (step !== 'unknown') return step === 'hole';
    return series !== undefined || this.#hasOvertaken;
  }
}
