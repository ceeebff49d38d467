import type { Summary } from '@tandem/remote-write';

/** A tenant may send this many seconds' worth at once. */
const BURST_SECONDS = 20;
/** What a tenant leaves unused is kept by the minute, and for a day. */
const MINUTE_MS = 60_000;
const KEPT_MINUTES = 1440;
/** Idle tenants are swept once there are this many. */
const SWEEP_THRESHOLD = 1024;

type Request = Pick<Summary, 'samples' | 'histograms' | 'minTimestampMs' | 'maxTimestampMs'>;

/** A request is either admitted, or has to wait for at least a second. */
export type Admission =
  | { readonly ok: true; /** Takes it back, if it could not be appended. */ readonly refund: () => void }
  | { readonly ok: false; readonly retryAfterSeconds: number };

interface Account {
  /** The token bucket, and when it was last filled. */
  tokens: number;
  atMs: number;
  /** The samples that were admitted for each minute. */
  readonly spent: Map<number, number>;
}

const UNLIMITED: Admission = { ok: true, refund: () => undefined };

/**
 * Limits each tenant's sample rate by the time of its samples. A backlog spends what the tenant left unused in the
 * minutes that it is from, so it passes at any speed if the live stream would have. All else draws on a token bucket.
 */
export class RateLimiter {
  readonly #accounts = new Map<string, Account>();
  #sweepAt = SWEEP_THRESHOLD;

  take(tenant: string, request: Request, perSecond: number, nowMs: number): Admission {
    if (perSecond === 0) return UNLIMITED;
    const samples = request.samples + request.histograms;
    const burst = perSecond * BURST_SECONDS;
    const account = this.#accountOf(tenant, burst, nowMs);
    account.tokens = Math.min(burst, account.tokens + (Math.max(0, nowMs - account.atMs) * perSecond) / 1000);
    account.atMs = nowMs;
    const shares = sharesOfPast(account, request, perSecond, nowMs);
    const live = samples - shares.reduce((sum, [, share]) => sum + share, 0);
    // A request larger than the burst waits for a full bucket.
    const missing = live === 0 ? 0 : Math.min(live, burst) - account.tokens;
    if (missing > 0) return { ok: false, retryAfterSeconds: Math.max(1, Math.ceil(missing / perSecond)) };
    shares.push([minuteOf(nowMs), live]);
    const book = (sign: number): void => {
      account.tokens -= sign * live;
      for (const [minute, share] of shares) account.spent.set(minute, (account.spent.get(minute) ?? 0) + sign * share);
    };
    book(1);
    return { ok: true, refund: () => book(-1) };
  }

  #accountOf(tenant: string, burst: number, nowMs: number): Account {
    const oldest = minuteOf(nowMs) - KEPT_MINUTES;
    const account = this.#accounts.get(tenant) ?? { tokens: burst, atMs: nowMs, spent: new Map<number, number>() };
    if (minuteOf(account.atMs) !== minuteOf(nowMs)) {
      for (const minute of account.spent.keys()) if (minute < oldest) account.spent.delete(minute);
    }
    this.#accounts.set(tenant, account);
    if (this.#accounts.size > this.#sweepAt) {
      for (const [other, { atMs }] of this.#accounts) {
        if (other !== tenant && minuteOf(atMs) < oldest) this.#accounts.delete(other);
      }
      this.#sweepAt = Math.max(SWEEP_THRESHOLD, this.#accounts.size * 2);
    }
    return account;
  }
}

/** Returns how many samples of a backlog each of its minutes has room for. */
function sharesOfPast({ spent }: Account, request: Request, perSecond: number, nowMs: number): [number, number][] {
  const { minTimestampMs = Infinity, maxTimestampMs = Infinity } = request;
  const untilMs = nowMs - BURST_SECONDS * 1000;
  const shares: [number, number][] = [];
  if (maxTimestampMs >= untilMs) return shares;
  let left = request.samples + request.histograms;
  const first = Math.max(minuteOf(minTimestampMs), minuteOf(nowMs) - KEPT_MINUTES);
  // A live request could have arrived up to a burst after its samples' time.
  const last = minuteOf(maxTimestampMs + BURST_SECONDS * 1000);
  for (let minute = first; minute <= last && left > 0; minute++) {
    const allowed = (perSecond * Math.min(MINUTE_MS, untilMs - minute * MINUTE_MS)) / 1000;
    const share = Math.min(left, Math.floor(allowed) - (spent.get(minute) ?? 0));
    if (share <= 0) continue;
    shares.push([minute, share]);
    left -= share;
  }
  return shares;
}

function minuteOf(timeMs: number): number {
  return Math.floor(timeMs / MINUTE_MS);
}
