import type { RowChanges, SharedTable } from '@tandem/log/embedded';

import type { Lease } from '../lease.ts';
import { TableLeaseStore } from '../table/table-lease-store.ts';

type Watcher = (cluster: string, lease: Lease) => void;

/** The table that {@link MemoryLeaseStore} clients share. Tests can empty it or make it unavailable. */
export class MemoryLeaseServer implements SharedTable<Lease> {
  readonly #leases = new Map<string, Lease>();
  readonly #watchers = new Set<Watcher>();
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

  /** Returns all leases, sorted by cluster. */
  list(): readonly Lease[] {
    return [...this.#leases.values()].sort((a, b) => (a.cluster < b.cluster ? -1 : 1));
  }

  /** Returns a function that ends the watch. */
  watch(listener: Watcher): () => void {
    this.#watchers.add(listener);
    return () => void this.#watchers.delete(listener);
  }

  read(): Promise<ReadonlyMap<string, Lease>> {
    return this.update(() => this.#leases);
  }

  /** Responds asynchronously, like a real table. */
  async update<R>(change: (rows: RowChanges<Lease>) => R): Promise<R> {
    await Promise.resolve();
    if (this.#unavailable) throw new Error('the store is unavailable');
    return change({
      get: (cluster) => this.get(cluster),
      set: (_cluster, lease) => this.put(lease),
      delete: (cluster) => this.#leases.delete(cluster),
    });
  }

  /** Other clients go on using the table. */
  close(): Promise<void> {
    return Promise.resolve();
  }

  #notify(cluster: string): void {
    const lease = this.#leases.get(cluster);
    if (lease === undefined) return;
    for (const watcher of [...this.#watchers]) watcher(cluster, lease);
  }
}

/** An in-memory lease store for tests. It passes the same contract suite as the real stores. */
export class MemoryLeaseStore extends TableLeaseStore {
  readonly server: MemoryLeaseServer;

  constructor({ server = new MemoryLeaseServer(), now = Date.now } = {}) {
    super(server, { now });
    this.server = server;
  }
}
