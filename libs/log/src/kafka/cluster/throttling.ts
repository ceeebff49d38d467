import { type Logger, throttleLogger } from '@tandem/runtime/telemetry';

/** The requests that a quota holds back. */
export type ThrottledRequests = 'produce' | 'fetch' | 'other';

/** Receives the time by which a response has prolonged the wait. Waits that overlap count once. */
export type ThrottleListener = (requests: ThrottledRequests, addedMs: number) => void;

/** A response does not say which quota was exceeded. */
export const QUOTAS: Readonly<Record<ThrottledRequests, string>> = {
  produce: 'producer_byte_rate or request_percentage',
  fetch: 'consumer_byte_rate or request_percentage',
  other: 'request_percentage',
};

const REMINDER_MS = 60_000;
const RECENT_MS = 5 * 60_000;

/** Keeps account of the waits that the brokers' quotas impose on this client, and reports them. */
export class Throttling {
  readonly #logger: Logger;
  readonly #clientId: string;
  readonly #listener: ThrottleListener | undefined;
  readonly #now: () => number;
  /** The end of the latest wait, in monotonic ms. */
  readonly #until = { produce: -Infinity, fetch: -Infinity, other: -Infinity };
  #produceWaitMs = 0;

  constructor(
    { logger, clientId }: { readonly logger: Logger; readonly clientId: string },
    listener?: ThrottleListener,
    now = (): number => performance.now(),
  ) {
    this.#logger = throttleLogger(logger, { intervalMs: REMINDER_MS });
    this.#clientId = clientId;
    this.#listener = listener;
    this.#now = now;
  }

  readonly note = (apiName: string, waitMs: number): void => {
    const requests = apiName === 'Produce' ? 'produce' : apiName === 'Fetch' ? 'fetch' : 'other';
    const now = this.#now();
    const addedMs = now + waitMs - Math.max(now, this.#until[requests]);
    if (addedMs <= 0) return;
    this.#until[requests] = now + waitMs;
    if (requests === 'produce') this.#produceWaitMs += addedMs;
    this.#listener?.(requests, addedMs);
    this.#logger.warn(
      { client_id: this.#clientId, quota: QUOTAS[requests], wait_ms: waitMs },
      `Kafka is throttling ${requests} requests, because a quota of this client or user is used up`,
    );
  };

  /** Whether the requests of a transaction have been throttled in the last minutes. */
  get slowsCommits(): boolean {
    return this.#now() < Math.max(this.#until.produce, this.#until.other) + RECENT_MS;
  }

  /** A monotonic clock that stands still while Produce requests have to wait. */
  readonly unthrottledNow = (): number => Math.max(this.#now(), this.#until.produce) - this.#produceWaitMs;
}
