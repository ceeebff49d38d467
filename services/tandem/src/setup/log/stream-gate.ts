import { defined } from '@tandem/admin/defined';
import { describeDifferences, describeMismatches } from '@tandem/admin/log/topic-problems';
import { type Log, LogError, type TopicDifference, type TopicSettings } from '@tandem/log';
import { TandemError } from '@tandem/runtime/errors';
import type { Component } from '@tandem/runtime/lifecycle';
import type { Logger } from '@tandem/runtime/telemetry';
import { MAX_TIMER_MS, sleep } from '@tandem/runtime/time';

export interface StreamGateOptions {
  readonly log: Pick<Log, 'ping' | 'createTopics' | 'checkTopics'>;
  readonly topics: readonly TopicSettings[];
  /** Set for the embedded log, whose topics are created on startup. */
  readonly createTopics: boolean;
  /** Set for a process that works without the log. It takes missing topics for an outage. */
  readonly awaitsTopics?: boolean;
  readonly logger: Logger;
}

type LogCheck = (signal: AbortSignal) => Promise<void>;

const RETRY_MS = 1000;
/** An unchanged error is logged again after this many attempts, which is at most twice a minute. */
const REMIND_ATTEMPTS = 30;

/**
 * Blocks startup until the log is reachable and its topics have the right settings. During an outage the process stays
 * up, is not ready and responds with 503. A topic setting that Tandem cannot run with is fatal, and any other that
 * differs is logged.
 */
export function streamGate(options: StreamGateOptions): Component {
  return logGate('stream', options.logger, () => checkLog(options));
}

/** Blocks startup until a check has passed. It is repeated while the log is unavailable, and other errors are fatal. */
export function logGate(name: string, logger: Logger, check: LogCheck): Component {
  return {
    name,
    startDeadlineMs: MAX_TIMER_MS,
    start: (signal) => waitForLog(check, logger, signal),
    stop: () => undefined,
  };
}

/** Lifts the start deadline of a component that uses the log, which may fail again after the gate has passed. */
export function behindGate(component: Component): Component {
  return {
    name: component.name,
    startDeadlineMs: MAX_TIMER_MS,
    start: (signal) => component.start(signal),
    stop: () => component.stop(),
    ...defined({ stopDeadlineMs: component.stopDeadlineMs }),
  };
}

async function waitForLog(check: LogCheck, logger: Logger, signal: AbortSignal): Promise<void> {
  let logged: string | undefined;
  for (let attempt = 0; !signal.aborted; attempt++) {
    try {
      await check(signal);
      return;
    } catch (error) {
      if (!(error instanceof LogError) || !error.retryable) throw error;
      if (error.message !== logged || attempt % REMIND_ATTEMPTS === 0) {
        logger.warn({ error }, 'waiting for the log');
      }
      logged = error.message;
      await sleep(RETRY_MS, signal);
    }
  }
}

async function checkLog(options: StreamGateOptions): Promise<void> {
  const { log, topics, createTopics } = options;
  await log.ping();
  if (createTopics) await log.createTopics(topics);
  const differences: TopicDifference[] = [];
  const mismatches = await log.checkTopics(topics, (difference) => differences.push(difference));
  if (mismatches.length > 0) {
    const message = `cannot use the topics: ${describeMismatches(mismatches)}`;
    const isAwaited = options.awaitsTopics === true && mismatches.every(({ actual }) => actual === 'missing');
    throw isAwaited ? new LogError('unavailable', message) : new TandemError('TANDEM_LOG_MISCONFIGURED', message);
  }
  for (const { problem, remedy } of describeDifferences(differences, createTopics ? 'embedded' : 'kafka'))
    options.logger.warn({ remedy }, problem);
}
