import type { LeaseClaim } from '@tandem/leases';
import type { LogRecord, OutgoingRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';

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
  /** The part of `inputBytes` that has samples. */
  datedBytes = 0;
  /** The time of those records' newest samples, averaged by size. It is in Unix ms. */
  meanSampleMs = 0;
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

  /** Moves past a record of the input that has been processed. */
  pass({ offset, timestampMs, value, headers }: LogRecord): void {
    const bytes = value?.length ?? 0;
    this.inputRecords++;
    this.inputBytes += bytes;
    this.timestampMs = timestampMs;
    this.next = offset + 1;
    const sampleMs = Number(headers[HEADER.maxTimestampMs]);
    if (bytes === 0 || !Number.isSafeInteger(sampleMs)) return;
    this.datedBytes += bytes;
    this.meanSampleMs += (sampleMs - this.meanSampleMs) * (bytes / this.datedBytes);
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
