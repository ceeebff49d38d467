import { LAYOUT_PARTITION, LogError, topicName, type Claim, type Log } from '@tandem/log';

import type { DrainOptions } from './drain.ts';
import { outlasting } from './outlasting.ts';

/** Others are named when they have held it for so long, ms: to begin with, groups of Kafka wait for members by themselves. */
const TELL_MS = 6000;

/**
 * Does a piece of work while no other command changes the layout, or opens or closes its topics. Waits for the end of one that does.
 *
 * @param work given the claim on the layout, with which a new one is written, and a signal that aborts when that is lost, too
 * @throws {LogError} `fenced` when it was lost: the same can be done again; `unknown-topic` in a log from before there were layouts
 */
export async function holdingLayout<T>(
  { log, config, tell, signal }: Pick<DrainOptions, 'log' | 'config' | 'tell' | 'signal'>,
  work: (claim: Claim, signal: AbortSignal) => Promise<T>,
): Promise<T> {
  const prefix = config.stream.kafka.topic_prefix;
  const topic = topicName(prefix, 'layout');
  await outlasting(signal, () => expectTopic(log, topic));
  let take: (claim: Claim) => void = () => undefined;
  const taken = new Promise<Claim>((resolve) => (take = resolve));
  const request = {
    group: `${prefix}layout`,
    topics: [topic],
    onClaim: async (claim: Claim) => {
      if (claim.partition === LAYOUT_PARTITION) take(claim);
      await aborted(claim.signal);
    },
  };
  const membership = await outlasting(signal, () => log.join(request));
  const waiting = setTimeout(
    () => tell('another command is at work, or was killed just now: waiting for its end'),
    TELL_MS,
  );
  let claim: Claim | undefined;
  try {
    claim = await Promise.race([taken, aborted(signal)]);
    clearTimeout(waiting);
    signal.throwIfAborted();
    if (claim === undefined) throw new Error('unreachable: neither held nor given up');
    return await work(claim, AbortSignal.any([signal, claim.signal]));
  } catch (error) {
    if (signal.aborted || claim?.signal.aborted !== true || !comesOfLoss(error)) throw error;
    throw new LogError('fenced', 'cannot keep the layout to this command: the log was away', { cause: error });
  } finally {
    clearTimeout(waiting);
    await membership.leave();
  }
}

/** Whether work has to be begun anew, because the layout was lost to it. */
export function isLayoutLost(error: unknown): boolean {
  return error instanceof LogError && error.reason === 'fenced';
}

function comesOfLoss(error: unknown): boolean {
  if (error instanceof LogError) return error.retryable || isLayoutLost(error);
  return error instanceof Error && error.name === 'AbortError';
}

async function expectTopic(log: Log, topic: string): Promise<void> {
  try {
    await log.partitions(topic);
  } catch (cause) {
    if (!(cause instanceof LogError && cause.reason === 'unknown-topic')) throw cause;
    const message = `cannot change partitions: "${topic}" is missing: "tandem topics create" makes it`;
    throw new LogError('unknown-topic', message, { cause });
  }
}

function aborted(signal: AbortSignal): Promise<undefined> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve(undefined);
    else signal.addEventListener('abort', () => resolve(undefined), { once: true });
  });
}
