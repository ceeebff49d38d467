import { join } from 'node:path';

import { type Log, LogError, requireLayout } from '@tandem/log';
import { NO_LOGGER } from '@tandem/runtime/telemetry';
import { hasFiles, openExistingDriver } from '@tandem/topics/setup';

import type { LogConfig } from './drivers.ts';

/**
 * Returns the error for an embedded log of an earlier format, and changes nothing. A service must not even open such a
 * log, because it would free records by rules that do not fit them. On Kafka, the first use of the log tells.
 *
 * @throws {LogError} `later-format`
 */
export async function earlierFormatRefusal(config: LogConfig): Promise<LogError | undefined> {
  if (config.stream.driver !== 'embedded' || !hasFiles(join(config.storage.path, 'log'))) return undefined;
  const prefix = config.stream.kafka.topic_prefix;
  let log: Log | undefined;
  try {
    log = await openExistingDriver(config, NO_LOGGER);
    await requireLayout(log, prefix);
    return undefined;
  } catch (error) {
    if (!(error instanceof LogError) || error.reason === 'later-format') throw error;
    // Any other trouble is for the service to report or to mend.
    return error.reason === 'earlier-format' ? error : undefined;
  } finally {
    await log?.close();
  }
}
