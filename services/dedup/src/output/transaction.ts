import type { LeaseClaim } from '@tandem/leases';
import type { OutgoingRecord } from '@tandem/log';

import { keyText } from '../replica-record.ts';
import { Tally } from './tally.ts';

/** Collects the outputs, cluster states and position that are committed together, and callbacks for afterwards. */
export class Transaction {
  /** Records for `deduped`, `elections` and `rejects`, in order. */
  readonly outputs: OutgoingRecord[] = [];
  readonly #clusters = new Map<string, OutgoingRecord>();
  /** The latest changed lease of each cluster, or `undefined` for a vacant one, whose lease is left to expire. */
  readonly leases = new Map<string, LeaseClaim | undefined>();
  readonly #callbacks: (() => void)[] = [];
  readonly tally = new Tally();
  /** The time of its first record on the monotonic clock. */
  readonly openedAtMs: number;
  inputRecords = 0;
  inputBytes = 0;
  outputBytes = 0;
  /** Offset of the first record not yet processed. */
  next: number;
  /** Append time of the last record, Unix ms. */
  timestampMs = 0;
  /** End of the partition when it was last read. */
  end = 0;

  constructor(next: number, openedAtMs: number) {
    this.next = next;
    this.openedAtMs = openedAtMs;
  }

  /** All records to write, with only the last state of each cluster. */
  get records(): readonly OutgoingRecord[] {
    return [...this.outputs, ...this.#clusters.values()];
  }

  /** Whether it has no input, output, counts or callbacks. */
  get isEmpty(): boolean {
    const isSilent = this.outputs.length === 0 && this.#callbacks.length === 0;
    return this.inputRecords === 0 && isSilent && this.tally.rows.length === 0;
  }

  write(record: OutgoingRecord): void {
    this.outputs.push(record);
    this.outputBytes += record.value?.length ?? 0;
  }

  /** Writes a cluster's state, replacing any earlier state in this transaction. */
  writeCluster(record: OutgoingRecord): void {
    this.#clusters.set(keyText(record.key), record);
  }

  /** Registers a callback that runs only if the transaction commits. */
  afterCommit(callback: () => void): void {
    this.#callbacks.push(callback);
  }

  committed(): void {
    for (const callback of this.#callbacks) callback();
  }
}
