import { setTimeout as delay } from 'node:timers/promises';

import { LogError } from '@tandem/log';

const RETRY_MS = 500;

/** Tries again while the log is away. @throws {LogError} which waiting does not cure */
export async function outlasting<T>(
  signal: AbortSignal,
  work: () => Promise<T>,
  onAway: (error: LogError) => void = () => undefined,
): Promise<T> {
  for (;;) {
    try {
      return await work();
    } catch (error) {
      if (!(error instanceof LogError) || !error.retryable) throw error;
      onAway(error);
      await delay(RETRY_MS, undefined, { signal });
    }
  }
}
