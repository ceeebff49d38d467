import type { DedupedHeaders } from '@tandem/records';

import type { ReplicaRecord } from '../replica-record.ts';

/** The records of `samples` that a takeover has found whole in `deduped`. None of their samples can still wait. */
export class PassedRecords {
  readonly #byOffset = new Map<number, Pick<DedupedHeaders, 'samples' | 'receivedAtMs'>>();
  #firstOffset: number;

  /** @param isTrimmed whether `deduped` may have lost the output of records that `samples` still has */
  constructor(isTrimmed: boolean) {
    this.#firstOffset = isTrimmed ? Infinity : -Infinity;
  }

  add({ reason, sourceOffset, samples, receivedAtMs }: DedupedHeaders): void {
    if (reason !== undefined) return;
    this.#byOffset.set(sourceOffset, { samples, receivedAtMs });
    this.#firstOffset = Math.min(this.#firstOffset, sourceOffset);
  }

  /** The time of arrival counts too, because a record copied from another partition has that one's offset. */
  has({ record, headers }: ReplicaRecord): boolean {
    // A full log gives up delivered samples, which must not come out again.
    if (record.offset < this.#firstOffset) return true;
    const output = this.#byOffset.get(record.offset);
    return output?.samples === headers.samples && output.receivedAtMs === headers.receivedAtMs;
  }
}
