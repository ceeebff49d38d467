import { createHash } from 'node:crypto';

import { crc32c } from '@tandem/runtime/crc32c';

import type { OutgoingRecord } from '../../record.ts';
import type { StoredEntry } from './commit.ts';
import { encodeHead } from './record-codec.ts';
import { storedEntry } from './segment.ts';

/** Every process keeps the keys of compacted topics in memory, so longer ones are known by their digest. */
const MAX_PLAIN_KEY_BYTES = 48;

/** A record in its stored form, which does not depend on its place. */
export interface EncodedRecord {
  readonly partition: string;
  readonly pieces: readonly Uint8Array[];
  readonly length: number;
  readonly crc: number;
  /** What a compacted topic knows the record by. It is empty for a record without a key. */
  readonly key: string | undefined;
  readonly isTombstone: boolean;
}

export function encodeRecord(
  partition: string,
  record: Omit<OutgoingRecord, 'topic' | 'partition'>,
  isCompacted: boolean,
): EncodedRecord & { readonly head: Buffer } {
  const head = encodeHead(record);
  const { value } = record;
  const isEmpty = value === null || value.length === 0;
  return {
    partition,
    head,
    pieces: isEmpty ? [head] : [head, value],
    length: head.length + (value?.length ?? 0),
    crc: isEmpty ? crc32c(head) : crc32c(value, crc32c(head)),
    key: isCompacted ? compactionKey(record.key) : undefined,
    isTombstone: value === null && record.key !== null,
  };
}

function compactionKey(key: Uint8Array | null): string {
  if (key === null) return '';
  if (key.length <= MAX_PLAIN_KEY_BYTES) return `=${Buffer.from(key).toString('base64url')}`;
  return `#${createHash('sha256').update(key).digest('base64url')}`;
}

/** Collects the records of one frame. */
export class FrameBody {
  readonly entries: StoredEntry[] = [];
  readonly pieces: Uint8Array[] = [];
  bytes = 0;

  add({ partition, pieces, length, crc, key, isTombstone }: EncodedRecord, offset: number, timeMs: number): void {
    // A record without a key is never replaced, so it gets one of its own.
    const unique = key === '' ? `@${offset}` : key;
    const position = this.bytes;
    this.entries.push(storedEntry({ partition, offset, timeMs, position, length, crc, key: unique, isTombstone }));
    this.pieces.push(...pieces);
    this.bytes += length;
  }
}
