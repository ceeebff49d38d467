/** Works like `Promise.all`, but waits for all work to settle before rejecting, so that nothing outlives the run. */
export async function settleAll<T extends readonly unknown[] | []>(
  work: T,
): Promise<{ -readonly [P in keyof T]: Awaited<T[P]> }> {
  await Promise.allSettled(work);
  return Promise.all(work);
}

/** Runs all steps in order even if some fail, then throws the first failure. */
export async function runAllSteps(steps: readonly (() => unknown)[]): Promise<void> {
  const failures: unknown[] = [];
  for (const step of steps) {
    try {
      await step();
    } catch (error) {
      failures.push(error);
    }
  }
  if (failures.length > 0) throw failures[0];
}

const open = new Set<() => Promise<void>>();

/** Runs `end` exactly once, after the work or when {@link cleanUpOpenRuns} is called. */
export async function withCleanup<T>(work: () => Promise<T>, end: () => Promise<void>): Promise<T> {
  let ended: Promise<void> | undefined;
  const endOnce = (): Promise<void> => (ended ??= end());
  open.add(endOnce);
  try {
    return await work();
  } finally {
    open.delete(endOnce);
    await endOnce();
  }
}

/** Stops whatever a timed-out test has left running. */
export async function cleanUpOpenRuns(): Promise<void> {
  await runAllSteps([...open]);
}
