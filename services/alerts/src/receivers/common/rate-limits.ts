import { setTimeout as delay } from 'node:timers/promises';

import { neverBack } from '@tandem/runtime/time';

import type { Refusal } from './response.ts';
import { SendError } from './send-error.ts';

/** A templated URL can take any number of values. */
const MAX_URLS = 1000;
/** The timer of a retry may fire a little early. So short a rest is waited for instead of failing the attempt. */
const SHORT_REST_MS = 100;

/**
 * Remembers how long each URL of an integration asked to be left alone. The pause between retries alone would not do:
 * the next flush and other groups would send within that time, which some services answer with a ban.
 */
export class RateLimits {
  readonly #untilMs = new Map<string, number>();
  readonly #now: () => number;

  constructor(now: () => number) {
    this.#now = neverBack(now);
  }

  note(url: URL, { reason, retryAfterMs }: Refusal): void {
    if (reason !== 'rateLimited' || retryAfterMs === undefined) return;
    const untilMs = Math.max(this.#now() + retryAfterMs, this.#untilMs.get(url.href) ?? 0);
    this.#untilMs.delete(url.href);
    this.#untilMs.set(url.href, untilMs);
    const [oldest = ''] = this.#untilMs.keys();
    if (this.#untilMs.size > MAX_URLS) this.#untilMs.delete(oldest);
  }

  /** @throws {SendError} with the rest of the waiting time, if the URL must not get a request yet */
  async admit(url: URL): Promise<void> {
    const restMs = (this.#untilMs.get(url.href) ?? 0) - this.#now();
    if (restMs > SHORT_REST_MS) {
      const message = `not sent: the receiver's rate limit (429) lasts another ${Math.ceil(restMs / 1000)} s`;
      throw new SendError('retry', 'rateLimited', message, restMs);
    }
    if (restMs > 0) await delay(restMs);
    else this.#untilMs.delete(url.href);
  }
}
