// A backup of the embedded log has the shape of storage.path, so a restore is a backup in the other direction.
import { join, resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { copyOrigin } from '@tandem/admin/log/storage-folder';
import { type Backup, type EmbeddedLog, hasEmbeddedLog, openEmbeddedLog } from '@tandem/log/embedded';
import type { Logger } from '@tandem/runtime/telemetry';

import type { LogKeys, TopicsConfig } from '../config.ts';
import { hasFiles, openExistingDriver } from '../setup/storage-path.ts';
import { hasKafkaBackup } from './kafka/manifest.ts';
import { copyLmdbFolder, isLmdbFolder } from './lmdb-files.ts';
import { isNotState } from './not-state.ts';
import { markRestored } from './restore-mark.ts';
import { writeWholeFolder } from './whole-folder.ts';

type CopyOptions = Parameters<EmbeddedLog['backup']>[1];

export interface Copied extends Omit<Backup, 'records'> {
  /** It is absent if the files were copied without being read. */
  readonly records?: number;
}

/** Copies the log into `folder`, while others write. @throws {CommandExit} 1 if there is a log already */
export function backUp(config: TopicsConfig, folder: string, isStateOnly: boolean, logger: Logger): Promise<Copied> {
  requireNoBackup(folder);
  return copy(config, folder, () => (isStateOnly ? { without: notState(config) } : {}), logger);
}

function notState({ stream }: TopicsConfig): (topic: string) => boolean {
  return (topic) => isNotState(stream.kafka.topic_prefix, topic);
}

/** Copies a backup to `storage.path`. @throws {CommandExit} 1 if there is no backup, or a log is in the way */
export function restore(config: TopicsConfig, folder: string, logger: Logger): Promise<Copied> {
  const { path } = config.storage;
  if (hasKafkaBackup(folder))
    throw CommandExit.failed(
      `cannot restore "${resolve(folder)}": it is a backup of Kafka; set stream.driver to kafka`,
    );
  requireBackup(folder);
  requireNoLog(path, 'stop Tandem and move that folder away, or set another storage.path');
  const without = notState(config);
  // An earlier version left the consumers behind in a backup of the state.
  const optionsFor = (log: EmbeddedLog): CopyOptions =>
    log.usage().topics.some(({ topic, bytes }) => bytes > 0 && without(topic)) ? {} : { without };
  return copy({ storage: { path: folder } }, path, optionsFor, logger, (copied) => markCopy(copied, logger));
}

async function markCopy(path: string, logger: Logger): Promise<void> {
  const log = await openEmbeddedLog({ path, access: 'write', logger, housekeepingMs: Infinity });
  try {
    // The backup may have another prefix than the configuration.
    for (const { topic } of log.usage().topics) if (topic.endsWith('layout')) await markRestored(log, topic);
  } finally {
    await log.close();
  }
}

/** @throws {CommandExit} 1 if the folder has no embedded log */
export function requireBackup(folder: string): void {
  if (!hasEmbeddedLog(join(folder, 'log')) && !isLmdbFolder(folder)) {
    throw CommandExit.failed(`cannot restore "${resolve(folder)}": it is not a complete backup by "tandem log backup"`);
  }
}

/** @throws {CommandExit} 1 if the folder has a log, or a backup of either driver */
export function requireNoBackup(folder: string): void {
  requireNoLog(folder, 'choose another folder');
  if (hasKafkaBackup(folder))
    throw CommandExit.failed(`cannot write a backup to "${resolve(folder)}": it has one; choose another folder`);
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
  if (isLmdbFolder(from.storage.path)) return { bytes: await copyLmdbFolder(from.storage.path, folder), damage: [] };
  const log = await openExistingDriver(from, logger);
  try {
    return await writeWholeFolder(join(folder, 'log'), async (partial) => {
      const copied = await log.backup(partial, optionsFor(log));
      await finish?.(partial);
      copyOrigin(from.storage.path, folder);
      return copied;
    });
  } finally {
    await log.close();
  }
}
