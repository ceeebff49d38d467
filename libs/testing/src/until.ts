/** Only a failing test waits this long, so it can be generous to a busy machine. */
export const WAIT_TIMEOUT_MS = 90_000;

export interface UntilOptions {
  /** Completes the message "gave up waiting for …", for example "the port to open". */
  readonly what: string;
  /** Default 90 000. */
  readonly timeoutMs?: number | undefined;
  /** By default 20 at first, growing to 200, so that a long wait costs little CPU. */
  readonly intervalMs?: number;
  /** Adds context to the error, such as the last output of a process. */
  readonly detail?: () => string;
  /** This is called on each poll. If it returns a reason, the wait fails at once. */
  readonly giveUp?: () => string | undefined;
}

export type Truthy<T> = Exclude<T, false | null | undefined | 0 | ''>;

/** A condition was not met in time. */
export class UntilError extends Error {
  override readonly name = 'UntilError';
}

/** Sleeps. Use it to poll or pace a load; tests wait for conditions. */
export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/**
 * Polls until the condition returns a truthy value, and returns that value. A condition that throws counts as not met,
 * and its last error becomes the cause.
 *
 * @throws {UntilError} on timeout
 */
export async function until<T>(condition: () => T | Promise<T>, options: UntilOptions): Promise<Truthy<T>> {
  const timeoutMs = options.timeoutMs ?? WAIT_TIMEOUT_MS;
  const deadline = performance.now() + timeoutMs;
  let cause: unknown;
  for (let pauseMs = 20; ; pauseMs = Math.min(pauseMs * 1.05, 200)) {
    try {
      const value = await condition();
      if (value) return value as Truthy<T>;
      cause = undefined;
    } catch (error) {
      cause = error;
    }
    const reason = options.giveUp?.() ?? (performance.now() >= deadline ? `not within ${timeoutMs} ms` : undefined);
    if (reason !== undefined) throw failure(options, reason, cause);
    await delay(options.intervalMs ?? pauseMs);
  }
}

/** Repeats assertions until they hold. Use it on a store that shows what it was sent bit by bit, and in any order. */
export async function untilPasses(
  what: string,
  assertions: () => Promise<void> | void,
  intervalMs = 500,
): Promise<void> {
  await until(() => Promise.resolve(assertions()).then(() => true), { what, intervalMs });
}

/**
 * Whether work settles before a timer of this process fires. Timers fire in order however busy the machine is, so this
 * shows that a timeout of the same process holds, without reading the clock.
 */
export async function settlesWithin(ms: number, work: Promise<unknown>): Promise<boolean> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<boolean>((resolve) => (timer = setTimeout(resolve, ms, false)));
  const settled = await Promise.race([Promise.allSettled([work]).then(() => true), late]);
  clearTimeout(timer);
  return settled;
}

function failure(options: UntilOptions, reason: string, cause: unknown): UntilError {
  const last = cause instanceof Error ? `; last error: ${cause.message}` : '';
  const detail = options.detail === undefined ? '' : `\n${options.detail()}`;
  return new UntilError(`gave up waiting for ${options.what}: ${reason}${last}${detail}`, { cause });
}
