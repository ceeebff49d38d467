import { createHash } from 'node:crypto';

import { lockProcessId } from '@tandem/runtime/lifecycle';
import * as lmdb from 'lmdb';

import { LogError, messageOf } from '../../log-error.ts';
import { Slab } from './slab.ts';

/** The version of the storage format. Newer formats are rejected, and a migration from an older one belongs here. */
const FORMAT = 1;
const FORMAT_KEY = Buffer.from('format');
/** This reserves address space, not disk space, so that LMDB never has to remap the growing file. */
const MAP_BYTES = 2 ** 40;
const MAX_READERS = 512;

/** `getBinaryFast` allocates nothing, and its result is valid only until the next read from any table. */
export type Table = lmdb.Database<Buffer, Buffer>;

/** The tables of a data directory, in one LMDB environment. */
export interface Tables {
  readonly root: lmdb.RootDatabase<Buffer, Buffer>;
  /** The values `format`, `next-id`, `bytes`, `changes` and `sealed`. */
  readonly meta: Table;
  /** Topic name → JSON of its settings and first partition id. */
  readonly topics: Table;
  /** Partition id → its state. */
  readonly partitions: Table;
  /** Partition id, offset → record. */
  readonly records: Table;
  /** Partition id, key → offset of the key's newest record; compacted topics only. */
  readonly keys: Table;
  /** Time, partition id, offset of every tombstone. */
  readonly tombstones: Table;
  /** Group name → version, JSON of members and assignment. */
  readonly groups: Table;
  /** Group, topic, partition → fencing token, committed offset, owner. */
  readonly claims: Table;
  /** Client → its heartbeat and its process. */
  readonly sessions: Table;
}

/**
 * Opens or creates the tables. Commits are synchronous, so data that any process can see is already on disk.
 *
 * @throws {LogError} `misconfigured` if the directory has a newer format, `unavailable` if it cannot be opened
 */
export function openTables(path: string): Tables {
  try {
    const root = lmdb.open<Buffer, Buffer>({
      path,
      encoding: 'binary',
      keyEncoding: 'binary',
      noSubdir: false,
      mapSize: MAP_BYTES,
      maxDbs: 16,
      maxReaders: MAX_READERS,
      // Without overlapping, a commit returns after fdatasync of its pages and a synchronous write of the meta page.
      overlappingSync: false,
      // We batch ourselves; lmdb-js's own batch leaves an unhandled rejection behind when a commit fails.
      eventTurnBatching: false,
      // The writing thread then sleeps until a transaction's callback has run. Otherwise it polls.
      strictAsyncOrder: true,
    });
    lockProcessId(lmdb, root);
    const tables = openDatabases(root);
    checkFormat(tables);
    return tables;
  } catch (error) {
    if (error instanceof LogError) throw error;
    throw new LogError('unavailable', `cannot open the log in "${path}": ${messageOf(error)}`, { cause: error });
  }
}

function openDatabases(root: lmdb.RootDatabase<Buffer, Buffer>): Tables {
  const table = (name: string): Table =>
    root.openDB<Buffer, Buffer>({ name, encoding: 'binary', keyEncoding: 'binary' });
  return {
    root,
    meta: table('meta'),
    topics: table('topics'),
    partitions: table('partitions'),
    records: recordsTable(root),
    keys: table('keys'),
    tombstones: table('tombstones'),
    groups: table('groups'),
    claims: table('claims'),
    sessions: table('sessions'),
  };
}

/**
 * Opens `records` with a decoder that copies values from LMDB's reusable read buffer into slabs. The binary encoding
 * would allocate one buffer per value, or two for a large value.
 */
function recordsTable(root: lmdb.RootDatabase<Buffer, Buffer>): Table {
  const slab = new Slab();
  const encoder = { encode: (value: Buffer) => value, decode: (bytes: Buffer) => slab.copy(bytes, bytes.length) };
  // lmdb documents `encoder` but omits it from its types. It cannot be combined with `encoding`.
  const options = { name: 'records', keyEncoding: 'binary' as const, encoding: undefined, encoder };
  return root.openDB<Buffer, Buffer>(options as typeof options & { readonly encoding: never });
}

function checkFormat({ root, meta }: Tables): void {
  const format = root.transactionSync(() => {
    const stored = meta.get(FORMAT_KEY);
    if (stored !== undefined) return stored.readUInt32BE(0);
    const encoded = Buffer.alloc(4);
    encoded.writeUInt32BE(FORMAT);
    meta.putSync(FORMAT_KEY, encoded);
    return FORMAT;
  });
  if (format > FORMAT) {
    void root.close();
    const message = `cannot open the log: its directory has format ${format}, but this version supports only up to ${FORMAT}; upgrade Tandem`;
    throw new LogError('misconfigured', message);
  }
}

const ID_BYTES = 4;
const OFFSET_BYTES = 6;
const TIME_BYTES = 6;
/** LMDB limits key length, so longer record keys are indexed by their digest. */
const MAX_PLAIN_KEY_BYTES = 480;
const PLAIN = 0;
const DIGEST = 1;

/** Largest offset a partition can reach. */
const MAX_OFFSET = 2 ** 48 - 1;

/** Returns the key of a partition's state. Ids are big-endian, so a topic's partitions sort together. */
export function idKey(id: number): Buffer {
  const key = Buffer.allocUnsafe(ID_BYTES);
  key.writeUInt32BE(id);
  return key;
}

/** Returns a record's key, which sorts numerically by partition id and then offset. */
export function recordKey(id: number, offset: number): Buffer {
  const key = Buffer.allocUnsafe(ID_BYTES + OFFSET_BYTES);
  key.writeUInt32BE(id);
  key.writeUIntBE(Math.min(offset, MAX_OFFSET), ID_BYTES, OFFSET_BYTES);
  return key;
}

export function offsetOfKey(key: Buffer): number {
  return key.readUIntBE(ID_BYTES, OFFSET_BYTES);
}

/** Returns the key under which a compacted partition indexes a record key. */
export function compactionKey(id: number, key: Uint8Array): Buffer {
  const plain = key.length <= MAX_PLAIN_KEY_BYTES;
  const tail = plain ? key : createHash('sha256').update(key).digest();
  return Buffer.concat([idKey(id), Buffer.of(plain ? PLAIN : DIGEST), tail]);
}

interface TombstoneKey {
  readonly timeMs: number;
  readonly id: number;
  readonly offset: number;
}

/** Returns a tombstone's key, which sorts by time, partition id and offset. */
export function tombstoneKey({ timeMs, id, offset }: TombstoneKey): Buffer {
  const time = Buffer.allocUnsafe(TIME_BYTES);
  time.writeUIntBE(Math.max(0, timeMs), 0, TIME_BYTES);
  return Buffer.concat([time, recordKey(id, offset)]);
}

export function parseTombstoneKey(key: Buffer): TombstoneKey {
  return {
    timeMs: key.readUIntBE(0, TIME_BYTES),
    id: key.readUInt32BE(TIME_BYTES),
    offset: offsetOfKey(key.subarray(TIME_BYTES)),
  };
}

/** A row of the `partitions` table. */
export interface PartitionState {
  /** The first retained offset. */
  start: number;
  /** Offset of the next record. */
  end: number;
  /** Bytes of the stored records. */
  bytes: number;
  /** Append time of the newest record, Unix ms. Append times never decrease. */
  lastMs: number;
}

const FIELD_BYTES = 8;

/** Encodes the state as four little-endian doubles. */
export function encodeState(state: PartitionState): Buffer {
  const into = Buffer.allocUnsafe(4 * FIELD_BYTES);
  into.writeDoubleLE(state.start, 0);
  into.writeDoubleLE(state.end, FIELD_BYTES);
  into.writeDoubleLE(state.bytes, 2 * FIELD_BYTES);
  into.writeDoubleLE(state.lastMs, 3 * FIELD_BYTES);
  return into;
}

/** A missing row reads as an empty partition. */
export function readState({ partitions }: Tables, id: number): PartitionState {
  const stored = partitions.getBinaryFast(idKey(id));
  if (stored === undefined) return { start: 0, end: 0, bytes: 0, lastMs: 0 };
  return {
    start: stored.readDoubleLE(0),
    end: stored.readDoubleLE(FIELD_BYTES),
    bytes: stored.readDoubleLE(2 * FIELD_BYTES),
    lastMs: stored.readDoubleLE(3 * FIELD_BYTES),
  };
}
