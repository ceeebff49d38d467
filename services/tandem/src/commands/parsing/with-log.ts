import type { RepartitionedLog } from '@tandem/log';
import { EXIT_CODES } from '@tandem/runtime/lifecycle';
import { createLogger } from '@tandem/runtime/telemetry';

import { loadConfig } from '../../setup/config/load.ts';
import type { TandemConfig } from '../../setup/config/schema.ts';
import { type CommandAccess, type HaTopics, haTopics, openExistingLog } from '../../setup/log/existing-log.ts';
import { printReport, type Report } from '../terminal/output.ts';

type LogWork<T> = (log: RepartitionedLog, topics: HaTopics, config: TandemConfig) => Promise<T>;

/**
 * Runs `work` on the log that the flags configure, then closes the log.
 *
 * @throws {CommandExit} 2 if the configuration is invalid
 * @throws {LogError} `misconfigured` if the log does not exist, `unavailable` if it is unreachable
 */
export async function withExistingLog<T>(
  argv: readonly string[],
  work: LogWork<T>,
  access: CommandAccess = 'read',
): Promise<T> {
  const { config } = loadConfig(argv);
  const log = await openExistingLog(config, createLogger({ level: 'warn', format: config.log.format }), { access });
  try {
    return await work(log, haTopics(config.stream.kafka.topic_prefix), config);
  } finally {
    await log.close();
  }
}

/** Prints what `work` finds in the log, and returns the exit code 0. */
export async function reportFromLog(argv: readonly string[], work: LogWork<Report>): Promise<number> {
  printReport(await withExistingLog(argv, work));
  return EXIT_CODES.clean;
}
