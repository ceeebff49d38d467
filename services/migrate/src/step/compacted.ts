import { type LogRecord, type OutgoingRecord, readToBarrier, type TopicId } from '@tandem/log';

import type { MigrationContext } from './step.ts';

/** The largest append, which stays well below what the drivers queue. */
const MAX_APPEND_BYTES = 4 * 1_048_576;
const MAX_APPEND_RECORDS = 5000;

/** Returns the last record of each key in a partition of a compacted topic, oldest first and without tombstones. */
export async function latestRecords(
  { log, topic: nameOf, signal }: MigrationContext,
  id: TopicId,
  partition: number,
  from = 0,
): Promise<readonly LogRecord[]> {
  const topic = nameOf(id);
  const latest = new Map<string, LogRecord>();
  const { start } = await log.bounds(topic, partition);
  await readToBarrier(log, { topic, partition, signal }, Math.max(start, from), (record) => {
    const key = Buffer.from(record.key ?? []).toString('latin1');
    latest.delete(key);
    if (record.value !== null) latest.set(key, record);
  });
  signal.throwIfAborted();
  return [...latest.values()];
}

/** Appends any number of records, in order. */
export async function appendAll(
  { log, signal }: Pick<MigrationContext, 'log' | 'signal'>,
  records: Iterable<OutgoingRecord>,
): Promise<void> {
  let batch: OutgoingRecord[] = [];
  let bytes = 0;
  for (const record of records) {
    batch.push(record);
    bytes += record.value?.length ?? 0;
    if (bytes < MAX_APPEND_BYTES && batch.length < MAX_APPEND_RECORDS) continue;
    signal.throwIfAborted();
    await log.append(batch);
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) await log.append(batch);
}

/**
 * Replaces the records of a compacted topic one by one, under the same keys. `convert` returns `undefined` for a record
 * that stays, because it is in today's form or is damaged.
 *
 * @returns the number of records that were replaced
 */
export async function rewriteTopic(
  context: MigrationContext,
  id: TopicId,
  convert: (record: LogRecord, partition: number) => Pick<OutgoingRecord, 'value' | 'headers'> | undefined,
): Promise<number> {
  if (!(await context.hasTopic(id))) return 0;
  const topic = context.topic(id);
  let count = 0;
  for (let partition = 0; partition < (await context.log.partitions(topic)); partition++) {
    const records = (await latestRecords(context, id, partition)).flatMap((record) => {
      const converted = convert(record, partition);
      return converted === undefined ? [] : [{ ...converted, topic, partition, key: record.key }];
    });
    await appendAll(context, records);
    count += records.length;
  }
  return count;
}
