import { type Log, LogError, type LogRecord, type OutgoingRecord, type RecordReader } from '@tandem/log';
import { HEADER } from '@tandem/records';

/** A record of this kind stands for one that damage has removed, so that those after it keep their offsets. */
const LOST = {
  key: null,
  value: new Uint8Array(),
  headers: { [HEADER.kind]: 'lost' },
};
const MAX_APPEND_RECORDS = 10_000;

export interface PartitionCopy {
  readonly from: RecordReader;
  readonly source: string;
  /** Its topic `destination` must be empty, and keep the append times. */
  readonly to: Pick<Log, 'append'>;
  readonly destination: string;
  readonly partition: number;
  /** Whether each copy is as far from the beginning as its original. Otherwise the gaps between offsets close. */
  readonly keepsDistances: boolean;
  /** Sees each record, and returns what to store for it. */
  readonly map: (record: LogRecord) => LogRecord;
}

/** Copies a partition with its append times, and returns the bounds that the original had. */
export async function copyPartition(copy: PartitionCopy): Promise<{ readonly start: number; readonly end: number }> {
  const { from, source, to, destination: topic, partition, keepsDistances, map } = copy;
  const { start, end } = await from.bounds(source, partition);
  // Kafka refuses a record from the future, which a clock that was ahead may have left.
  const nowMs = Date.now();
  let waiting: OutgoingRecord[] = [];
  let count = 0;
  let lastMs = nowMs;
  const flush = async (): Promise<void> => {
    const last = (await to.append(waiting)).at(-1);
    waiting = [];
    if (last !== undefined && last.offset !== count - 1)
      throw new LogError('misconfigured', `cannot fill "${topic}": something else writes to it`);
  };
  const add = async ({ key, value, headers }: Pick<LogRecord, 'key' | 'value' | 'headers'>): Promise<void> => {
    waiting.push({ topic, partition, key, value, headers, appendedMs: lastMs });
    count++;
    if (waiting.length >= MAX_APPEND_RECORDS) await flush();
  };
  const fillUpTo = async (offset: number): Promise<void> => {
    if (!keepsDistances) return;
    for (let lost = offset - start - count; lost > 0; lost--) await add(LOST);
  };
  for await (const { records } of from.read({ topic: source, partition, from: start, until: end })) {
    for (const record of records) {
      lastMs = Math.min(record.timestampMs, nowMs);
      await fillUpTo(record.offset);
      await add(map(record));
    }
    await flush();
  }
  await fillUpTo(end);
  await flush();
  return { start, end };
}
