import { decodeSamplesHeaders, rejectRecord } from '@tandem/records';
import { type LogRecord } from '@tandem/log';

import { placeOf } from './ledger/place-of.ts';
import { type ProcessorOptions } from './processor-options.ts';
import { type Transaction } from './transaction.ts';

interface Rejection {
  readonly record: LogRecord;
  readonly transaction: Transaction;
  readonly cause: { readonly reason: string; readonly detail: string; readonly samples: number };
}

export interface RejectOptions extends Pick<
  ProcessorOptions,
  'topics' | 'partition' | 'settings' | 'observer' | 'onReject'
> {
  /** Full name of the topic it is of. Default: that of samples. */
  readonly sourceTopic?: string;
}

/** Writes a record that cannot be processed to `rejects`. Processing continues with the next record. */
export function writeReject(options: RejectOptions, { record, transaction, cause }: Rejection): void {
  const { topics, partition, settings, observer, onReject, sourceTopic = options.topics.samples } = options;
  const { reason, detail, samples } = cause;
  const { offset, timestampMs, key, headers, value } = record;
  const reject = {
    by: 'dedup',
    reason,
    detail,
    sourceTopic,
    sourcePartition: partition,
    sourceOffset: offset,
    timestampMs,
    key,
    headers,
    value,
  };
  const encoded = rejectRecord.encode(reject, settings.maxRecordBytes);
  transaction.write({ topic: topics.rejects, partition, key: new TextEncoder().encode(sourceTopic), ...encoded });
  const decoded = samples === 0 ? undefined : decodeSamplesHeaders(headers);
  if (decoded?.ok === true) transaction.tally.dropped(placeOf(record, decoded.headers), 'reject', samples);
  transaction.afterwards(() => {
    observer.rejected(reason);
    onReject(record, reason, detail);
  });
}
