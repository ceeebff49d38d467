import { rollupProgressRecord, watermarkOf } from '@tandem/records';
import { lastRecordBefore, type Log, type LogRecord, type TopicId, topicName } from '@tandem/log';

import { EVALUATION_INTERVAL_MS } from './rules.ts';

/** Reads rollup's progress from the log as Unix ms, or −∞ while a partition has none. */
export class RollupProgress {
  readonly #log: Log;
  readonly #prefix: string;

  constructor(log: Log, prefix: string) {
    this.#log = log;
    this.#prefix = prefix;
  }

  /** The newest evaluation that every partition of `rollups` has. */
  recordedMs(): Promise<number> {
    return this.#least('rollups', (record) => {
      const progress = rollupProgressRecord.decode(record);
      return progress.ok ? Math.min(...Object.values(progress.value.groups)) : -Infinity;
    });
  }

  /** The newest evaluation that is due in every partition of `deduped`. */
  async dueMs(): Promise<number> {
    const watermarkMs = await this.#least('deduped', ({ headers }) => watermarkOf(headers) ?? -Infinity);
    return Math.floor(watermarkMs / EVALUATION_INTERVAL_MS) * EVALUATION_INTERVAL_MS;
  }

  async #least(id: TopicId, read: (last: LogRecord) => number): Promise<number> {
    const topic = topicName(this.#prefix, id);
    const { signal } = new AbortController();
    const times = Array.from({ length: await this.#log.partitions(topic) }, async (_, partition) => {
      const { end } = await this.#log.bounds(topic, partition);
      const last = await lastRecordBefore(this.#log, { topic, partition, signal }, end);
      return last === undefined ? -Infinity : read(last);
    });
    return Math.min(...(await Promise.all(times)));
  }
}
