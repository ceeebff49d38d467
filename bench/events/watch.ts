import { delay } from '@tandem/testing';

import type { Clusters } from './clusters.ts';
import { Judge } from './judge.ts';
import type { Program } from './program.ts';
import { figuresOf, type Reading } from './readings.ts';
import type { EventRow } from './report.ts';

const READING_MS = 250;
/** Each page costs Tandem some of the CPU time that is measured. */
const METRICS_MS = 2000;
/** A store whose oldest pod was up to 17 s old in the healthy minute is current up to 22 s. */
const CURRENT_MARGIN_MS = 5000;

/** Keeps reading a program's usage, its metrics and its store, and makes a row of each event. */
export class Watch {
  readonly program: Program;
  readonly #judge: Judge;
  readonly #polling: Promise<unknown>;
  #readings: Reading[] = [];
  #currentMs = Infinity;
  #isOver = false;

  constructor(program: Program, clusters: Clusters) {
    this.program = program;
    this.#judge = new Judge(clusters);
    program.store.judge = this.#judge;
    this.#polling = Promise.all([
      this.#poll(READING_MS, () => this.#read()),
      this.#poll(METRICS_MS, () => program.readMetrics()),
    ]);
  }

  get isCurrent(): boolean {
    return (this.#readings.at(-1)?.oldestPodMs ?? 0) <= this.#currentMs;
  }

  /** Sums up the time since the last row. */
  takeRow(event: EventRow['event'], dueMs: number): EventRow {
    const figures = figuresOf(this.#readings, dueMs, this.#currentMs);
    this.#readings = this.#readings.slice(-1);
    if (event === 'healthy') this.#currentMs = figures.oldestPodMs + CURRENT_MARGIN_MS;
    return {
      event,
      program: this.program.name,
      unended: this.#judge.unended(Date.now()),
      ...figures,
      ...this.#judge.takeFaults(),
      ...this.program.tally.take(),
    };
  }

  async stop(): Promise<void> {
    this.#isOver = true;
    await this.#polling;
  }

  async #poll(intervalMs: number, read: () => Promise<void>): Promise<void> {
    while (!this.#isOver) {
      await read();
      await delay(intervalMs);
    }
  }

  async #read(): Promise<void> {
    const usage = await this.program.supervisor.check();
    const atMs = Date.now();
    this.#readings.push({
      atMs,
      oldestPodMs: this.#judge.oldestPodMs(atMs),
      neighbourMs: this.#judge.neighbourAgeMs(atMs),
      senderWaitMs: this.program.senderWaitMs,
      ...usage,
    });
  }
}
