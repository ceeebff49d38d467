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

/** The state that {@link MemoryLeaseStore} clients share. Tests can empty it or make it unavailable. */
export class MemoryLeaseServer {
  readonly #leases = new Map<string, Lease>();
  readonly #watchers = new Set<LeaseListener>();
  readonly #changedDuringOutage = new Set<string>();
  #unavailable = false;

  /** While this is true, all client calls fail. */
  get unavailable(): boolean {
    return this.#unavailable;
  }

  set unavailable(unavailable: boolean) {
    this.#unavailable = unavailable;
    if (unavailable) return;
    const changed = [...this.#changedDuringOutage];
    this.#changedDuringOutage.clear();
    for (const cluster of changed) this.#notify(cluster);
  }

  /** Forgets every lease, as a flushed Redis does. */
  clear(): void {
    this.#leases.clear();
  }

  /** Returns a cluster's lease, even during an outage. */
  get(cluster: string): Lease | undefined {
    return this.#leases.get(cluster);
  }

  /** Stores a lease directly, like another process that can still reach the server. */
  put(lease: Lease): void {
    this.#leases.set(lease.cluster, lease);
    if (this.#unavailable) this.#changedDuringOutage.add(lease.cluster);
    else this.#notify(lease.cluster);
  }

  /** Removes a lease without notifying watchers. */
  remove(cluster: string): void {
    this.#leases.delete(cluster);
  }

  /** Returns all leases, sorted by cluster. */
  list(): readonly Lease[] {
    return [...this.#leases.values()].sort((a, b) => (a.cluster < b.cluster ? -1 : 1));
  }

  /** Returns a function that ends the watch. */
  watch(listener: LeaseListener): () => void {
    this.#watchers.add(listener);
    return () => void this.#watchers.delete(listener);
  }

  #notify(cluster: string): void {
    const lease = this.#leases.get(cluster);
    if (lease === undefined) return;
    for (const watcher of [...this.#watchers]) watcher(lease);
  }
}

export interface MemoryLeaseOptions {
  /** Defaults to a new server. */
  readonly server?: MemoryLeaseServer;
  /** The store's clock, in Unix ms. Default `Date.now`. */
  readonly now?: () => number;
}

/** An in-memory lease store for tests. It passes the same contract suite as the real stores. */
export class MemoryLeaseStore implements LeaseStore {
  readonly server: MemoryLeaseServer;
  readonly #now: () => number;
  readonly #closing = new AbortController();

  constructor({ server = new MemoryLeaseServer(), now = Date.now }: MemoryLeaseOptions = {}) {
    this.server = server;
    this.#now = now;
  }

  acquire(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('acquire', claim, ttlMs);
  }

  renew(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('renew', claim, ttlMs);
  }

  handOver(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#change('handOver', claim, ttlMs);
  }

  purge(expiredForMs: number): Promise<number> {
    return this.#call('remove leases', () => {
      checkPurgeRequest(expiredForMs);
      const nowMs = this.#now();
      const expired = this.server.list().filter((lease) => isExpiredFor(lease, expiredForMs, nowMs));
      for (const { cluster } of expired) this.server.remove(cluster);
      return expired.length;
    });
  }

  list(): Promise<readonly Lease[]> {
    return this.#call('list leases', () => this.server.list());
  }

  watch(listener: LeaseListener, signal: AbortSignal): Promise<void> {
    return this.#call('watch leases', () => {
      const stopSignal = AbortSignal.any([signal, this.#closing.signal]);
      if (stopSignal.aborted) return;
      stopSignal.addEventListener('abort', this.server.watch(listener), { once: true });
    });
  }

  ping(): Promise<void> {
    return this.#call('reach the lease store', () => undefined);
  }

  close(): Promise<void> {
    this.#closing.abort();
    return Promise.resolve();
  }

  #change(operation: LeaseOperation, claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#call(`${operation} the lease of "${claim.cluster}"`, () => {
      checkLeaseRequest(claim, ttlMs);
      const stored = this.server.get(claim.cluster);
      const outcome = decideLease({ operation, claim, ttlMs, stored, nowMs: this.#now() });
      if (outcome.outcome === 'granted') this.server.put(outcome.lease);
      return outcome;
    });
  }

  // Responds asynchronously, like a real store.
  async #call<T>(action: string, run: () => T): Promise<T> {
    await Promise.resolve();
    if (this.#closing.signal.aborted) throw new LeaseStoreError(`cannot ${action}: the store is closed`);
    if (this.server.unavailable) throw new LeaseStoreError(`cannot ${action}: the store is unavailable`);
    return run();
  }
}
