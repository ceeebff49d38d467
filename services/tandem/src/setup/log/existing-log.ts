import { existsSync } from 'node:fs';
import { join } from 'node:path';

import {
  type ConsumerGroups,
  LogError,
  type LogLayout,
  type RecordReader,
  type RepartitionedLog,
  topicName,
} from '@tandem/log';
import type { Logger } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../config/schema.ts';
import { withActiveLayout } from './active-layout.ts';
import { openLog } from './drivers.ts';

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

/** The longest timer delay. It disables retention, which commands leave to the services. */
const NEVER_MS = 2 ** 31 - 1;

/** Whether the log is embedded and has not been created. */
export function isLogMissing({ stream, storage }: TandemConfig): boolean {
  return stream.driver === 'embedded' && !existsSync(join(storage.path, 'log'));
}

/** Checks that an embedded log exists first, because the driver would otherwise create it. */
export async function openExistingLog(
  config: TandemConfig,
  logger: Logger,
  onLayout: (layout: LogLayout) => void = () => undefined,
): Promise<RepartitionedLog> {
  if (config.stream.driver !== 'embedded') return openLog(config, logger, { onLayout });
  const path = join(config.storage.path, 'log');
  if (isLogMissing(config)) {
    throw new LogError('misconfigured', `cannot open the log: there is none in "${path}"; check storage.path`);
  }
  const { openEmbeddedLog } = await import('@tandem/log/embedded');
  return withActiveLayout(await openEmbeddedLog({ path, logger, housekeepingMs: NEVER_MS }), config, onLayout);
}
