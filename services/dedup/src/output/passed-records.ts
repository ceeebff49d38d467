import type { DedupedHeaders } from '@tandem/records';

import type { ReplicaRecord } from '../replica-record.ts';

/** The records of `samples` that a takeover has found whole in `deduped`. None of their samples can still wait. */
export class PassedRecords {
  readonly #byOffset = new Map<number, Pick<DedupedHeaders, 'samples' | 'receivedAtMs'>>();

  add({ pair, reason, sourceOffset, samples, receivedAtMs }: DedupedHeaders): void {
    if (pair !== undefined && reason === undefined) this.#byOffset.set(sourceOffset, { samples, receivedAtMs });
  }

  /** Dedup also compares the time of arrival, because a record copied from another partition has that one's offset. */
  has({ record, headers }: ReplicaRecord): boolean {
    const output = this.#byOffset.get(record.offset);
    return output?.samples === headers.samples && output.receivedAtMs === headers.receivedAtMs;
  }

  clear(): void {
    this.#byOffset.clear();
  }
}
