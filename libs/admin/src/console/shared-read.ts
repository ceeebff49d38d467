import { NoAnswer, within } from '../deadline.ts';
import { Refused } from '../refused.ts';

/** The longest time that a view waits for a server. */
export const WAIT_MS = 5000;

/** Waits for a read of the log. @throws {Refused} if it takes too long */
export async function fromLog<T>(read: (signal: AbortSignal) => Promise<T>, timeoutMs = WAIT_MS): Promise<T> {
  try {
    return await within(timeoutMs, read);
  } catch (error) {
    throw error instanceof NoAnswer ? new Refused(503, `cannot read the log: ${error.message}`) : error;
  }
}

/** Lets all pages share one read at a time, and its outcome for a while afterwards. */
export function sharedRead<T>(freshMs: number, read: () => Promise<T>): () => Promise<T> {
  let latest: Promise<T> | undefined;
  let staleAtMs = 0;
  return () => {
    if (latest === undefined || performance.now() >= staleAtMs) {
      staleAtMs = Infinity;
      latest = read().finally(() => (staleAtMs = performance.now() + freshMs));
    }
    return latest;
  };
}
