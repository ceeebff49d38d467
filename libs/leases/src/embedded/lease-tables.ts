import { createHash } from 'node:crypto';

import { lockProcessId } from '@tandem/runtime/lifecycle';
import * as lmdb from 'lmdb';

import { parseLease } from '../lease-decision.ts';
import { type Lease, LeaseStoreError } from '../lease.ts';

/** The version of the storage format. A directory with a newer format is rejected. */
const FORMAT = 1;
const FORMAT_KEY = Buffer.from('format');
/** This reserves address space, not disk space. */
const MAP_BYTES = 2 ** 34;
const MAX_READERS = 512;
/** LMDB limits keys to 1978 bytes, so long names are stored by their hash. */
const MAX_KEY_BYTES = 1024;

type Table = lmdb.Database<Buffer, Buffer>;

export interface StoredLease {
  readonly lease: Lease;
  /** The sequence number of the change that wrote the lease. It counts changes across the whole directory. */
  readonly change: number;
}

/**
 * The two LMDB tables of a lease directory. `leases` maps a cluster to its lease as JSON. `changes` maps the number of
 * each cluster's latest change to the cluster, so watchers find new changes without a full scan.
 */
export class LeaseTables {
  readonly root: lmdb.RootDatabase<Buffer, Buffer>;
  readonly #leases: Table;
  readonly #changes: Table;

  /** @throws {LeaseStoreError} if the directory cannot be opened or has a newer format */
  constructor(path: string) {
    try {
      this.root = lmdb.open<Buffer, Buffer>({
        path,
        encoding: 'binary',
        keyEncoding: 'binary',
        noSubdir: false,
        mapSize: MAP_BYTES,
        maxDbs: 4,
        maxReaders: MAX_READERS,
        // With overlapping sync, a process killed mid-sync leaves a lock that LMDB mistakes for the write lock
        // (MDB_PANIC).
        overlappingSync: false,
        // The write queue does the batching. The batches of lmdb-js leave an unhandled rejection when a commit fails.
        eventTurnBatching: false,
      });
      lockProcessId(lmdb, this.root);
    } catch (cause) {
      throw new LeaseStoreError(`cannot open the leases in "${path}": ${messageOf(cause)}`, { cause });
    }
    const table = (name: string): Table =>
      this.root.openDB<Buffer, Buffer>({ name, encoding: 'binary', keyEncoding: 'binary' });
    this.#leases = table('leases');
    this.#changes = table('changes');
    this.#checkFormat(table('meta'), path);
  }

  #checkFormat(meta: Table, path: string): void {
    const format = this.root.transactionSync(() => {
      const stored = meta.get(FORMAT_KEY);
      if (stored !== undefined) return stored.readUInt32BE(0);
      const encoded = Buffer.alloc(4);
      encoded.writeUInt32BE(FORMAT);
      meta.putSync(FORMAT_KEY, encoded);
      return FORMAT;
    });
    if (format <= FORMAT) return;
    void this.root.close();
    const message = `cannot open the leases in "${path}": the directory has format ${format}, but this version supports only up to ${FORMAT}`;
    throw new LeaseStoreError(message);
  }

  get(cluster: string): StoredLease | undefined {
    return this.#read(keyOf(cluster));
  }

  /** Must be called in a write transaction. */
  put(lease: Lease): void {
    const key = keyOf(lease.cluster);
    const before = this.#read(key);
    // Read this before removing anything, because the latest change may be this cluster's.
    const last = this.lastChange();
    const change = last + 1;
    if (before !== undefined) this.#changes.removeSync(changeKey(before.change));
    this.#removeOrphanedChange(last);
    this.#leases.putSync(key, Buffer.from(JSON.stringify({ ...lease, change })));
    this.#changes.putSync(changeKey(change), key);
  }

  /** Must be called in a write transaction. */
  remove(cluster: string): void {
    const key = keyOf(cluster);
    const stored = this.#read(key);
    this.#leases.removeSync(key);
    // The latest change outlives its lease so that change numbers never decrease.
    if (stored !== undefined && stored.change !== this.lastChange()) this.#changes.removeSync(changeKey(stored.change));
  }

  /** Removes a superseded change if its lease has been removed. */
  #removeOrphanedChange(change: number): void {
    const key = this.#changes.get(changeKey(change));
    if (key !== undefined && this.#read(key)?.change !== change) this.#changes.removeSync(changeKey(change));
  }

  /** Returns all leases, sorted by cluster. */
  list(): Lease[] {
    const leases: Lease[] = [];
    for (const { value } of this.#leases.getRange()) {
      const lease = parseLease(value.toString());
      if (lease !== undefined) leases.push(lease);
    }
    return leases.sort((a, b) => (a.cluster < b.cluster ? -1 : 1));
  }

  /** Returns the number of the latest change, or 0 if there is none. */
  lastChange(): number {
    for (const key of this.#changes.getKeys({ reverse: true, limit: 1 })) return parseChangeKey(key);
    return 0;
  }

  /** Returns the current lease of each cluster that changed after `change`. */
  changedAfter(change: number): StoredLease[] {
    const changed: StoredLease[] = [];
    for (const { value: key } of this.#changes.getRange({ start: changeKey(change + 1) })) {
      const stored = this.#read(key);
      if (stored !== undefined) changed.push(stored);
    }
    return changed;
  }

  #read(key: Buffer): StoredLease | undefined {
    const text = this.#leases.get(key)?.toString();
    const lease = text === undefined ? undefined : parseLease(text);
    if (text === undefined || lease === undefined) return undefined;
    const { change } = JSON.parse(text) as { change: number };
    return { lease, change };
  }
}

function keyOf(cluster: string): Buffer {
  const bytes = Buffer.from(cluster);
  return bytes.length <= MAX_KEY_BYTES ? bytes : createHash('sha256').update(bytes).digest();
}

function changeKey(change: number): Buffer {
  const key = Buffer.alloc(8);
  key.writeBigUInt64BE(BigInt(change));
  return key;
}

function parseChangeKey(key: Buffer): number {
  return Number(key.readBigUInt64BE(0));
}

export function messageOf(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
