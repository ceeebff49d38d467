import { randomUUID } from 'node:crypto';
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import type { Log, LogRecord, TopicSettings } from '@tandem/log';
import { type EmbeddedLog, needsConversion, openEmbeddedLog } from '@tandem/log/embedded';
import type { ProcessIdentity } from '@tandem/runtime/lifecycle';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { type Database, open, type RootDatabase } from 'lmdb';

import { convertLmdb } from '../../../src/format-8/lmdb/convert.ts';

type Table = Database<Buffer, Buffer>;

export function openLmdb(
  path: string,
  pageSize = 4096,
): { root: RootDatabase<Buffer, Buffer>; table: (name: string) => Table } {
  const encodings = { encoding: 'binary', keyEncoding: 'binary' } as const;
  const root = open<Buffer, Buffer>({
    path,
    ...encodings,
    pageSize,
    noSubdir: false,
    maxDbs: 16,
    overlappingSync: false,
  });
  return { root, table: (name) => root.openDB<Buffer, Buffer>({ name, ...encodings }) };
}

export const NOW_MS = 1_700_000_000_000;
export const SAMPLES = {
  name: 't.samples',
  partitions: 3,
  policy: 'delete',
  retentionMs: 3_600_000,
  maxRecordBytes: 1e6,
} as const;
export const SILENCES = { name: 't.silences', partitions: 1, policy: 'compact', maxRecordBytes: 1e6 } as const;
/** The first offset in partition 0 of the samples. */
export const START = 100;

/** The records of partition 0 of the samples. */
export function samples(count: number, bytes: number): LogRecord[] {
  return Array.from({ length: count }, (_, index) => ({
    offset: START + index,
    timestampMs: NOW_MS - 1000 * (count - index),
    key: index % 2 === 0 ? null : Buffer.from(`key ${index}`),
    value: Buffer.alloc(index % 4 === 0 ? 20 : bytes, `value ${index},`),
    headers: { cluster: 'zürich', number: String(index) },
  }));
}

export const SILENCE_RECORDS: readonly LogRecord[] = [
  { offset: 3, timestampMs: NOW_MS - 9, key: Buffer.from('kept'), value: Buffer.alloc(9000), headers: {} },
  { offset: 7, timestampMs: NOW_MS - 8, key: Buffer.from('removed'), value: null, headers: {} },
];

/** Writes a folder of format 1, in which the group `forward` has committed `delivered` of the records. */
export async function writeOldFolder(path: string, records: readonly LogRecord[], delivered: number): Promise<void> {
  const { root, table } = openLmdb(path);
  const names = ['meta', 'topics', 'partitions', 'records', 'claims'];
  const tables = new Map(names.map((name) => [name, table(name)]));
  const put = (name: string, key: Buffer | string, ...value: (Buffer | string)[]): void => {
    tables.get(name)?.putSync(Buffer.from(key), Buffer.concat(value.map((part) => Buffer.from(part))));
  };
  const putTopic = (topic: TopicSettings, firstId: number): void =>
    put('topics', topic.name, JSON.stringify({ ...topic, firstId }));
  const putRecords = (id: number, all: readonly LogRecord[]): void => {
    for (const record of all)
      put('records', Buffer.concat([unsigned(id, 4), unsigned(record.offset, 6)]), encode(record));
  };
  root.transactionSync(() => {
    put('meta', 'format', unsigned(1, 4));
    put('meta', 'sealed', JSON.stringify([SILENCES.name]));
    putTopic(SILENCES, 0);
    putTopic(SAMPLES, 1);
    put('partitions', unsigned(0, 4), doubles(0, 9, 0, NOW_MS));
    put('partitions', unsigned(1, 4), doubles(START, START + records.length, 0, NOW_MS));
    put('partitions', unsigned(2, 4), doubles(55, 55, 0, NOW_MS));
    put('claims', 'forward\0t.samples\x000', doubles(4, START + delivered), 'member');
    put('claims', 'forward\0t.samples\x000\0progress', doubles(START + delivered), '{"sent":1}');
    put('claims', 'forward\0t.samples\x001', doubles(4, 55));
    put('claims', 'forward\0t.samples\x001\0progress', doubles(54), 'of an earlier offset');
    put('claims', 'forward\0t.samples\x002', doubles(1, Number.NaN));
    putRecords(0, SILENCE_RECORDS);
  });
  root.transactionSync(() => putRecords(1, records));
  await root.close();
}

/** Makes the file by which a process of an old version shows that it uses the folder. */
export function writeFlag(path: string, { pid, began, scope }: ProcessIdentity): string {
  const name = `flag.${Buffer.from([pid, began, scope].join('\n')).toString('base64url')}.${randomUUID().slice(0, 8)}`;
  mkdirSync(join(path, 'turnstile'), { recursive: true });
  writeFileSync(join(path, 'turnstile', name), '0');
  return join(path, 'turnstile', name);
}

/** Records in a form that Jest compares quickly. */
export function printed(records: readonly LogRecord[]): string[] {
  const text = (bytes: Uint8Array | null): string | null => bytes && Buffer.from(bytes).toString('latin1');
  return records.map(({ offset, timestampMs, headers, key, value }) =>
    JSON.stringify([offset, timestampMs, headers, text(key), text(value)]),
  );
}

/** Converts a folder as the migration does, and opens it. */
export async function withLog<T>(path: string, use: (log: EmbeddedLog) => Promise<T>): Promise<T> {
  if (needsConversion(path)) await convertLmdb(path, NO_LOGGER);
  const log = await openEmbeddedLog({ path, now: () => NOW_MS, housekeepingMs: Infinity });
  return use(log).finally(() => log.close());
}

export async function readAll(log: Log, topic: string): Promise<LogRecord[]> {
  const { start, end } = await log.bounds(topic, 0);
  const all: LogRecord[] = [];
  for await (const { records } of log.read({ topic, partition: 0, from: start, until: end })) all.push(...records);
  return all;
}

function unsigned(value: number, length: number): Buffer {
  const bytes = Buffer.alloc(length);
  bytes.writeUIntBE(value, 0, length);
  return bytes;
}

function doubles(...values: number[]): Buffer {
  return Buffer.from(Float64Array.from(values).buffer);
}

function encode({ timestampMs, headers, key, value }: LogRecord): Buffer {
  const field = (bytes: Uint8Array): Uint8Array[] => [Buffer.of(bytes.length), bytes];
  return Buffer.concat([
    Buffer.of((key === null ? 0 : 1) + (value === null ? 0 : 2)),
    unsigned(timestampMs, 6),
    Buffer.of(Object.keys(headers).length),
    ...Object.entries(headers)
      .flat()
      .flatMap((text) => field(Buffer.from(text))),
    ...(key === null ? [] : field(key)),
    value ?? Buffer.alloc(0),
  ]);
}
