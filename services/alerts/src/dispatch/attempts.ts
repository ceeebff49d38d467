import type { FailureReason, SendOutcome } from '@tandem/alertmanager';
import { backoffMs } from '@tandem/runtime/time';

const BACKOFF = { firstMs: 500, factor: 1.5, maxMs: 60_000 };
/** The fraction by which a delay varies in either direction. */
const JITTER = 0.5;

type AttemptsResult =
  | Extract<SendOutcome, { outcome: 'sent' }>
  | { readonly outcome: 'failed'; readonly reason: FailureReason; readonly message: string };

export interface RetryPause {
  readonly forMs: number;
  /** Whether other instances have to wait too: the receiver has asked for it, or some recipients have their copy. */
  readonly bindsPeers: boolean;
}

/** The attempts of one flush, which go on until one succeeds or fails permanently, as in Alertmanager's `RetryStage`. */
export class Attempts {
  #count = 0;
  #last: SendOutcome | undefined;
  #partial: string | undefined;

  get count(): number {
    return this.#count;
  }

  /**
   * A partial delivery ends as sent. Otherwise one full mailbox would give the other recipients a copy at every flush,
   * and no notice when the alerts resolve.
   */
  get result(): AttemptsResult | undefined {
    if (this.#last === undefined || this.#last.outcome === 'sent') return this.#last;
    if (this.#partial !== undefined) return { outcome: 'sent', answer: this.#partial };
    return { outcome: 'failed', reason: this.#last.reason, message: this.#last.message };
  }

  /** An aborted attempt says nothing about the receiver, so the failure before it is kept. */
  add(outcome: SendOutcome, wasAborted: boolean): void {
    this.#count += 1;
    if (outcome.outcome === 'retry' && outcome.isPartial) this.#partial = `partly delivered: ${outcome.message}`;
    if (!wasAborted || outcome.outcome === 'sent' || this.#last === undefined) this.#last = outcome;
  }

  /** Returns the pause before the next attempt, if there is to be one. `random` is between 0 and 1. */
  nextPause(random: number): RetryPause | undefined {
    if (this.#last?.outcome !== 'retry') return undefined;
    const { reason, retryAfterMs = 0 } = this.#last;
    const jitteredMs = Math.round(backoffMs(this.#count, BACKOFF) * (1 - JITTER + 2 * JITTER * random));
    const bindsPeers = this.#partial !== undefined || (reason === 'rateLimited' && retryAfterMs > 0);
    return { forMs: Math.max(jitteredMs, retryAfterMs), bindsPeers };
  }
}
