import type { Logger } from '@tandem/runtime/telemetry';

/** Partitions are seldom further apart than this many failures. */
const MAX_REMEMBERED = 1000;

/** Logs a failed evaluation once, however many merge partitions of this instance have a share of it. */
export class FailureLog {
  readonly #logger: Logger;
  readonly #logged = new Set<string>();

  constructor(logger: Logger) {
    this.#logger = logger;
  }

  note(failure: Readonly<Record<'group' | 'rule' | 'problem', string>>, timeMs: number): void {
    const key = JSON.stringify([failure, timeMs]);
    if (this.#logged.has(key)) return;
    const [oldest = ''] = this.#logged.add(key);
    if (this.#logged.size > MAX_REMEMBERED) this.#logged.delete(oldest);
    this.#logger.warn(failure, 'rule evaluation failed');
  }
}
