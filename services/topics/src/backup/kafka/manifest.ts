// A backup of Kafka is a folder with a file of records for each partition, a manifest, and the checksums of all of them.
import { createHash } from 'node:crypto';
import { createReadStream, existsSync } from 'node:fs';
import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';

import type { LogRecord } from '@tandem/log';
import { giveToFolderOwner } from '@tandem/log/embedded';
import type { GroupPosition } from '@tandem/log/kafka';

import type { RecordsFile } from './records-file.ts';

/** It versions these files. The records in them may be of any format of the log. */
const VERSION = 1;
const MANIFEST = 'manifest.json';
/** It has the form that `sha256sum --check` reads. */
const CHECKSUMS = 'SHA256SUMS';

/** The names of topics and groups are without their prefix. */
export interface Manifest {
  readonly topics: readonly SavedTopic[];
  readonly positions: readonly GroupPosition[];
}

export interface SavedTopic {
  readonly name: string;
  /** See `TopicSettings.limits`. */
  readonly limits: Readonly<Record<string, string>>;
  readonly partitions: readonly SavedPartition[];
}

export interface SavedPartition {
  readonly start: number;
  readonly end: number;
  /** Its last record, by which a restore knows the partition again. It is absent if there was none. */
  readonly last?: RecordMark | undefined;
  /** It is absent if the records were left out. */
  readonly file?: RecordsFile;
}

export type RecordMark = Pick<LogRecord, 'offset' | 'timestampMs'>;

export function kafkaFolderIn(backup: string): string {
  return join(backup, 'kafka');
}

export function hasKafkaBackup(backup: string): boolean {
  return existsSync(kafkaFolderIn(backup));
}

export function fileNameOf(topic: string, partition: number): string {
  return `${topic}.${partition}.records`;
}

export function filesOf(topics: readonly SavedTopic[]): readonly (RecordsFile & { readonly name: string })[] {
  return topics.flatMap(({ name, partitions }) =>
    partitions.flatMap(({ file }, partition) =>
      file === undefined ? [] : { ...file, name: fileNameOf(name, partition) },
    ),
  );
}

export async function writeManifest(folder: string, manifest: Manifest): Promise<void> {
  const text = `${JSON.stringify({ version: VERSION, takenAt: new Date(), ...manifest }, undefined, 2)}\n`;
  const own = { name: MANIFEST, sha256: createHash('sha256').update(text).digest('hex') };
  const sums = [own, ...filesOf(manifest.topics)].map(({ name, sha256 }) => `${sha256}  ${name}\n`).join('');
  await writePrivate(join(folder, MANIFEST), text);
  await writePrivate(join(folder, CHECKSUMS), sums);
}

/** Reads all files of a backup. @throws {Error} if one is missing or damaged */
export async function readCheckedManifest(folder: string): Promise<Manifest> {
  const sums = await readFile(join(folder, CHECKSUMS), 'utf8');
  await requireChecksum(join(folder, MANIFEST), sums.split(' ', 1).join());
  const manifest = JSON.parse(await readFile(join(folder, MANIFEST), 'utf8')) as Manifest & { version: number };
  if (manifest.version !== VERSION) throw new Error('a newer version of Tandem has written it');
  for (const { name, sha256 } of filesOf(manifest.topics)) await requireChecksum(join(folder, name), sha256);
  return manifest;
}

async function requireChecksum(path: string, sha256: string): Promise<void> {
  const hash = createHash('sha256');
  for await (const chunk of createReadStream(path)) hash.update(chunk as Buffer);
  if (hash.digest('hex') !== sha256) throw new Error(`"${path}" is damaged: it does not match its checksum`);
}

async function writePrivate(path: string, text: string): Promise<void> {
  await writeFile(path, text, { mode: 0o600, flag: 'wx', flush: true });
  giveToFolderOwner(path);
}
