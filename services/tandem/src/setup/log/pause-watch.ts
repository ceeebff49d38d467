// `tandem topics grow` and `renew` pause ingestion, and cannot resume it if they are killed.
import { LogError, type RepartitionedLog, topicName } from '@tandem/log';
import type { Component, Supervisor } from '@tandem/runtime/lifecycle';
import { type Logger, NO_LOGGER } from '@tandem/runtime/telemetry';

import type { TandemConfig } from '../config/schema.ts';
import { openKafka } from './drivers.ts';

interface PauseWatchOptions {
  readonly log: RepartitionedLog;
  readonly config: TandemConfig;
  readonly supervisor: Supervisor;
  readonly logger: Logger;
}

const INTERVAL_MS = 15_000;
const REMEDY = 'if "tandem topics grow" or "renew" no longer runs, run "tandem topics open"';

/** Resumes ingestion when the command that has paused it is gone. */
export function pauseWatch(options: PauseWatchOptions): Component {
  const stopping = new AbortController();
  const { signal } = stopping;
  const task = { name: 'pause', problem: 'cannot check whether ingestion is paused', signal };
  const check = (): Promise<void> =>
    checkPause(options, signal).catch((error: unknown) => {
      // Trouble with the log is reported by those who wait for it.
      if (!(error instanceof LogError) && !signal.aborted) throw error;
    });
  return {
    name: 'pause',
    start: () => void options.supervisor.repeat(task, { intervalMs: INTERVAL_MS }, check),
    stop: () => stopping.abort(),
  };
}

async function checkPause({ log, config, logger }: PauseWatchOptions, signal: AbortSignal): Promise<void> {
  if (!(await log.isSealed(topicName(config.stream.kafka.topic_prefix, 'samples')))) return;
  const { endAbandonedPause } = await import('@tandem/topics');
  // The rights for this are optional, and a refusal on the process' own client would make it unready.
  const own = config.stream.driver === 'kafka' ? await openKafka(config, NO_LOGGER) : undefined;
  try {
    if (await endAbandonedPause({ log: own ?? log.driver, config, signal }))
      logger.warn({}, 'ingestion has resumed, because the command that paused it is gone; nothing was changed');
  } catch (error) {
    if (!(error instanceof LogError && error.reason === 'misconfigured')) throw error;
    logger.warn({ cause: error.message, remedy: REMEDY }, 'ingestion is paused, and this process may not resume it');
  } finally {
    await own?.close();
  }
}
