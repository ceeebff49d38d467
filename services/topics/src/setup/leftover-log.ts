import { existsSync } from 'node:fs';
import { join } from 'node:path';

import { LEFT_BEHIND_MARK } from '@tandem/admin/log/storage-folder';
import { type Log, LogError } from '@tandem/log';
import type { EmbeddedLog } from '@tandem/log/embedded';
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

/** Dedup has yet to pass on what it has not read of `samples`, and a store's group what it has not read of any topic. */
const DELIVERING_GROUP = /(?:dedup|forward\..+)$/u;
const SAMPLE_TOPIC = /(?:samples|deduped|rollups|aggregates)(?:\.v\d+)?$/u;

/**
 * Whether `storage.path` has an embedded log with samples that a store still waits for, and which the operator has not
 * given up. A log that cannot be read has none to deliver, unless it only has to be converted first.
 */
export async function hasUndeliveredSamples(config: Pick<LogKeys, 'storage'>): Promise<boolean> {
  const { path } = config.storage;
  if (!hasFiles(join(path, 'log')) || existsSync(join(path, LEFT_BEHIND_MARK))) return false;
  try {
    const log = await openExistingDriver(config, NO_LOGGER);
    return await hasUnreadSamples(log).finally(() => log.close());
  } catch (error) {
    if (error instanceof LogError) return error.reason === 'earlier-format';
    throw error;
  }
}

async function hasUnreadSamples(log: EmbeddedLog): Promise<boolean> {
  for (const { group, topic, partition } of log.claimed()) {
    if (!DELIVERING_GROUP.test(group) || !SAMPLE_TOPIC.test(topic)) continue;
    const { start, end } = await log.bounds(topic, partition);
    const from = Math.max(start, (await log.committed(group, topic, partition)) ?? start);
    if (from >= end) continue;
    // A log that was drained still ends with watermarks and ticks, which have no samples.
    for await (const { records } of log.read({ topic, partition, from, until: end })) {
      if (records.some(({ headers }) => Number(headers['samples'] ?? 0) > 0)) return true;
    }
  }
  return false;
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
