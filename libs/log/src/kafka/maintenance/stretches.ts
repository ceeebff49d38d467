import type { LogRecord } from '../../record.ts';
import { recordBytes } from '../wire/record-batch.ts';

/** Records whose offsets follow each other without a gap. */
export interface Stretch {
  readonly offset: number;
  readonly records: readonly LogRecord[];
  /** Whether it ends only because of its size, so that the next gap may be far away. */
  readonly isCut: boolean;
}

const MAX_STRETCH_BYTES = 8 * 1_048_576;

/** Divides records, which come in the order of their offsets, at each gap. */
export async function* stretchesOf(
  batches: AsyncIterable<readonly LogRecord[]>,
  maxBytes = MAX_STRETCH_BYTES,
): AsyncGenerator<Stretch, void, void> {
  let records: LogRecord[] = [];
  let offset = 0;
  let bytes = 0;
  for await (const batch of batches) {
    for (const record of batch) {
      const follows = record.offset === offset + records.length;
      if (records.length > 0 && (!follows || bytes >= maxBytes)) {
        yield { offset, records, isCut: follows };
        records = [];
        bytes = 0;
      }
      if (records.length === 0) offset = record.offset;
      records.push(record);
      bytes += recordBytes(record);
    }
  }
  if (records.length > 0) yield { offset, records, isCut: false };
}
