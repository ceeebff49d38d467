import { expect, test } from '@jest/globals';

import { CompactedReader } from '../src/compacted-reader.ts';
import type { ReadRequest } from '../src/log.ts';
import { readToBarrier } from '../src/read.ts';
import type { LogRecord, RecordBatch } from '../src/record.ts';

/** A partition in which `a` is a value, `-a` a tombstone and `.` a removed record. Each offset is one batch. */
function partitionOf(): { set: (records: string) => void; refresh: () => Promise<string>; reads: () => number } {
  let entries: string[] = [];
  let reads = 0;
  let position = 0;
  async function* read({ topic, partition, from }: ReadRequest): AsyncGenerator<RecordBatch> {
    reads++;
    for (const [offset, entry] of await Promise.resolve([...entries.entries()].slice(from))) {
      const value = entry.startsWith('-') ? null : Buffer.from('v');
      const records =
        entry === '.' ? [] : [{ offset, timestampMs: 0, key: Buffer.from(entry.slice(-1)), value, headers: {} }];
      yield { topic, partition, records, nextOffset: offset + 1, end: entries.length, isCompacted: entry === '.' };
    }
  }
  const reader = new CompactedReader({ read, bounds: () => Promise.resolve({ start: 0, end: entries.length }) });
  const refresh = async (): Promise<string> => {
    const seen: string[] = [];
    const apply = ({ key, value }: LogRecord): void => void seen.push(`${value === null ? '-' : ''}${String(key)}`);
    const source = { topic: 't', partition: 0, signal: new AbortController().signal };
    position = await readToBarrier(reader, source, position, apply);
    return seen.join(' ');
  };
  return { set: (records) => (entries = records.split(' ')), refresh, reads: () => reads };
}

test.each([
  ['nothing was removed', 'a b', 'a b -a c', '-a c', 2],
  ['a tombstone was removed', 'a b', '. b . c', '-a c', 3],
  ['only removed records follow', 'a é', 'a . . .', '-é', 3],
  ['the tombstone is still there', 'a b', '. . . b -a', 'b -a', 3],
  ['the key was deleted before', '. a -a b', '. . . b . c', 'c', 3],
])(
  'a reader that returns to a compacted topic learns of each deletion once if %s',
  async (_, before, after, seen, reads) => {
    const partition = partitionOf();
    partition.set(before);
    await partition.refresh();
    partition.set(after);
    expect(await partition.refresh()).toBe(seen);
    expect(partition.reads()).toBe(reads);
  },
);
