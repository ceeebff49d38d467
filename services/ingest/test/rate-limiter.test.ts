import { describe, expect, it } from '@jest/globals';

import { RateLimiter } from '../src/rate-limiter.ts';
import { T0 } from './requests.ts';

const PER_SECOND = 100;
const HOUR_MS = 3_600_000;

function request(samples: number, timeMs: number) {
  return { samples, histograms: 0, minTimestampMs: timeMs, maxTimestampMs: timeMs };
}

/** Returns a function that sends samples of some time, and gives the seconds to wait if they are refused. */
function sender(rate = new RateLimiter(), tenant = 't') {
  return (samples: number, nowMs: number, timeMs = nowMs): number | undefined => {
    const admission = rate.take(tenant, request(samples, timeMs), PER_SECOND, nowMs);
    return admission.ok ? undefined : admission.retryAfterSeconds;
  };
}

/** Returns the times of an hour of scrapes, 15 s apart. */
const SCRAPES = Array.from({ length: 240 }, (_, at) => T0 + 15_000 * at);

describe('the rate limiter', () => {
  it('allows a burst, then the sustained rate, and returns the time to wait', () => {
    const rate = new RateLimiter();
    const send = sender(rate);
    expect(send(2000, T0)).toBeUndefined();
    expect(send(150, T0)).toBe(2);
    expect(sender(rate, 'u')(150, T0)).toBeUndefined();
    expect(send(150, T0 + 1500)).toBeUndefined();
    expect(send(1, T0 + 1500)).toBe(1);
  });

  it('allows an oversized request once the bucket is full', () => {
    const send = sender();
    expect(send(5000, T0)).toBeUndefined();
    expect(send(5000, T0 + 49_000)).toBe(1);
    expect(send(5000, T0 + 50_000)).toBeUndefined();
  });

  it('takes at once a backlog that it would have taken live, and the live stream beside it', () => {
    const send = sender();
    expect(SCRAPES.filter((timeMs) => send(1500, T0 + HOUR_MS, timeMs) !== undefined)).toEqual([]);
    expect(send(500, T0 + HOUR_MS)).toBeUndefined();
  });

  it('takes about as much of a backlog that is too dense as it would have taken live', () => {
    const send = sender();
    const taken = SCRAPES.flatMap((timeMs) => [1, 2, 3].filter(() => send(1000, T0 + HOUR_MS, timeMs) === undefined));
    expect(Math.abs(1000 * taken.length - PER_SECOND * 3600)).toBeLessThanOrEqual(PER_SECOND * 120);
  });

  it('does not let a tenant spend the same time twice', () => {
    const send = sender();
    for (const timeMs of SCRAPES) send(1500, timeMs);
    const again = SCRAPES.slice(8, -8).filter((timeMs) => send(1500, T0 + HOUR_MS, timeMs) === undefined);
    expect(again).toHaveLength(1);
  });

  it('does not count refunded samples', () => {
    const rate = new RateLimiter();
    const admission = rate.take('t', request(2000, T0), PER_SECOND, T0);
    if (admission.ok) admission.refund();
    expect([sender(rate)(2000, T0), sender(rate)(2000, T0)]).toEqual([undefined, 20]);
  });

  it('is disabled at 0', () => {
    expect(new RateLimiter().take('t', request(1e9, T0), 0, T0).ok).toBe(true);
  });
});
