import { crc32c } from '@tandem/runtime/crc32c';

import { BATCH } from '../../../src/kafka/wire/record-batch.ts';

/** Corrects the checksum of a batch that a test has changed, as a broker would. */
export function withChecksum(batch: Buffer): Buffer {
  batch.writeUInt32BE(crc32c(batch.subarray(BATCH.attributes)), BATCH.crc);
  return batch;
}
