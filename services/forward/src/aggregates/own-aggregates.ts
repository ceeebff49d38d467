import type { LogRecord, RecordReader } from '@tandem/log';
import { HEADER, isAggregates } from '@tandem/records';

/** Returns a way to read in which a target's own aggregates are bodies like any other. */
export function withOwnAggregates(
  log: Pick<RecordReader, 'read'>,
  rollupsTopic: string | undefined,
  target: string,
): RecordReader['read'] {
  const asBody = (record: LogRecord): LogRecord => {
    if (!isAggregates(record.headers) || record.headers[HEADER.target] !== target) return record;
    const { [HEADER.kind]: _, ...headers } = record.headers;
    return { ...record, headers };
  };
  const readRollups: RecordReader['read'] = async function* (request) {
    for await (const batch of log.read(request)) yield { ...batch, records: batch.records.map(asBody) };
  };
  return (request) => (request.topic === rollupsTopic ? readRollups(request) : log.read(request));
}
