import { formatDuration } from '@tandem/runtime/config';
import { Deadline, unlessAborted } from '@tandem/runtime/time';

/** Work that did not end in time. */
export class NoAnswer extends Error {
  override readonly name = 'NoAnswer';
}

/** Gives up on work after a time, even if it ignores its signal. @throws {NoAnswer} */
export async function within<T>(timeoutMs: number, work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const deadline = new Deadline(timeoutMs);
  try {
    return await unlessAborted(work(deadline.signal), deadline.signal);
  } catch (error) {
    throw deadline.expired ? new NoAnswer(`no answer within ${formatDuration(timeoutMs)}`) : error;
  } finally {
    deadline.cancel();
  }
}
