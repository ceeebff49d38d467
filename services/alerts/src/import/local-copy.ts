import { mkdir, readFile, rm, stat } from 'node:fs/promises';
import path from 'node:path';

import type { NotificationEntry, Silence } from '@tandem/alertmanager';
import type * as SnapshotFormat from '@tandem/alertmanager/snapshot';
import { describeError } from '@tandem/runtime/errors';
import type { Logger } from '@tandem/runtime/telemetry';

import { withFileLock } from './file-lock.ts';
import { replaceFile } from './replace-file.ts';
import { SharedSilences } from './shared-silences.ts';
import {
  COPIES,
  copiesIn,
  isMissing,
  SnapshotDirectory,
  type SnapshotFile,
  type Snapshots,
} from './snapshot-directory.ts';

/** The copy of the silences and the notification log, from which it can start without the log. */
export interface LocalCopy {
  /** Beside the embedded log, which is on the same disk, a start reads only the copy's silences, in case the log has lost them. */
  readonly isReadAtStart: boolean;
  /** What was on the disk at the start. It is handed over once. */
  takeStored(): readonly Snapshots[];
  /** Calls of the same method must not overlap. @throws {Error} if the disk fails */
  saveSilences(silences: Iterable<Silence>): Promise<void>;
  saveEntries(entries: Iterable<NotificationEntry>): Promise<void>;
}

/** Replaces a copy, and puts a link to it in the place of Alertmanager's file. */
type Write = (name: SnapshotFile, file: string, contents: Uint8Array) => Promise<void>;

interface LocalCopyOptions extends Pick<LocalCopy, 'isReadAtStart'> {
  /** `--storage.path` */
  readonly directory: string;
  readonly cluster: string;
  readonly instance: string;
  /** `--data.retention`, ms. */
  readonly retentionMs: number;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly logger: Pick<Logger, 'warn'>;
}

/**
 * Opens the copy, which has Alertmanager's format. The instances of a cluster that share a directory have one file of
 * silences, in `alerts/@<cluster>`. Each has its own notification log in `alerts/<instance>@<cluster>`, and reads all
 * of them, because names may change. It also reads what an Alertmanager has left, which cannot be imported without the
 * log. Never rejects.
 */
export async function openLocalCopy(options: LocalCopyOptions): Promise<LocalCopy> {
  const { directory, cluster, instance, isReadAtStart, logger } = options;
  const passOver = (error: unknown): undefined => {
    if (!isMissing(error)) logger.warn({ error: describeError(error) }, 'cannot read a local copy, relying on the log');
  };
  const fileOf = (owner: string, name: SnapshotFile): string =>
    path.join(directory, COPIES, `${encodeURIComponent(owner)}@${encodeURIComponent(cluster)}`, name);
  const silencesFile = fileOf('', 'silences');
  const shared = new SharedSilences(await contentsOf(silencesFile), options.retentionMs);
  /** Releases up to 0.6 kept silences for each instance. */
  const superseded: string[] = [];
  const read = async (folder: string): Promise<Snapshots | undefined> => {
    const copy = (await keepIfRecent(folder, options)) ? await new SnapshotDirectory(folder).read() : undefined;
    const file = path.join(folder, 'silences');
    if (file !== silencesFile) superseded.push(file);
    return copy === undefined || isReadAtStart ? copy : { ...copy, entries: [] };
  };
  const folders = (await copiesIn(directory, cluster).catch(passOver)) ?? [];
  const copies = await Promise.all(folders.map((folder) => read(folder).catch(passOver)));
  const theirs = new SnapshotDirectory(directory);
  const left = isReadAtStart ? await theirs.read().catch(passOver) : undefined;
  const hasRead = left !== undefined;
  const stored = joined([left, ...copies].filter((snapshots) => snapshots !== undefined));
  const write: Write = async (name, file, contents) => {
    await replaceFile(file, contents);
    // The link follows the last writer, as others may have stopped. The copy works on a file system without links too.
    await theirs.link(name, file, hasRead).catch(() => undefined);
  };
  const saveSilences = silencesWriter(silencesFile, shared, write, options);
  return {
    isReadAtStart,
    takeStored: () => stored.splice(0),
    saveSilences: async (silences) => {
      await saveSilences(silences);
      await Promise.all(superseded.splice(0).map((file) => rm(file, { force: true })));
    },
    saveEntries: entriesWriter(fileOf(instance, 'nflog'), write),
  };
}

function joined(all: readonly Snapshots[]): Snapshots[] {
  if (all.length === 0) return [];
  return [{ silences: all.flatMap(({ silences }) => silences), entries: all.flatMap(({ entries }) => entries) }];
}

/** A file that is missing or unreadable has nothing to keep. */
function contentsOf(file: string): Promise<Uint8Array> {
  return readFile(file).catch(() => new Uint8Array());
}

/** A copy that is older than the retention could revive a silence whose expiry the log has forgotten. */
async function keepIfRecent(folder: string, { now, retentionMs, logger }: LocalCopyOptions): Promise<boolean> {
  if (now() - (await stat(folder)).mtimeMs < retentionMs) return true;
  logger.warn({ folder }, 'removing a local copy that is older than the retention');
  await rm(folder, { recursive: true, force: true });
  return false;
}

function silencesWriter(
  file: string,
  shared: SharedSilences,
  write: Write,
  { retentionMs, now }: LocalCopyOptions,
): LocalCopy['saveSilences'] {
  const encode = encoderOf<Silence>((format, silence) => format.silenceSnapshotRecord(silence, retentionMs));
  return async (silences) => {
    const own = [...silences];
    await mkdir(path.dirname(file), { recursive: true });
    await withFileLock(file, now, async () => {
      const contents = await encode(await shared.merge(own, await contentsOf(file), now()));
      await write('silences', file, contents);
      shared.wrote(contents);
    });
  };
}

function entriesWriter(file: string, write: Write): LocalCopy['saveEntries'] {
  const encode = encoderOf<NotificationEntry>((format, entry) => format.entrySnapshotRecord(entry));
  return async (entries) => {
    const contents = await encode([...entries]);
    await mkdir(path.dirname(file), { recursive: true });
    await write('nflog', file, contents);
  };
}

/** Returns a function that makes a snapshot, and encodes each item only once. */
function encoderOf<Item extends object>(
  encode: (format: typeof SnapshotFormat, item: Item) => Uint8Array,
): (items: readonly Item[]) => Promise<Uint8Array> {
  const encoded = new WeakMap<Item, Uint8Array>();
  return async (items) => {
    if (items.length === 0) return new Uint8Array();
    const format = await import('@tandem/alertmanager/snapshot');
    const records = items.map((item) => {
      const record = encoded.get(item) ?? encode(format, item);
      encoded.set(item, record);
      return record;
    });
    return Buffer.concat(records);
  };
}
