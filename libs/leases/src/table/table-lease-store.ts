import type { SharedTable } from '@tandem/log/embedded';
import { withTimeout } from '@tandem/runtime/time';

import {
  checkLeaseRequest,
  checkPurgeRequest,
  decideLease,
  isExpiredFor,
  type LeaseOperation,
} from '../lease-decision.ts';
import {
  type Lease,
  type LeaseClaim,
  type LeaseListener,
  type LeaseOutcome,
  type LeaseStore,
  LeaseStoreError,
} from '../lease.ts';

/** The maximum number of calls that wait for the disk. */
const CAPACITY = 10_000;

export interface TableLeaseOptions {
  /** The store's clock, in Unix ms. All processes must use the same clock. Default `Date.now`. */
  readonly now?: () => number;
  /** The longest time a call may wait for the disk. Default 5000. */
  readonly timeoutMs?: number;
}

/** A lease store in a table, which is that of the embedded log or, for tests, one in memory. */
export class TableLeaseStore implements LeaseStore {
  readonly #table: SharedTable<Lease>;
  readonly #now: () => number;
  readonly #timeoutMs: number;
  readonly #closing = new AbortController();
  readonly #waiting = new Set<Promise<unknown>>();
  #closed: Promise<void> | undefined;

  constructor(table: SharedTable<Lease>, { now = Date.now, timeoutMs = 5000 }: TableLeaseOptions) {
    this.#table = table;
    this.#now = now;
    this.#timeoutMs = timeoutMs;
  }

  async acquire(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('acquire', claim, ttlMs);
  }

  async renew(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('renew', claim, ttlMs);
  }

  async handOver(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('handOver', claim, ttlMs);
  }

  async purge(expiredForMs: number): Promise<number> {
    checkPurgeRequest(expiredForMs);
    return this.#call('remove leases', async () => {
      const clusters = [...(await this.#table.read()).keys()];
      return this.#table.update((rows) => {
        const nowMs = this.#now();
        const leases = clusters.flatMap((cluster) => rows.get(cluster) ?? []);
        const expired = leases.filter((lease) => isExpiredFor(lease, expiredForMs, nowMs));
        for (const { cluster } of expired) rows.delete(cluster);
        return expired.length;
      });
    });
  }

  async list(): Promise<readonly Lease[]> {
    const leases = await this.#call('list leases', () => this.#table.read());
    return [...leases.values()].sort((a, b) => (a.cluster < b.cluster ? -1 : 1));
  }

  async watch(listener: LeaseListener, signal: AbortSignal): Promise<void> {
    // The store catches up first, so that the listener gets no change from before this call.
    await this.#call('watch leases', () => this.#table.read());
    const stopSignal = AbortSignal.any([signal, this.#closing.signal]);
    if (stopSignal.aborted) return;
    const stop = this.#table.watch((_, lease) => {
      if (lease !== undefined) listener(lease);
    });
    stopSignal.addEventListener('abort', stop, { once: true });
  }

  async ping(): Promise<void> {
    await this.#call('reach the lease store', () => this.#table.read());
  }

  close(): Promise<void> {
    this.#closing.abort();
    this.#closed ??= Promise.allSettled(this.#waiting).then(() => this.#table.close());
    return this.#closed;
  }

  async #change(operation: LeaseOperation, claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    checkLeaseRequest(claim, ttlMs);
    return this.#call('change a lease', (isLate) =>
      this.#table.update((rows) => {
        const outcome = decideLease({ operation, claim, ttlMs, stored: rows.get(claim.cluster), nowMs: this.#now() });
        if (outcome.outcome === 'granted' && !isLate()) rows.set(claim.cluster, outcome.lease);
        return outcome;
      }),
    );
  }

  /** Runs a call within the timeout. `isLate` tells the call that its caller has been given an error. */
  async #call<T>(action: string, run: (isLate: () => boolean) => Promise<T>): Promise<T> {
    if (this.#closing.signal.aborted) throw new LeaseStoreError(`cannot ${action}: the store is closed`);
    if (this.#waiting.size >= CAPACITY) throw new LeaseStoreError(`cannot ${action}: ${CAPACITY} calls are waiting`);
    let isLate = false;
    const giveUp = (): Promise<never> => {
      isLate = true;
      return Promise.reject(new Error(`the disk did not answer within ${this.#timeoutMs} ms`));
    };
    try {
      const running: Promise<T> = run(() => isLate).finally(() => this.#waiting.delete(running));
      this.#waiting.add(running);
      return await withTimeout(running, this.#timeoutMs, giveUp);
    } catch (cause) {
      throw new LeaseStoreError(`cannot ${action}: ${messageOf(cause)}`, { cause });
    }
  }
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
