// A backup has the shape of storage.path, so a restore is a backup in the other direction.
import { mkdir, open, rename, rm } from 'node:fs/promises';
import { join, resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { isTopicOf } from '@tandem/admin/log/embedded';
import { copyOrigin } from '@tandem/admin/log/storage-folder';
import { readLayout, restoreRecord, type TopicId } from '@tandem/log';
import {
  type Backup,
  type EmbeddedLog,
  giveToFolderOwner,
  hasEmbeddedLog,
  openEmbeddedLog,
} from '@tandem/log/embedded';
import type { Logger } from '@tandem/runtime/telemetry';

import type { LogKeys, TopicsConfig } from '../config.ts';
import { hasFiles, openExistingDriver, requireWritable } from '../setup/storage-path.ts';

/** The samples, and what describes only them or the running processes. */
const NOT_STATE: readonly TopicId[] = [
  'samples',
  'heartbeats',
  'deduped',
  'tallies',
  'partials',
  'rollups',
  'aggregates',
  'rejects',
  'members',
  'instances',
];

type CopyOptions = Parameters<EmbeddedLog['backup']>[1];

export interface Copied extends Backup {
  /** Whether the original has an older format than the copy. */
  readonly isConverted: boolean;
}

/** Copies the log into `folder`, while others write. @throws {CommandExit} 1 if there is a log already */
export function backUp(config: TopicsConfig, folder: string, isStateOnly: boolean, logger: Logger): Promise<Copied> {
  requireNoLog(folder, 'choose another folder');
  return copy(config, folder, () => (isStateOnly ? { without: notState(config) } : {}), logger);
}

function notState({ stream }: TopicsConfig): (topic: string) => boolean {
  return (topic) => isTopicOf(stream.kafka.topic_prefix, NOT_STATE, topic);
}

/** Copies a backup to `storage.path`. @throws {CommandExit} 1 if there is no backup, or a log is in the way */
export function restore(config: TopicsConfig, folder: string, logger: Logger): Promise<Copied> {
  const { path } = config.storage;
  requireBackup(folder);
  requireNoLog(path, 'stop Tandem and move that folder away, or set another storage.path');
  const without = notState(config);
  // An earlier version left the consumers behind in a backup of the state.
  const optionsFor = (log: EmbeddedLog): CopyOptions =>
    log.usage().topics.some(({ topic, bytes }) => bytes > 0 && without(topic)) ? {} : { without };
  return copy({ storage: { path: folder } }, path, optionsFor, logger, (copied) => markRestored(copied, logger));
}

/** Tells the rules that the log may lack what came after the backup. */
async function markRestored(path: string, logger: Logger): Promise<void> {
  const log = await openEmbeddedLog({ path, access: 'write', logger, housekeepingMs: Infinity });
  try {
    // The backup may have another prefix than the configuration.
    for (const { topic } of log.usage().topics.filter((each) => each.topic.endsWith('layout')))
      await log.append([restoreRecord(topic, await readLayout(log, topic))]);
  } finally {
    await log.close();
  }
}

/** @throws {CommandExit} 1 if the folder has no log */
export function requireBackup(folder: string): void {
  if (!hasEmbeddedLog(join(folder, 'log'))) {
    throw CommandExit.failed(`cannot restore "${resolve(folder)}": it is not a complete backup by "tandem log backup"`);
  }
}

function requireNoLog(folder: string, remedy: string): void {
  const path = resolve(folder, 'log');
  if (hasFiles(path)) {
    throw CommandExit.failed(`cannot write a log to "${path}": the folder is not empty; ${remedy}`);
  }
}

async function copy(
  from: Pick<LogKeys, 'storage'>,
  folder: string,
  optionsFor: (log: EmbeddedLog) => CopyOptions,
  logger: Logger,
  finish?: (path: string) => Promise<void>,
): Promise<Copied> {
  const log = await openExistingDriver(from, logger);
  // A copy that is interrupted must never be taken for a log.
  const partial = join(folder, 'log.partial');
  try {
    requireWritable(folder);
    await rm(partial, { recursive: true, force: true });
    await mkdir(partial);
    giveToFolderOwner(partial);
    const copied = await log.backup(partial, optionsFor(log));
    await finish?.(partial);
    copyOrigin(from.storage.path, folder);
    await rename(partial, join(folder, 'log'));
    const parent = await open(folder);
    await parent.sync().finally(() => parent.close());
    return { ...copied, isConverted: log.isCopy };
  } finally {
    await log.close();
  }
}
