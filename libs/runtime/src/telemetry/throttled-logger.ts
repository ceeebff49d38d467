import type { LogFields, Logger, LogLevel } from './logger.ts';

export interface ThrottleOptions {
  /** The minimum time between lines with the same level and message. Defaults to 5 s. */
  readonly intervalMs?: number;
  /** Unix ms. */
  readonly now?: () => number;
  /** Defaults to a timer that does not keep the process alive. */
  readonly schedule?: (run: () => void, delayMs: number) => void;
}

/** The throttling interval of one message. */
interface Window {
  readonly endsAtMs: number;
  dropped: number;
  fields: LogFields;
}

/** Bounds memory if messages are not fixed sentences. Further messages are logged unthrottled. */
const MAX_MESSAGES = 1000;

/**
 * Logs each level and message at most once per interval. When the interval ends, it logs the newest suppressed line
 * with a count of the others (`similar_lines_left_out=12`), so nothing is dropped silently.
 */
export function throttleLogger(logger: Logger, options: ThrottleOptions = {}): Logger {
  const throttle = new Throttle(logger, options);
  return {
    debug: (fields, message) => throttle.write('debug', fields, message),
    info: (fields, message) => throttle.write('info', fields, message),
    warn: (fields, message) => throttle.write('warn', fields, message),
    error: (fields, message) => throttle.write('error', fields, message),
  };
}

class Throttle {
  readonly #logger: Logger;
  readonly #intervalMs: number;
  readonly #now: () => number;
  readonly #schedule: (run: () => void, delayMs: number) => void;
  readonly #windows = new Map<string, Window>();

  constructor(logger: Logger, options: ThrottleOptions) {
    this.#logger = logger;
    this.#intervalMs = options.intervalMs ?? 5000;
    this.#now = options.now ?? Date.now;
    this.#schedule = options.schedule ?? ((run, delayMs) => void setTimeout(run, delayMs).unref());
  }

  write(level: LogLevel, fields: LogFields, message: string): void {
    const key = `${level} ${message}`;
    const window = this.#windows.get(key);
    if (window === undefined) {
      this.#open(key, { level, message });
      this.#logger[level](fields, message);
      return;
    }
    window.dropped++;
    window.fields = fields;
    // The timer may be late, because bursts tend to happen when the process is busy.
    if (this.#now() >= window.endsAtMs) this.#close(key, window, { level, message });
  }

  #open(key: string, line: Line): void {
    if (this.#windows.size >= MAX_MESSAGES) return;
    const window: Window = { endsAtMs: this.#now() + this.#intervalMs, dropped: 0, fields: {} };
    this.#windows.set(key, window);
    this.#schedule(() => this.#close(key, window, line), this.#intervalMs);
  }

  /** Closes a window. If it suppressed any lines, the newest is logged and opens the next window. */
  #close(key: string, window: Window, line: Line): void {
    if (this.#windows.get(key) !== window) return;
    this.#windows.delete(key);
    if (window.dropped === 0) return;
    this.#open(key, line);
    // The line being logged does not count as dropped.
    const dropped = window.dropped - 1;
    const fields = dropped === 0 ? window.fields : { ...window.fields, similar_lines_left_out: dropped };
    this.#logger[line.level](fields, line.message);
  }
}

interface Line {
  readonly level: LogLevel;
  readonly message: string;
}
