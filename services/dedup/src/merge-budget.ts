import type { MemoryAccount, MemoryBudget } from '@tandem/runtime/memory';

import type { MergeLimits } from './settings/settings.ts';

/** With scrapes every 15 s, the table looks at about ten samples of a series, which fit into a stream's share. */
export const MERGE_LIMITS: MergeLimits = {
  streamBytes: 262_144,
  seriesBytes: 160,
  sharedBytes: 48 * 1_048_576,
  tickSamples: 20_000,
};

/** In a small process the loans count only up to this share of its budget, or a failover would stop every rule. */
const MAX_PROCESS_SHARE = 1 / 8;

/** A stream's part of the budget. It ends with the claim on the stream's partition. */
export interface Borrower {
  readonly signal: AbortSignal;
}

/**
 * The memory for the samples that the merges of one thread hold. Each stream has a share by its number of series, which
 * no other can take. Beyond that it borrows from a common reserve, as short intervals and backlogs require.
 * The loans count in the budget of the process. They are bounded and samples come first, so others give way to them.
 */
export class MergeBudget {
  readonly limits: MergeLimits;
  readonly #loans = new Map<Borrower, number>();
  readonly #account: MemoryAccount | undefined;
  readonly #memory: MemoryBudget | undefined;
  readonly #watched = new WeakSet<AbortSignal>();

  constructor(limits = MERGE_LIMITS, memory?: MemoryBudget) {
    this.#account = memory?.open();
    this.#memory = memory;
    this.limits = limits;
  }

  shareBytes(series: number): number {
    return this.limits.streamBytes + series * this.limits.seriesBytes;
  }

  /** Returns how much of the reserve the other streams leave to one. */
  reserveBytes(borrower: Borrower): number {
    let bytes = this.limits.sharedBytes;
    for (const [other, loanBytes] of this.#loans) {
      if (other.signal.aborted) this.#loans.delete(other);
      else if (other !== borrower) bytes -= loanBytes;
    }
    return Math.max(0, bytes);
  }

  /** Notes how much a stream holds beyond its share. */
  lend(borrower: Borrower, bytes: number): void {
    if (bytes > 0) this.#loans.set(borrower, bytes);
    else if (!this.#loans.delete(borrower)) return;
    const { signal } = borrower;
    if (!this.#watched.has(signal)) signal.addEventListener('abort', () => this.#publish(), { once: true });
    this.#watched.add(signal);
    this.#publish();
  }

  /** What all streams hold beyond their shares. */
  get lentBytes(): number {
    let bytes = 0;
    for (const [{ signal }, loanBytes] of this.#loans) if (!signal.aborted) bytes += loanBytes;
    return bytes;
  }

  #publish(): void {
    const { offHeapWeight = 1, limitBytes = Infinity } = this.#memory ?? {};
    this.#account?.hold(Math.min(this.lentBytes * offHeapWeight, limitBytes * MAX_PROCESS_SHARE), 0);
  }
}
