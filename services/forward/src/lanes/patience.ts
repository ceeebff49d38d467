// How long tenants may keep the main lane waiting before one of them is parked.

/** Tenants may keep the main lane waiting for this long in all, so that a single 429 does not cost a lane. */
export const PATIENCE_MS = 900;
/** Failures that are this far apart have nothing to do with each other. It is also the length of a turn. */
export const CALM_MS = 10_000;

/** The time for which tenants have kept the main lane waiting lately, and when the last of those waits ends. */
export interface HeldUp {
  readonly forMs: number;
  readonly untilMs: number;
}

/**
 * Adds a wait. Waits add up, because a rate limit lets a request through now and then. Those that overlap count once:
 * two of 500 ms that begin 100 ms apart make 600 ms.
 */
export function heldUpAfter(before: HeldUp | undefined, nowMs: number, waitMs: number): HeldUp {
  const endMs = nowMs + Math.min(waitMs, PATIENCE_MS);
  if (before === undefined || nowMs - before.untilMs >= CALM_MS) return { forMs: endMs - nowMs, untilMs: endMs };
  const addedMs = Math.max(0, endMs - Math.max(nowMs, before.untilMs));
  return { forMs: before.forMs + addedMs, untilMs: Math.max(before.untilMs, endMs) };
}
