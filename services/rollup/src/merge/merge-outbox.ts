import type { OutgoingRecord } from '@tandem/log';

/** What a merge partition has yet to commit. */
export class MergeOutbox {
  #records: OutgoingRecord[] = [];
  #owesCheckpoint = false;

  get isEmpty(): boolean {
    return this.#records.length === 0;
  }

  /** Adds records for `rollups`, which a checkpoint must follow. So must an evaluation without any. */
  addResults(records: readonly OutgoingRecord[]): void {
    for (const record of records) this.#records.push(record);
    this.#owesCheckpoint = true;
  }

  /** Adds records for the topics of long windows. */
  addParts(records: readonly OutgoingRecord[]): void {
    for (const record of records) this.#records.push(record);
  }

  take(): { readonly records: readonly OutgoingRecord[]; readonly owesCheckpoint: boolean } {
    const taken = { records: this.#records, owesCheckpoint: this.#owesCheckpoint };
    this.#records = [];
    this.#owesCheckpoint = false;
    return taken;
  }
}
