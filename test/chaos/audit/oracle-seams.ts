import { SeamTable, type SeamSample } from '@tandem/dedup/election';

import { type Sample } from '../samples.ts';
import { type ExpectedRecord } from './oracle.ts';

export const SEAM_WINDOW_MS = 120_000;

export interface Succession {
  readonly epoch: number;
  readonly heardMs: number;
  readonly nowMs: number;
}

export class OracleSeam {
  readonly sinceMs: number;
  readonly epoch: number;
  readonly #untilMs: number;
  readonly #table = new SeamTable();
  readonly #numbers = new Map<string, number>();
  readonly #names: string[] = [];

  constructor({ epoch, heardMs, nowMs }: Succession, passed: readonly ExpectedRecord[]) {
    this.epoch = epoch;
    this.sinceMs = heardMs - SEAM_WINDOW_MS;
    this.#untilMs = nowMs + SEAM_WINDOW_MS;
    for (const { samples, epoch: before = 0 } of passed) {
      this.#table.begin(before);
      for (const { series, timestampMs, value } of samples) {
        if (timestampMs >= this.sinceMs) this.#table.note(this.#numberOf(series), 0, timestampMs, seen(value));
      }
    }
  }

  isOpen(nowMs: number): boolean {
    return nowMs < this.#untilMs;
  }

  admits({ series, timestampMs, value }: Sample): boolean {
    return this.#table.admits(this.#numberOf(series), 0, timestampMs, seen(value));
  }

  takeOrphans(): ReadonlyMap<string, number> {
    return new Map(
      this.#table.takeOrphans().map(({ high, timestampMs }) => [this.#names[high - 1] ?? '', timestampMs]),
    );
  }

  #numberOf(series: string): number {
    let number = this.#numbers.get(series);
    if (number === undefined) {
      number = this.#names.push(series);
      this.#numbers.set(series, number);
    }
    return number;
  }
}

function seen(value: number): SeamSample {
  return { value, stale: Number.isNaN(value), monotonic: true };
}
