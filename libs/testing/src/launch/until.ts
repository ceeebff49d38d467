/** Only a failing test waits this long, so it can be generous to a busy machine. */
export const PATIENCE_MS = 90_000;

/** How long and how often to look. */
export interface UntilOptions {
  /** What is waited for, as the end of "cannot see ...": "the port to open". */
  readonly what: string;
  /** Default 90 000. */
  readonly timeoutMs?: number | undefined;
  /** By default 20 at first, growing to 200, so that a long wait costs little CPU. */
  readonly intervalMs?: number;
  /** More to say when the time is over: the last output of a process, the state reached. */
  readonly detail?: () => string;
  /** Asked at every look: a reason to give up at once, or `undefined`. */
  readonly giveUp?: () => string | undefined;
}

/** What of a type counts as a condition met. */
export type Truthy<T> = Exclude<T, false | null | undefined | 0 | ''>;

/** A condition was not met in time. */
export class UntilError extends Error {
  override readonly name = 'UntilError';
}

/** Lets this much time pass: for polling and pacing inside the test kit; tests wait for conditions. */
export function delay(ms: number): Promise<void> {
  return new Promise((resolve) => setTimeout(resolve, ms));
}

/**
 * Looks again and again until the condition gives something truthy, and returns that. A condition that throws counts
 * as not met; its last error becomes the cause.
 *
 * @throws {UntilError} when the time is over
 */
export async function until<T>(condition: () => T | Promise<T>, options: UntilOptions): Promise<Truthy<T>> {
  const timeoutMs = options.timeoutMs ?? PATIENCE_MS;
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
export async function untilPasses(what: string, assertions: () => Promise<void>): Promise<void> {
  await until(() => assertions().then(() => true), { what, intervalMs: 500 });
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
  return new UntilError(`cannot see ${options.what}: ${reason}${last}${detail}`, { cause });
}
