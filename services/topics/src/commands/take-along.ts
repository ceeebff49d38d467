// Whoever changes `stream.driver` to Kafka has to create the topics, which is the last moment to copy the embedded log.
import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { topicSettings } from '@tandem/log';
import { describeError } from '@tandem/runtime/errors';

import { findLeftoverLog } from '../setup/leftover-log.ts';
import { hasFiles } from '../setup/storage-path.ts';
import { topicOptions } from '../setup/topic-options.ts';
import type { Drivers } from './host.ts';

/**
 * Copies the embedded log in `storage.path` to Kafka, if that has none of the topics. A log that has been idle for longer
 * than samples are kept stays behind, because it may have been moved before, and would bring old alerts back.
 *
 * @throws {CommandExit} 1 if it should be copied, but cannot be
 */
export async function takeEmbeddedLogAlong(drivers: Drivers): Promise<void> {
  const { config, logger, openKafka } = drivers;
  const folder = resolve(config.storage.path);
  if (config.stream.driver !== 'kafka' || !hasFiles(resolve(folder, 'log')) || (await hasTopics(drivers))) return;
  try {
    const leftover = await findLeftoverLog(config, Date.now() - config.stream.samples_retention_time);
    if (leftover === undefined) return;
    if (!leftover.isCurrent) {
      console.error(
        `The embedded log in "${folder}" stays behind with its silences, because it has no recent samples.`,
      );
      return;
    }
    console.log(`copying the embedded log in "${folder}"`);
    const { moveToKafka } = await import('../backup/move-to-kafka.ts');
    const { damage } = await moveToKafka({ config, folder, openKafka, logger, report: (text) => console.log(text) });
    if (damage.length > 0)
      console.error('Damaged records were left out. "tandem log verify" lists them for that folder.');
  } catch (error) {
    throw CommandExit.failed(`${describeError(error)}. To leave its samples and silences behind, add --empty`);
  }
}

async function hasTopics({ config, openKafka }: Drivers): Promise<boolean> {
  const topics = topicSettings(topicOptions(config));
  const log = await openKafka();
  const mismatches = await log.checkTopics(topics).finally(() => log.close());
  return mismatches.filter(({ actual }) => actual === 'missing').length < topics.length;
}
