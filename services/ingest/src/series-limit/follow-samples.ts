import { setImmediate } from 'node:timers/promises';

import { lastRecordBefore, type LogRecord, type RecordReader } from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';
import { type Clock, sleep } from '@tandem/runtime/time';

import { ACTIVE_MS } from './active-series.ts';

export interface Following {
  readonly log: RecordReader;
  readonly topic: string;
  readonly logger: Logger;
  readonly clock: Clock;
  readonly signal: AbortSignal;
  /** Returns whether the record took any work. */
  readonly apply: (record: LogRecord) => boolean;
}

const RETRY_MS = 1000;

/** Reads the recent past of every partition and resolves. It goes on reading until the signal aborts. */
export async function followSamples(following: Following): Promise<void> {
  const { log, topic } = following;
  const partitions = await retried(following, () => log.partitions(topic));
  await Promise.all(Array.from({ length: partitions ?? 0 }, (_, partition) => followPartition(following, partition)));
}

async function followPartition(following: Following, partition: number): Promise<void> {
  const { log, topic, signal, apply } = following;
  let next: number | undefined;
  const read = async (from: number, range: { readonly until?: number }): Promise<void> => {
    for await (const { records, nextOffset } of log.read({ topic, partition, signal, from, ...range })) {
      for (const record of records) if (apply(record)) await setImmediate();
      next = nextOffset;
    }
  };
  await retried(following, async () => {
    const { end } = await log.bounds(topic, partition);
    // The past is measured from the last record, because Tandem may have been down since.
    const last = await lastRecordBefore(log, { topic, partition, signal }, end);
    next ??= await log.offsetAt(topic, partition, Math.max(0, (last?.timestampMs ?? 0) - ACTIVE_MS));
    await read(next, { until: end });
  });
  void retried(following, () => read(next ?? 0, {}));
}

async function retried<T>({ logger, clock, signal }: Following, work: () => Promise<T>): Promise<T | undefined> {
  while (!signal.aborted) {
    try {
      return await work();
    } catch (error) {
      if (!(signal.aborted as boolean))
        logger.warn({ error }, 'cannot read the active series from the log, will retry');
      await sleep(RETRY_MS, signal, clock);
    }
  }
  return undefined;
}
