import type { LogRecord } from '@tandem/log';
import { Cursor, decodeHeaders, HAS_KEY, HAS_VALUE } from '@tandem/log/embedded/journal';

import type { LmdbFile, Row, TableShape } from './lmdb-file.ts';
import { lostTopics, type TopicRow } from './lost-topics.ts';

// The tables of format 1 that outlive a process. Numbers in keys are big-endian, and those in values are doubles.
//   meta        name → `format`, `next-id`: u32; `sealed`: JSON of topic names
//   topics      name → JSON of the settings and the id of the first partition
//   partitions  u32 id → start, end, bytes, newest append time
//   claims      group \0 topic \0 partition → fencing token, committed offset or NaN, owner
//               the same, then \0 progress → the offset that the progress belongs to, progress
//   records     u32 id, u48 offset → u8 flags, u48 append time, headers, key, value
const CLAIM_KEY = /^([^\0]+)\0([\w.-]+)\0(\d+)(\0progress)?$/;
const META: TableShape = {
  name: 'meta',
  matches: ({ key, data }) => /^(?:format|next-id|bytes|changes|sealed)$/.test(key.toString()) && data.length > 0,
};
const TOPICS: TableShape = {
  name: 'topics',
  matches: ({ key, data }) => data.includes(`"name":"${key.toString()}"`) && data.includes('"firstId":'),
};
const PARTITIONS: TableShape = { name: 'partitions', matches: ({ key, size }) => key.length === 4 && size === 32 };
const CLAIMS: TableShape = { name: 'claims', matches: ({ key, size }) => CLAIM_KEY.test(key.toString()) && size >= 8 };
/** The index of compacted topics can have keys of the same length, but its values are too short for a record. */
const RECORDS: TableShape = {
  name: 'records',
  matches: ({ key, size }) => key.length === 10 && key[0] === 0 && size >= 8,
};

const HEAD_BYTES = 7;
/** These topics hold compressed samples, in which a whole page of zeros, or many at the end, can only be damage. */
const COMPRESSED_TOPIC = /(?:samples|deduped|rollups)(?:\.v\d+)?$/;
const ZEROS = Buffer.alloc(4096);
const ZEROS_AT_END = Buffer.alloc(256);

type OldTopic = Omit<TopicRow, 'firstId'>;

export interface OldPartition {
  readonly topic: OldTopic;
  readonly partition: number;
  /** The stored bounds, which are missing if nothing was ever appended. `startAt` is where `start` lies in the file. */
  readonly bounds: Readonly<Record<'start' | 'startAt' | 'end' | 'lastMs', number>> | undefined;
  /** The groups that ever held the partition. */
  readonly groups: Map<string, { position: number | undefined; progress?: string }>;
}

/** The pages of a large record after its first. They have no headers, so the file is well formed without them. */
export interface Tail {
  readonly position: number;
  readonly bytes: number;
}

export interface OldRecord {
  readonly of: OldPartition;
  readonly record: LogRecord;
  readonly bytes: number;
  readonly tail: Tail;
}

/** Whether a group has passed an offset. Any other record below its partition's start is a sign of damage. */
export function isPassed({ groups }: OldPartition, offset: number): boolean {
  return [...groups.values()].some(({ position = 0 }) => position > offset);
}

/** The format of the folder that a file belongs to, if that can be read. */
export function formatOf(file: LmdbFile): number | undefined {
  const value = [...file.rows(META)].find(({ key }) => key.toString() === 'format')?.value;
  return value?.length === 4 ? value.readUInt32BE(0) : undefined;
}

/** The content of a log of format 1. A row that makes no sense is left out and counted. */
export class OldLog {
  readonly topics: OldTopic[] = [];
  /** By id. */
  readonly partitions = new Map<number, OldPartition>();
  readonly sealed: string[] = [];
  readonly #file: LmdbFile;
  readonly #firstIds = new Map<string, number>();
  readonly #malformed = new Set<string>();
  #unplaced = 0;

  constructor(file: LmdbFile) {
    this.#file = file;
    const bounds = new Map<number, OldPartition['bounds']>();
    this.#each(PARTITIONS, (key, value, startAt) => {
      const start = countAt(value, 0);
      bounds.set(key.readUInt32BE(0), {
        start,
        startAt,
        end: countAt(value, 8, start),
        lastMs: value.readDoubleLE(24) || 0,
      });
    });
    let ids = 0;
    this.#each(META, (key, value) => {
      if (key.toString() === 'next-id') ids = value.readUInt32BE(0);
      if (key.toString() === 'sealed') this.sealed.push(...(JSON.parse(value.toString()) as unknown[]).map(String));
    });
    const rows: TopicRow[] = [];
    this.#each(TOPICS, (_, value) => rows.push(parseTopic(value)));
    if (rows.reduce((sum, { partitions }) => sum + partitions, 0) < ids) {
      const claimed = [...file.rows(CLAIMS)].map(({ key }) => {
        const [, , topic = '', partition] = CLAIM_KEY.exec(key.toString()) ?? [];
        return { topic, partition: Number(partition) };
      });
      rows.push(...lostTopics({ rows, ids, used: new Set(bounds.keys()), claimed }));
    }
    for (const { firstId, ...topic } of rows) {
      this.#firstIds.set(topic.name, firstId);
      this.topics.push(topic);
      for (let partition = 0; partition < topic.partitions; partition++) {
        const id = firstId + partition;
        this.partitions.set(id, { topic, partition, bounds: bounds.get(id), groups: new Map() });
      }
    }
    this.#each(CLAIMS, (key, value) => this.#readClaim(key, value));
  }

  /** The tables in which rows were left out. */
  get malformed(): readonly string[] {
    return [...this.#malformed];
  }

  /** The records that `records` left out because it is not known to which topic they belong. */
  get unplaced(): number {
    return this.#unplaced;
  }

  /** Yields the records of one partition after the other, each in the order of its offsets. */
  *records(): Generator<OldRecord, void> {
    this.#unplaced = 0;
    for (const row of this.#file.rows(RECORDS)) {
      if (this.#isGivenUp(row)) continue;
      const { key, value } = row;
      const of = this.partitions.get(key.readUInt32BE(0));
      const offset = key.readUIntBE(4, 6);
      // A search of a damaged file also finds records that retention has removed.
      if (offset < (of?.bounds?.start ?? 0) && this.#file.damage !== undefined) continue;
      const record = decode(value, offset);
      if (of === undefined) this.#unplaced += 1;
      else if (record === undefined || !this.#isPlausible(of, record, value)) this.#malformed.add(RECORDS.name);
      else yield { of, record, bytes: value.length, tail: this.#tailOf(row) };
    }
  }

  /** Yields the tails of the records that a conversion has given up by moving their partition's start. */
  *givenUp(): Generator<Tail & { readonly isZero: boolean }, void> {
    for (const row of this.#file.rows(RECORDS)) {
      if (!this.#isGivenUp(row)) continue;
      const tail = this.#tailOf(row);
      const stored = row.value.subarray(tail.position - row.position);
      yield { ...tail, isZero: stored.equals(Buffer.alloc(stored.length)) };
    }
  }

  #isGivenUp({ key }: Row): boolean {
    const of = this.partitions.get(key.readUInt32BE(0));
    const offset = key.readUIntBE(4, 6);
    return of !== undefined && offset < (of.bounds?.start ?? 0) && isPassed(of, offset);
  }

  #tailOf({ position, value }: Row): Tail {
    const { pageBytes } = this.#file;
    const pageEnd = (at: number): number => Math.ceil(at / pageBytes) * pageBytes;
    return { position: pageEnd(position), bytes: pageEnd(position + value.length) - pageEnd(position) };
  }

  #isPlausible({ topic, bounds }: OldPartition, { offset, timestampMs }: LogRecord, stored: Buffer): boolean {
    const hasZeros = (): boolean =>
      stored.includes(ZEROS) || stored.subarray(-ZEROS_AT_END.length).equals(ZEROS_AT_END);
    if (COMPRESSED_TOPIC.test(topic.name) && hasZeros()) return false;
    // The bounds of a damaged file may be older than its records.
    if (bounds === undefined || this.#file.damage !== undefined) return true;
    return offset >= bounds.start && offset < bounds.end && timestampMs <= bounds.lastMs;
  }

  #each(table: TableShape, read: (key: Buffer, value: Buffer, position: number) => void): void {
    for (const { key, value, position } of this.#file.rows(table)) {
      try {
        read(key, value, position);
      } catch {
        this.#malformed.add(table.name);
      }
    }
  }

  /** A claim's key sorts before that of its progress. */
  #readClaim(key: Buffer, value: Buffer): void {
    const [, group = '', name = '', partition, isProgress] = CLAIM_KEY.exec(key.toString()) ?? [];
    const firstId = this.#firstIds.get(name) ?? Number.NaN;
    const of = this.partitions.get(firstId + Number(partition));
    if (of === undefined || of.topic.name !== name) throw new RangeError('no such partition');
    const claim = of.groups.get(group);
    if (isProgress === undefined) {
      of.groups.set(group, { position: Number.isNaN(value.readDoubleLE(8)) ? undefined : countAt(value, 8) });
    } else if (claim?.position === value.readDoubleLE(0)) claim.progress = value.toString('utf8', 8);
  }
}

/** Apart from the append time after its flags, a record is stored as in the journal. */
function decode(stored: Buffer, offset: number): LogRecord | undefined {
  try {
    const flags = stored.readUInt8(0);
    const timestampMs = stored.readUIntBE(1, 6);
    const cursor = new Cursor(stored, HEAD_BYTES);
    const headers = decodeHeaders(cursor);
    const key = (flags & HAS_KEY) === 0 ? null : cursor.bytes();
    const rest = cursor.rest();
    const value = (flags & HAS_VALUE) === 0 ? null : rest;
    const isWhole = flags <= HAS_KEY + HAS_VALUE && timestampMs > 0 && (value !== null || rest.length === 0);
    return isWhole ? { offset, timestampMs, key, value, headers } : undefined;
  } catch {
    return undefined;
  }
}

function countAt(value: Buffer, at: number, least = 0): number {
  const count = value.readDoubleLE(at);
  if (!Number.isSafeInteger(count) || count < least || count >= 2 ** 48) throw new RangeError(`${count} is no offset`);
  return count;
}

function parseTopic(value: Buffer): TopicRow {
  const topic = JSON.parse(value.toString()) as TopicRow;
  const { name, policy, partitions, firstId, maxRecordBytes } = topic;
  const isWhole =
    /^[\w.-]+$/.test(name) &&
    ['delete', 'compact'].includes(policy) &&
    [partitions, firstId, maxRecordBytes].every((count) => Number.isSafeInteger(count) && count >= 0);
  if (!isWhole) throw new RangeError('not the settings of a topic');
  return topic;
}
