export type RetryReason =
  'network' | 'timeout' | 'server-error' | 'throttled' | 'not-accepted' | 'aborted' | 'credentials';

/** The result of one send attempt. */
export type WriteOutcome =
  | { readonly outcome: 'delivered'; readonly status: number }
  /**
   * The request may succeed later. Either there was no response, the status is unrelated to the content (such as 5xx,
   * 429, 401, 404 or a redirect), or a credentials file is unreadable.
   */
  | {
      readonly outcome: 'retry';
      readonly reason: RetryReason;
      readonly status?: number;
      readonly message: string;
      /** The target's `Retry-After`, capped at one hour. */
      readonly retryAfterMs?: number;
    }
  /** The target permanently rejected the content. The message quotes the start of its response. */
  | { readonly outcome: 'refused'; readonly status: number; readonly message: string };

/** An HTTP response with a truncated body. */
export interface TargetResponse {
  readonly status: number;
  readonly retryAfter: string | undefined;
  readonly text: string;
}

/**
 * These statuses reject the content itself, so retrying is pointless. vmagent uses a similar list. Prometheus drops
 * data on other 4xx statuses too, but Tandem has a log, so an expired token should only cause a delay.
 */
const PERMANENT_STATUSES: ReadonlySet<number> = new Set([400, 409, 413, 415, 422]);

export function outcomeOf({ status, retryAfter, text }: TargetResponse, nowMs: number): WriteOutcome {
  if (status >= 200 && status < 300) return { outcome: 'delivered', status };
  const message = `the target answered ${status}${text === '' ? '' : `: ${text}`}`;
  if (PERMANENT_STATUSES.has(status)) return { outcome: 'refused', status, message };
  const waitMs = retryAfterMs(retryAfter, nowMs);
  return {
    outcome: 'retry',
    reason: status === 429 ? 'throttled' : status >= 500 ? 'server-error' : 'not-accepted',
    status,
    message,
    ...(waitMs === undefined ? {} : { retryAfterMs: waitMs }),
  };
}

const MAX_RETRY_AFTER_MS = 3_600_000;

/**
 * Parses `Retry-After` as seconds or a date (RFC 9110 §10.2.3) and clamps it to between 0 and one hour. Returns
 * `undefined` if the header is missing or invalid.
 */
export function retryAfterMs(header: string | undefined, nowMs: number): number | undefined {
  const text = header?.trim() ?? '';
  if (/^\d+$/.test(text)) return Math.min(Number(text) * 1000, MAX_RETRY_AFTER_MS);
  // An HTTP date starts with a weekday. `Date.parse` alone would read "-5" as a year.
  if (!/^[A-Za-z]/.test(text)) return undefined;
  const dateMs = Date.parse(text);
  return Number.isNaN(dateMs) ? undefined : Math.min(Math.max(dateMs - nowMs, 0), MAX_RETRY_AFTER_MS);
}

const MIN_BACKOFF_MS = 30;
const MAX_BACKOFF_MS = 5000;

/** Returns the delay after `failures` consecutive failures. It doubles from 30 ms to 5 s, like Prometheus' backoff. */
export function backoffMs(failures: number): number {
  return Math.min(MIN_BACKOFF_MS * 2 ** (failures - 1), MAX_BACKOFF_MS);
}
