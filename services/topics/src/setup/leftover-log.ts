import { join } from 'node:path';

import type { Log } from '@tandem/log';
import { NO_LOGGER } from '@tandem/runtime/telemetry';

import type { LogKeys } from '../config.ts';
import { hasFiles, openExistingDriver } from './storage-path.ts';

/** An embedded log in the `storage.path` of a configuration for Kafka. */
export interface LeftoverLog {
  /** Whether it has a pipeline's topics, and records from after the given time. */
  readonly isCurrent: boolean;
}

/** Embedded leases use the same folder, but create no topics. @throws {LogError} if the folder cannot be read */
export async function findLeftoverLog(config: Pick<LogKeys, 'storage'>, sinceMs = 0): Promise<LeftoverLog | undefined> {
  if (!hasFiles(join(config.storage.path, 'log'))) return undefined;
  const log = await openExistingDriver(config, NO_LOGGER);
  try {
    const topics = log.usage().topics.map(({ topic }) => topic);
    if (topics.length === 0) return undefined;
    const hasPipeline = topics.some((topic) => topic.endsWith('deduped'));
    return { isCurrent: hasPipeline && (await hasRecordsSince(log, topics, sinceMs)) };
  } finally {
    await log.close();
  }
}

async function hasRecordsSince(log: Log, topics: readonly string[], sinceMs: number): Promise<boolean> {
  for (const topic of topics) {
    const partitions = await log.partitions(topic);
    for (let partition = 0; partition < partitions; partition++) {
      const { end } = await log.bounds(topic, partition);
      if ((await log.offsetAt(topic, partition, sinceMs)) < end) return true;
    }
  }
  return false;
}
