import { join } from 'node:path';

import { type Log, topicName, TOPICS, type TopicId } from '@tandem/log';
import { type EmbeddedLog, hasEmbeddedLog, type Needs, needsConversion, openEmbeddedLog } from '@tandem/log/embedded';
import type { KafkaLog } from '@tandem/log/kafka';
import type { Logger } from '@tandem/runtime/telemetry';

import { convertLmdb } from '../format-8/lmdb/convert.ts';
import type { MigrationConfig } from '../step/step.ts';
import { type LogState, migrate, type MigrateOptions } from './migrate.ts';

/** What a migration needs of the program around it. */
export interface Installation extends Pick<MigrateOptions, 'deliver' | 'unsealedMs'> {
  readonly config: MigrationConfig;
  readonly logger: Logger;
  readonly openKafka: () => Promise<KafkaLog>;
  /** Says which records were delivered, and may go if a volume has no room to convert the embedded log. */
  readonly needs: Needs;
}

type RunOptions = Pick<MigrateOptions, 'report' | 'signal' | 'waitMs' | 'isAlertsOnly'>;

/** Migrates the configured log. Returns whether the log was absent, of an earlier format or current before that. */
export async function migrateInstallation(installation: Installation, options: RunOptions): Promise<LogState> {
  const { config, logger, needs, deliver, unsealedMs } = installation;
  const run = (driver: Log, consumers: MigrateOptions['consumers']): Promise<LogState> =>
    migrate({ ...options, driver, config, consumers, deliver, unsealedMs }).finally(() => driver.close());
  const prefix = config.stream.kafka.topic_prefix;
  const path = join(config.storage.path, 'log');
  // Beside Kafka, embedded leases use the folder too.
  if (needsConversion(path)) {
    options.report('converting the embedded log');
    await convertLmdb(path, logger, needs);
  }
  if (config.stream.driver === 'kafka') {
    const kafka = await installation.openKafka();
    return run(kafka, () => groupsWithMembers(kafka, prefix));
  }
  if (!hasEmbeddedLog(path)) return 'absent';
  // Nothing may be freed while the consumers are unknown. `storage.max_size` does not apply, because a log that is
  // full of samples must be migrated too.
  const log = await openEmbeddedLog({ path, logger, needs: () => undefined, housekeepingMs: Infinity });
  return run(log, () => Promise.resolve(otherProcesses(log, prefix)));
}

/** Other migrations wait for the lock in the group `layout`. */
function otherProcesses(log: EmbeddedLog, prefix: string): readonly string[] {
  return log.consumerPids((group) => group !== `${prefix}layout`).map((pid) => `process ${pid}`);
}

/** The prefix of another installation may begin with this one's, so only the groups on its topics count. */
async function groupsWithMembers(log: KafkaLog, prefix: string): Promise<readonly string[]> {
  const own = new Set((Object.keys(TOPICS) as TopicId[]).map((id) => topicName(prefix, id)));
  return (await log.readerships(prefix))
    .filter(({ topic, hasMembers }) => hasMembers && own.has(topic.replace(/\.v\d+$/u, '')))
    .filter(({ group }) => group !== `${prefix}layout`)
    .map(({ group }) => `a member of the group ${group}`);
}
