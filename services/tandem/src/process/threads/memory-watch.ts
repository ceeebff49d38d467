import { readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Component } from '@tandem/runtime/lifecycle';
import type { MemoryBudget } from '@tandem/runtime/memory';
import { gauge, type Logger, type Metrics } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

export const MEMORY_METRICS = {
  budget: gauge({
    name: 'tandem_memory_budget_bytes',
    help: 'Memory that rules, aggregates and the filling of holes may take together.',
  }),
  used: gauge({ name: 'tandem_memory_budget_used_bytes', help: 'Estimate of what they take of that budget.' }),
  halvings: gauge({
    name: 'tandem_memory_budget_halvings',
    help: 'How often the budget is halved at present, because the process or a thread has run out of memory.',
  }),
};

const NOTE_FILE = 'short-of-memory';
const LOOK_MS = 1000;
/** One halving is taken back after this long without a death. */
const HALVED_MS = 3_600_000;

interface MemoryWatchOptions {
  readonly budget: MemoryBudget;
  /** Where the note for the next start is kept. Without this folder there is no note. */
  readonly folder: string;
  /** The services of the process. Others may share the folder. */
  readonly services: readonly string[];
  readonly isNearLimit: () => boolean;
  readonly isTight: () => boolean;
  readonly logger: Logger;
  readonly metrics: Pick<Metrics, 'instruments' | 'beforeRead'>;
  readonly clock: Clock;
}

/**
 * Lets the start after a death for lack of memory get past its cause, which the log replays. A process gets no notice of
 * such a death, so it keeps a note on the disk while it is near its limit. A start that finds one halves its budget.
 */
export class MemoryWatch implements Component {
  readonly name = 'memory';
  readonly #options: MemoryWatchOptions;
  readonly #file: string;
  #halved = { times: 0, atMs: 0 };
  /** The halvings that the note asks for, or 0 if there is none. */
  #noted: number | undefined;
  #cancel = (): void => undefined;

  constructor(options: MemoryWatchOptions) {
    const { budget, folder, services, metrics } = options;
    this.#options = options;
    this.#file = join(folder, services.length === 1 ? `${NOTE_FILE}-${services.join()}` : NOTE_FILE);
    const gauges = metrics.instruments(MEMORY_METRICS);
    metrics.beforeRead(() => {
      gauges.budget.set(budget.limitBytes);
      gauges.used.set(budget.usedBytes);
      gauges.halvings.set(budget.halvings);
    });
  }

  start(): Promise<void> {
    const { budget, logger } = this.#options;
    const halvings = this.#readNote();
    if (halvings > budget.halvings) {
      budget.halvings = halvings;
      const fields = { budgetBytes: budget.limitBytes, remedy: 'If this happens again, give Tandem more memory.' };
      logger.warn(fields, 'the last run ended while it was short of memory, so this one begins with a smaller budget');
    }
    this.#look();
    return Promise.resolve();
  }

  stop(): Promise<void> {
    this.#cancel();
    this.#writeNote(0);
    return Promise.resolve();
  }

  #look(): void {
    const { budget, clock, isNearLimit, isTight } = this.#options;
    budget.noteTight(isTight());
    const isOver = budget.halvings === this.#halved.times && clock.now() - this.#halved.atMs >= HALVED_MS;
    if (isOver && budget.halvings > 0) budget.halvings--;
    if (budget.halvings !== this.#halved.times) this.#halved = { times: budget.halvings, atMs: clock.now() };
    this.#writeNote(budget.halvings + Number(isNearLimit()));
    this.#cancel = clock.schedule(() => this.#look(), LOOK_MS);
  }

  /** A note from a run with other limits says nothing about this one. */
  #readNote(): number {
    try {
      const [halvings = 0, fullBytes] = readFileSync(this.#file, 'utf8').split(' ').map(Number);
      return fullBytes === this.#options.budget.fullBytes ? halvings : 0;
    } catch {
      return 0;
    }
  }

  #writeNote(halvings: number): void {
    if (halvings === this.#noted) return;
    this.#noted = halvings;
    try {
      if (halvings === 0) rmSync(this.#file, { force: true });
      else writeFileSync(this.#file, `${halvings} ${this.#options.budget.fullBytes}\n`);
    } catch (error) {
      this.#options.logger.debug({ error }, 'cannot tell the next start whether memory is short');
    }
  }
}
