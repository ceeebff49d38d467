import { Schedule } from '@tandem/aggregates/forms';
import { LogError, type LogRecord } from '@tandem/log';
import { PartitionCursor } from '@tandem/log/follow';

import type { AggregatesContext } from './context.ts';
import { applyRecord } from './schedule-records.ts';

/** It is well within the notice of a change, so a record is never judged without a change that applies to it. */
const FRESH_MS = 5000;

/** A copy of what `aggregate-forms` says about one target. */
export class StoredSchedule {
  readonly schedule = new Schedule();
  /** Whether the topic exists. Kafka may lack it, or deny access to it. */
  exists = false;
  readonly #context: AggregatesContext;
  readonly #cursor: PartitionCursor;
  /** The last reading. The next one begins when it is over. */
  #reading: { readonly askedAtMs: number; readonly done: Promise<void> } | undefined;

  constructor(context: AggregatesContext) {
    this.#context = context;
    this.#cursor = new PartitionCursor({
      log: context.log,
      topic: context.topics.forms,
      partition: 0,
      take: ({ records }) => {
        for (const record of records) this.#take(record);
      },
      onRestart: () => this.#clear(),
    });
  }

  /** Reads all that has been announced before the call. @throws {LogError} */
  refresh(): Promise<void> {
    const before = this.#reading?.done.catch(() => undefined);
    const done = (before ?? Promise.resolve()).then(() => this.#read());
    const reading = { askedAtMs: this.#context.now(), done };
    this.#reading = reading;
    done.catch(() => (reading.askedAtMs = NaN));
    return done;
  }

  /** Makes sure that it has every change that applies to the records which exist now. @throws {LogError} */
  keepFresh(): Promise<void> {
    const last = this.#reading;
    return last !== undefined && Math.abs(this.#context.now() - last.askedAtMs) < FRESH_MS ? last.done : this.refresh();
  }

  async #read(): Promise<void> {
    try {
      await this.#cursor.catchUp(this.#context.stopping);
      this.exists = true;
    } catch (error) {
      if (!this.#canDoWithout(error)) throw error;
      this.exists = false;
      this.#clear();
    }
  }

  /** A target that has no aggregates needs no rights on the topic. */
  #canDoWithout(error: unknown): boolean {
    if (!(error instanceof LogError)) return false;
    const hasNone = this.#context.target.aggregate === undefined && this.schedule.versions.length === 0;
    return error.reason === 'unknown-topic' || (error.reason === 'misconfigured' && hasNone);
  }

  #clear(): void {
    this.schedule.versions = [];
    this.schedule.forms.clear();
  }

  #take(record: LogRecord): void {
    const { id, logger, target } = this.#context;
    const problem = applyRecord(this.schedule, id, record);
    if (problem !== undefined) logger.warn({ target: target.name, problem }, 'cannot read how a metric is aggregated');
  }
}
