// Some starts on Kafka are refused for what the log's layout says about where the log has come from.
import { resolve } from 'node:path';

import { CommandExit } from '@tandem/admin/command-exit';
import { type Log, LogError, readLayout, topicName } from '@tandem/log';
import type { Component } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';
import { runWithin } from '@tandem/runtime/time';
import { hasUndeliveredSamples } from '@tandem/topics/setup';

import type { LogConfig } from '../setup/log/drivers.ts';
import { logGate } from '../setup/log/stream-gate.ts';
import { addressRefusal, type Listening } from './listening.ts';

/** A start waits this long for Kafka before it opens its port. */
const EARLY_WAIT_MS = 1000;

interface OriginOptions {
  readonly config: LogConfig;
  readonly services: readonly string[];
  readonly listening?: Listening;
}

/**
 * Refuses a start that falls back to loopback on the topics of an earlier release, or that leaves the undelivered samples
 * of an embedded log behind. A process also starts while Kafka is away. The check is then returned as a component,
 * which belongs behind the stream's gate.
 *
 * @throws {CommandExit} 2 with the missing line or step
 */
export async function checkLogOrigin(
  { config, services, listening }: OriginOptions,
  driver: Pick<Log, 'read' | 'bounds' | 'partitions'>,
  logger: Logger,
): Promise<readonly Component[]> {
  if (config.stream.driver !== 'kafka') return [];
  const isOnLoopback = listening?.reason === 'no-users';
  const deliversSamples = services.includes('dedup') || services.includes('forward');
  const hasBacklog = deliversSamples && (await hasUndeliveredSamples(config));
  if (!isOnLoopback && !hasBacklog) return [];
  const prefix = config.stream.kafka.topic_prefix;
  const check = async (): Promise<void> => {
    const layout = await readLayout(driver, topicName(prefix, 'layout'));
    // Only a log that was moved records where its offsets start.
    if (hasBacklog && layout?.starts === undefined) throw backlogRefusal(config);
    if (isOnLoopback && layout?.isLoopbackByDefault !== true)
      throw addressRefusal(listening, `an earlier release or another tool has created the topics "${prefix}*"`);
  };
  // Without `samples` the log may not have been created yet, which is for the stream's gate to report.
  const early = await runWithin(() => driver.partitions(topicName(prefix, 'samples')).then(check), EARLY_WAIT_MS);
  if (early.outcome === 'failed' && !(early.error instanceof LogError)) throw early.error;
  return early.outcome === 'done' ? [] : [logGate('origin of the log', logger, check)];
}

function backlogRefusal({ storage }: LogConfig): CommandExit {
  return CommandExit.usage(
    `cannot start on Kafka: the embedded log in "${resolve(storage.path, 'log')}" has undelivered samples. ` +
      'To deliver them, run with --stream.driver=embedded until "tandem doctor" shows no lag. ' +
      'To leave them behind, run "tandem topics create --empty" with this storage.path.',
  );
}
