import type { RecordBatch, RecordReader } from '@tandem/log';

import { logTimeOf } from './log-time.ts';

/** Returns a reader that gives each record of dedup's input its log time in place of its append time. */
export function timedReader(log: RecordReader, inputTopics: readonly string[]): RecordReader {
  return {
    read: (request) => (inputTopics.includes(request.topic) ? withLogTimes(log.read(request)) : log.read(request)),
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
