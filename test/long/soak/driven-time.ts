// Replaces the clocks and timers of a thread by ones that stand still until they are moved.
import { syncBuiltinESMExports } from 'node:module';
import timers from 'node:timers';
import promises from 'node:timers/promises';

/** A shorter timer is part of some piece of work, such as a commit that waits for company. */
const SHORT_MS = 200;

class Timer {
  readonly run: () => void;
  readonly delayMs: number;
  readonly repeats: boolean;
  dueMs = 0;
  readonly #time: DrivenTime;

  constructor(time: DrivenTime, run: () => void, delayMs: number, repeats: boolean) {
    this.#time = time;
    this.run = run;
    this.delayMs = delayMs >= 1 ? delayMs : 1;
    this.repeats = repeats;
    this.refresh();
  }

  refresh(): this {
    this.dueMs = this.#time.elapsedMs + this.delayMs;
    this.#time.pending.add(this);
    return this;
  }

  ref(): this {
    return this;
  }

  unref(): this {
    return this;
  }
}

/** The wall clock and the monotonic one move together, so a program sees time pass and no jump. */
export class DrivenTime {
  readonly pending = new Set<Timer>();
  /** The Unix ms of the start, and the ms since then. All threads share them. */
  readonly shared: Float64Array;

  constructor(shared: Float64Array) {
    this.shared = shared;
  }

  get elapsedMs(): number {
    return this.shared[1] ?? 0;
  }

  /** When the next short timer is due. */
  get nextShortMs(): number {
    let dueMs = Infinity;
    for (const timer of this.pending) if (timer.delayMs < SHORT_MS) dueMs = Math.min(dueMs, timer.dueMs);
    return dueMs;
  }

  moveTo(elapsedMs: number): void {
    this.shared[1] = Math.max(this.elapsedMs, elapsedMs);
  }

  /** Runs each timer that is due once, as Node.js does after a pause. Those of one delay can be left for later. */
  async runDue(laterDelayMs?: number): Promise<void> {
    const due = [...this.pending].filter(({ dueMs, delayMs }) => dueMs <= this.elapsedMs && delayMs !== laterDelayMs);
    due.sort((a, b) => a.dueMs - b.dueMs);
    for (const timer of due) {
      if (timer.dueMs > this.elapsedMs || !this.pending.delete(timer)) continue;
      if (timer.repeats) timer.refresh();
      timer.run();
      // What a timer has resolved runs before the next timer.
      await new Promise((resolve) => process.nextTick(resolve));
    }
  }

  install(): void {
    const startMs = this.shared[0] ?? 0;
    const now = (): number => Math.floor(startMs + this.elapsedMs);
    Date.now = now;
    globalThis.Date = new Proxy(Date, {
      construct: (real, args, target) => Reflect.construct(real, args.length === 0 ? [now()] : args, target) as Date,
    });
    performance.now = (): number => this.elapsedMs;
    Object.defineProperty(performance, 'timeOrigin', { value: startMs });
    // This one is the same in all processes of a machine.
    const bootNs = process.hrtime.bigint();
    process.hrtime.bigint = (): bigint => bootNs + BigInt(Math.round(this.elapsedMs * 1e6));

    const starting =
      (repeats: boolean) =>
      (run: (...args: unknown[]) => void, delayMs = 1, ...args: unknown[]): Timer =>
        new Timer(this, () => run(...args), delayMs, repeats);
    const start = starting(false);
    const clear = (timer: Timer): void => void this.pending.delete(timer);
    const driven = { setTimeout: start, setInterval: starting(true), clearTimeout: clear, clearInterval: clear };
    Object.assign(globalThis, driven);
    Object.assign(timers, driven);
    const delay = (ms: number, value: unknown, { signal }: { signal?: AbortSignal } = {}): Promise<unknown> =>
      new Promise((resolve, reject) => {
        const abort = (): void => {
          clear(timer);
          reject(new DOMException('The operation was aborted', 'AbortError'));
        };
        const timer = start(() => {
          signal?.removeEventListener('abort', abort);
          resolve(value);
        }, ms);
        if (signal?.aborted === true) abort();
        else signal?.addEventListener('abort', abort, { once: true });
      });
    Object.assign(promises, { setTimeout: delay });
    AbortSignal.timeout = (ms): AbortSignal => {
      const controller = new AbortController();
      start(() => controller.abort(new DOMException('The operation was aborted due to timeout', 'TimeoutError')), ms);
      return controller.signal;
    };
    syncBuiltinESMExports();
  }
}
