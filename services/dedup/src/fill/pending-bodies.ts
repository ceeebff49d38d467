import { compress, inflate, rewrite, type SeriesTracker, throwIfNoMemory } from '@tandem/remote-write';

import type { CatchUpOptions } from '../catch-up/catch-up.ts';
import type { ReplicaRecord } from '../core/records.ts';

/** The size limit of one buffer, in compressed bytes. */
const MAX_PENDING_BYTES = 16_777_216;

/** Buffers a replica's undecided samples of filled targets, in order. */
export class PendingBodies {
  #entries: ReplicaRecord[] = [];
  #bytes = 0;

  get isEmpty(): boolean {
    return this.#entries.length === 0;
  }

  fits(entry: ReplicaRecord): boolean {
    return this.#bytes + sizeOf(entry) <= MAX_PENDING_BYTES;
  }

  /** Adds a body and returns the number of older bodies evicted for it. */
  add(entry: ReplicaRecord): number {
    this.#entries.push(entry);
    this.#bytes += sizeOf(entry);
    let evicted = 0;
    while (this.#bytes > MAX_PENDING_BYTES && evicted < this.#entries.length - 1) {
      this.#bytes -= sizeOf(this.#entries[evicted++]);
    }
    this.#entries.splice(0, evicted);
    return evicted;
  }

  /** Evicts the bodies appended before this time, Unix ms. */
  forgetBefore(timestampMs: number): void {
    const firstRetained = this.#entries.findIndex(({ record }) => record.timestampMs >= timestampMs);
    if (firstRetained === 0) return;
    this.#set(firstRetained < 0 ? [] : this.#entries.slice(firstRetained));
  }

  /** Visits all bodies, oldest first, and keeps the remainders that the callback returns. */
  async decide(getRemainder: (entry: ReplicaRecord) => Promise<ReplicaRecord | undefined>): Promise<void> {
    const open: ReplicaRecord[] = [];
    for (const entry of this.#entries) {
      const remainder = await getRemainder(entry);
      if (remainder !== undefined) open.push(remainder);
    }
    this.#set(open);
  }

  clear(): void {
    this.#set([]);
  }

  #set(entries: ReplicaRecord[]): void {
    this.#entries = entries;
    this.#bytes = entries.reduce((sum, entry) => sum + sizeOf(entry), 0);
  }
}

function sizeOf(entry: ReplicaRecord | undefined): number {
  return entry?.record.value?.length ?? 0;
}

/**
 * Copies a record with only the selected samples. Returns `undefined` if there are none.
 *
 * @throws {NoMemoryError}
 */
export function extractSamples(
  { record, headers }: ReplicaRecord,
  { state, settings }: Pick<CatchUpOptions, 'state' | 'settings'>,
  advance: SeriesTracker['advance'],
): ReplicaRecord | undefined {
  if (record.value === null || headers.samples === 0) return undefined;
  const replicaLabel = headers.replicaLabel ?? state.activeSettings.at(record.offset).replicaLabel;
  const protocol = headers.protocol === '1.0' ? 'v1' : 'v2';
  const value = inflate(record.value, settings.maxDecodedBytes, (data) => {
    const rewritten = rewrite(protocol, data, { replicaLabel, series: { advance }, onlyKept: true });
    if (!rewritten.ok) throwIfNoMemory(rewritten.problem);
    return rewritten.ok && rewritten.keptSamples > 0 ? compress(rewritten.body) : undefined;
  });
  if (!value.ok) throwIfNoMemory(value.problem);
  // An unreadable body can be skipped, because it was counted on arrival.
  return value.ok && value.value !== undefined ? { headers, record: { ...record, value: value.value } } : undefined;
}
