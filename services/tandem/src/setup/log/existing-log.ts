import { join } from 'node:path';

import {
  type ConsumerGroups,
  LogError,
  type LogLayout,
  type RecordReader,
  type RepartitionedLog,
  topicName,
} from '@tandem/log';
import type { EmbeddedLog } from '@tandem/log/embedded';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../config/schema.ts';
import { withActiveLayout } from './active-layout.ts';
import { openLog } from './drivers.ts';
import { hasFiles } from './storage-path.ts';

/** The full names of the topics that `tandem ha` uses. */
export interface HaTopics {
  readonly clusters: string;
  readonly elections: string;
  readonly samples: string;
  readonly heartbeats: string;
  readonly deduped: string;
  readonly commands: string;
  readonly ledger: string;
  readonly tallies: string;
}

export type HaLog = RecordReader & Pick<ConsumerGroups, 'committed'>;

export function haTopics(prefix: string): HaTopics {
  return {
    clusters: topicName(prefix, 'clusters'),
    elections: topicName(prefix, 'elections'),
    samples: topicName(prefix, 'samples'),
    heartbeats: topicName(prefix, 'heartbeats'),
    deduped: topicName(prefix, 'deduped'),
    commands: topicName(prefix, 'commands'),
    ledger: topicName(prefix, 'ledger'),
    tallies: topicName(prefix, 'tallies'),
  };
}

/** Whether the log is embedded and has not been created. */
export function isLogMissing({ stream, storage }: TandemConfig): boolean {
  return stream.driver === 'embedded' && !hasFiles(join(storage.path, 'log'));
}

/** A command only reads the log unless it asks for more. */
export type CommandAccess = 'read' | 'write';

interface ExistingLogOptions {
  readonly access?: CommandAccess;
  readonly onLayout?: (layout: LogLayout) => void;
}

export async function openExistingLog(
  config: TandemConfig,
  logger: Logger,
  { access = 'read', onLayout = () => undefined }: ExistingLogOptions = {},
): Promise<RepartitionedLog> {
  if (config.stream.driver !== 'embedded') return openLog(config, logger, { onLayout });
  return withActiveLayout(await openExistingDriver(config, logger, access), config, onLayout);
}

/**
 * Opens the embedded log for a command, which leaves the freeing of records to the services. It checks that the log
 * exists first, because the driver would otherwise create it.
 */
export async function openExistingDriver(
  { storage }: Pick<TandemConfig, 'storage'>,
  logger: Logger,
  access: CommandAccess = 'read',
): Promise<EmbeddedLog> {
  const path = join(storage.path, 'log');
  if (!hasFiles(path)) {
    throw new LogError('misconfigured', `cannot open the log: there is none in "${path}"; check storage.path`);
  }
  const { openEmbeddedLog } = await import('@tandem/log/embedded');
  return openEmbeddedLog({ path, access, logger, maxBytes: storage.max_size, housekeepingMs: Infinity });
}
