import { type Claim, LAYOUT_PARTITION, type Log, LogError, topicName } from '@tandem/log';
import { whenAborted } from '@tandem/runtime/time';

import { type LayoutOptions, retryWhileUnavailable } from './layout.ts';

/** The delay before reporting a wait for the lock. It exceeds Kafka's initial group rebalance delay. */
const REPORT_WAIT_MS = 6000;

type LockOptions = Pick<LayoutOptions, 'log' | 'config' | 'report' | 'signal'>;

/**
 * Runs `work` while no other command can change the layout or seal its topics, waiting for the lock if necessary.
 *
 * @param work receives the claim for committing a new layout, and a signal that also aborts if the claim is lost
 * @throws {LogError} `fenced` if the claim was lost, which can be retried, `unknown-topic` without a `layout` topic, or
 *   `misconfigured` without the rights
 */
export async function withLayoutLock<T>(
  { log, config, report, signal: cancelled }: LockOptions,
  work: (claim: Claim, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const refused = new AbortController();
  const signal = AbortSignal.any([cancelled, refused.signal]);
  const prefix = config.stream.kafka.topic_prefix;
  const topic = topicName(prefix, 'layout');
  await retryWhileUnavailable(signal, () => expectTopic(log, topic));
  let onAcquired: (claim: Claim) => void = () => undefined;
  const acquired = new Promise<Claim>((resolve) => (onAcquired = resolve));
  const request = {
    group: `${prefix}layout`,
    topics: [topic],
    onError: (error: unknown) => {
      if (error instanceof LogError && error.reason === 'misconfigured') refused.abort(error);
    },
    onClaim: async (claim: Claim) => {
      if (claim.partition === LAYOUT_PARTITION) onAcquired(claim);
      await whenAborted(claim.signal);
    },
  };
  const membership = await retryWhileUnavailable(signal, () => log.join(request));
  const reportTimer = setTimeout(
    () => report('waiting for another command that is running or was just killed'),
    REPORT_WAIT_MS,
  );
  let claim: Claim | undefined;
  try {
    claim = await Promise.race([acquired, whenAborted(signal)]);
    clearTimeout(reportTimer);
    signal.throwIfAborted();
    if (claim === undefined) throw new Error('unreachable: the lock was neither acquired nor aborted');
    return await work(claim, AbortSignal.any([signal, claim.signal]));
  } catch (error) {
    if (signal.aborted || claim?.signal.aborted !== true || !isCausedByLostClaim(error)) throw error;
    throw new LogError('fenced', 'lost the layout lock because the log was unavailable', { cause: error });
  } finally {
    clearTimeout(reportTimer);
    await membership.leave();
  }
}

export function isLayoutLost(error: unknown): boolean {
  return error instanceof LogError && error.reason === 'fenced';
}

function isCausedByLostClaim(error: unknown): boolean {
  if (error instanceof LogError) return error.retryable || isLayoutLost(error);
  return error instanceof Error && error.name === 'AbortError';
}

async function expectTopic(log: Log, topic: string): Promise<void> {
  try {
    await log.partitions(topic);
  } catch (cause) {
    if (!(cause instanceof LogError && cause.reason === 'unknown-topic')) throw cause;
    const message = `cannot change partitions: "${topic}" is missing: run "tandem topics create"`;
    throw new LogError('unknown-topic', message, { cause });
  }
}
