export interface Clock {
  /** Returns monotonic time in ms. */
  now(): number;
  /** Runs a function after a delay. Returns a function that cancels it. */
  schedule(run: () => void, delayMs: number): () => void;
}

export const SYSTEM_CLOCK: Clock = {
  now: () => performance.now(),
  schedule: (run, delayMs) => {
    const timer = setTimeout(run, delayMs);
    return () => clearTimeout(timer);
  },
};

export type StepOutcome =
  { readonly outcome: 'done' } | { readonly outcome: 'failed'; readonly error: unknown } | { readonly outcome: 'late' };

/** Waits for a step until it settles or its deadline passes. A late result is ignored. */
export function runWithin(step: () => Promise<void> | void, deadlineMs: number, clock: Clock): Promise<StepOutcome> {
  return new Promise((resolve) => {
    const cancel = clock.schedule(() => resolve({ outcome: 'late' }), deadlineMs);
    Promise.resolve()
      .then(step)
      .then(
        () => resolve({ outcome: 'done' }),
        (error: unknown) => resolve({ outcome: 'failed', error }),
      )
      .finally(cancel);
  });
}

/** Resolves after a delay, or as soon as the signal aborts. */
export function wait(ms: number, signal: AbortSignal): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) {
      resolve();
      return;
    }
    const done = (): void => {
      clearTimeout(timer);
      signal.removeEventListener('abort', done);
      resolve();
    };
    const timer = setTimeout(done, ms);
    signal.addEventListener('abort', done);
  });
}

/** Calls `step` at an interval. Returns a function that stops it. */
export function every(intervalMs: number, step: () => void): () => void {
  const timer = setInterval(step, intervalMs);
  return () => {
    clearInterval(timer);
  };
}
