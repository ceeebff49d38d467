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
import { LeaseDirectory } from './lease-directory.ts';
import { messageOf } from './lease-tables.ts';

export interface EmbeddedLeaseOptions {
  /** The lease directory, `<data directory>/leases`. It is created if missing and must be on a local file system. */
  readonly path: string;
  /** The store's clock, in Unix ms. All processes must use the same clock. Default `Date.now`. */
  readonly now?: () => number;
  /** The longest time a change may wait for the disk or for other writers. Default 5000. */
  readonly timeoutMs?: number;
}

/**
 * Opens the leases in a data directory, which any number of stores and processes on the machine may share.
 *
 * @throws {LeaseStoreError} if the directory cannot be opened
 */
export async function openEmbeddedLeaseStore(options: EmbeddedLeaseOptions): Promise<EmbeddedLeaseStore> {
  return new EmbeddedLeaseStore(await LeaseDirectory.open(options.path), options);
}

/** A lease store on LMDB. Create it with {@link openEmbeddedLeaseStore}. */
export class EmbeddedLeaseStore implements LeaseStore {
  readonly #directory: LeaseDirectory;
  readonly #now: () => number;
  readonly #timeoutMs: number;
  readonly #closing = new AbortController();
  #closed: Promise<void> | undefined;

  constructor(directory: LeaseDirectory, { now = Date.now, timeoutMs = 5000 }: Omit<EmbeddedLeaseOptions, 'path'>) {
    this.#directory = directory;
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
    this.#checkOpen('remove leases');
    const { tables, queue } = this.#directory;
    return queue.run(() => {
      const nowMs = this.#now();
      const expired = tables.list().filter((lease) => isExpiredFor(lease, expiredForMs, nowMs));
      for (const { cluster } of expired) tables.remove(cluster);
      return expired.length;
    }, this.#timeoutMs);
  }

  async list(): Promise<readonly Lease[]> {
    return this.#read('list leases', ({ tables }) => tables.list());
  }

  async watch(listener: LeaseListener, signal: AbortSignal): Promise<void> {
    return this.#read('watch leases', (directory) => {
      const stopSignal = AbortSignal.any([signal, this.#closing.signal]);
      if (!stopSignal.aborted) stopSignal.addEventListener('abort', directory.watch(listener), { once: true });
    });
  }

  async ping(): Promise<void> {
    return this.#read('reach the lease store', ({ tables }) => void tables.lastChange());
  }

  close(): Promise<void> {
    this.#closing.abort();
    this.#closed ??= this.#directory.release();
    return this.#closed;
  }

  async #change(operation: LeaseOperation, claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    checkLeaseRequest(claim, ttlMs);
    this.#checkOpen('change a lease');
    const { tables, queue } = this.#directory;
    return queue.run(() => {
      const stored = tables.get(claim.cluster)?.lease;
      const outcome = decideLease({ operation, claim, ttlMs, stored, nowMs: this.#now() });
      if (outcome.outcome === 'granted') tables.put(outcome.lease);
      return outcome;
    }, this.#timeoutMs);
  }

  // This is async so that failures become rejections, as LeaseStore requires.
  // oxlint-disable-next-line typescript/require-await
  async #read<T>(action: string, read: (directory: LeaseDirectory) => T): Promise<T> {
    this.#checkOpen(action);
    try {
      this.#directory.tables.root.resetReadTxn();
      return read(this.#directory);
    } catch (cause) {
      throw new LeaseStoreError(`cannot ${action}: ${messageOf(cause)}`, { cause });
    }
  }

  #checkOpen(action: string): void {
    if (this.#closing.signal.aborted) throw new LeaseStoreError(`cannot ${action}: the store is closed`);
  }
}
