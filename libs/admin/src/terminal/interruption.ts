import { CommandExit } from '../command-exit.ts';

const STOP_SIGNALS = ['SIGINT', 'SIGTERM'] as const;
export const INTERRUPTED = 'interrupted: run the same command again to resume';

/** Runs a command that can be resumed. The first signal stops it gracefully, and a second one at once. */
export async function withInterruption<T>(work: (signal: AbortSignal) => Promise<T>): Promise<T> {
  const controller = new AbortController();
  const stop = (): void => controller.abort(CommandExit.failed(INTERRUPTED));
  for (const signal of STOP_SIGNALS) process.once(signal, stop);
  try {
    return await work(controller.signal);
  } finally {
    for (const signal of STOP_SIGNALS) process.off(signal, stop);
  }
}
