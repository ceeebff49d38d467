import type { RecordBatch, RecordReader } from '@tandem/log';

import { logTimeOf } from './log-time.ts';

/**
 * Returns a reader that gives each record of dedup's input its log time in place of its append time.
 *
 * @param onReread gets the bytes of the values in each batch of a read that does not follow the log
 */
export function timedReader(
  log: RecordReader,
  inputTopics: readonly string[],
  onReread?: (bytes: number) => void,
): RecordReader {
  return {
    read: (request) => {
      const batches = inputTopics.includes(request.topic) ? withLogTimes(log.read(request)) : log.read(request);
      return request.until === undefined || onReread === undefined ? batches : counted(batches, onReread);
    },
    bounds: (topic, partition) => log.bounds(topic, partition),
    offsetAt: (topic, partition, timeMs) => log.offsetAt(topic, partition, timeMs),
    partitions: (topic) => log.partitions(topic),
  };
}

async function* withLogTimes(batches: AsyncIterable<RecordBatch>): AsyncGenerator<RecordBatch> {
  for await (const batch of batches) {
    const records = batch.records.map((record) => {
      const timestampMs = logTimeOf(record);
      return timestampMs === record.timestampMs ? record : { ...record, timestampMs };
    });
    yield { ...batch, records };
  }
}

async function* counted(
  batches: AsyncIterable<RecordBatch>,
  count: (bytes: number) => void,
): AsyncGenerator<RecordBatch> {
  for await (const batch of batches) {
    count(batch.records.reduce((sum, { value }) => sum + (value?.length ?? 0), 0));
    yield batch;
  }
}
