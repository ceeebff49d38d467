import { setImmediate } from 'node:timers/promises';

/** The longest time that a response may block the event loop. */
const SLICE_MS = 10;

export interface SliceOptions {
  readonly timeoutMs: number;
  readonly signal: AbortSignal;
  readonly now: () => number;
}

/** Runs steps and periodically yields to the event loop. Returns false on a timeout or an abort. */
export async function inSlices(steps: Iterable<unknown>, { timeoutMs, signal, now }: SliceOptions): Promise<boolean> {
  let sliceMs = now();
  const endMs = sliceMs + timeoutMs;
  const remaining = steps[Symbol.iterator]();
  while (remaining.next().done !== true) {
    const nowMs = now();
    if (nowMs < sliceMs + SLICE_MS) continue;
    if (nowMs >= endMs || signal.aborted) return false;
    await setImmediate();
    sliceMs = now();
  }
  return true;
}
