import type { SendOutcome } from '@tandem/alertmanager';
import type { Logger } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import type { TargetFlush } from './observer.ts';

const REMINDER_MS = 60_000;

/** Logs the failures of each integration at most once a minute, and logs its recovery. */
export class FailureLog {
  readonly #logger: Logger;
  readonly #clock: Clock;
  readonly #warned = new Map<string, { readonly atMs: number; failuresSince: number; hasRecovered: boolean }>();

  constructor(logger: Logger, clock: Clock) {
    this.#logger = logger;
    this.#clock = clock;
  }

  attempt({ target }: TargetFlush, outcome: SendOutcome): void {
    const fields = { receiver: target.receiver, integration: `${target.integration}[${target.index}]` };
    const key = `${fields.integration} ${fields.receiver}`;
    const warned = this.#warned.get(key);
    if (outcome.outcome === 'sent') {
      if (warned?.hasRecovered !== false) return;
      warned.hasRecovered = true;
      this.#logger.info(fields, 'notifications are delivered again');
    } else if (warned !== undefined && Math.abs(this.#clock.now() - warned.atMs) < REMINDER_MS) {
      warned.failuresSince += 1;
    } else {
      this.#warned.set(key, { atMs: this.#clock.now(), failuresSince: 0, hasRecovered: false });
      const failures = 1 + (warned?.failuresSince ?? 0);
      this.#logger.warn({ ...fields, reason: outcome.reason, err: outcome.message, failures }, 'notification failed');
    }
  }
}
