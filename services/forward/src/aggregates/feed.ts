import type { Aggregation } from '@tandem/aggregates/aggregation';
import type { LogRecord } from '@tandem/log';
import { decodeDedupedHeaders, isBody } from '@tandem/records';
import { inflate, readSamples, throwIfNoMemory, toV1 } from '@tandem/remote-write';

import { arrivalOf } from './raw-filter.ts';

/** The samples that the target gets neither raw nor in an aggregate. */
type LeftOut = Readonly<Record<'outOfOrder' | 'overBudget', number>>;

const NONE: LeftOut = { outOfOrder: 0, overBudget: 0 };

/**
 * Hands a record of `deduped` to an aggregation. One that cannot be read is passed over, because forward rejects it.
 *
 * @throws {NoMemoryError} so that the record is read again
 */
export function feed(aggregation: Aggregation, record: LogRecord, maxDecodedBytes: number): LeftOut {
  const decoded = isBody(record.headers) ? decodeDedupedHeaders(record.headers) : undefined;
  if (decoded?.ok !== true || record.value === null || decoded.headers.isFuture === true) return NONE;
  const reader = aggregation.readerOf(arrivalOf(decoded.headers, record.timestampMs));
  if (reader === undefined) return NONE;
  const protocol = decoded.headers.protocol === '1.0' ? 'v1' : 'v2';
  const inflated = inflate(record.value, maxDecodedBytes, (data) => {
    const read = readSamples(protocol, data, reader);
    // Version 2.0 has its metadata with every series, where it costs too much to read every time.
    const converted = protocol === 'v2' && reader.lacksMetadata ? toV1(data, () => true) : undefined;
    if (converted?.ok === true) reader.families(converted.families);
    return read;
  });
  const read = inflated.ok ? inflated.value : inflated;
  if (!read.ok) throwIfNoMemory(read.problem);
  return reader;
}
