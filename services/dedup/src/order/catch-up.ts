// Tells from a sender's requests alone whether it is catching up after a pause (SPEC.md, "Catching up"). It is pure.

/** A healthy sender delivers a scrape within this time. Older samples are a backlog, or have timestamps of their own. */
export const DELIVERY_MS = 30_000;
/** Two batch deadlines, within which a sender that is not held up has sent all that it has scraped. */
export const BATCHES_MS = 10_000;
/** A queue of vmagent waits up to a minute and a tenth before it tries again, while the others send newer samples. */
export const OVERTAKEN_MS = 70_000;

/** A pause is unusual if it is this many times as long as the one before it. */
const UNUSUAL = 1.5;

/** What is kept of a sender. Points in time are Unix ms. */
export interface CatchUp {
  /** Its newest sample, but no later than the arrival of that. */
  readonly reachedMs: number;
  /** How old that sample was when it arrived, and how long after the newest one before it. */
  readonly delayMs: number;
  readonly pauseMs: number;
  /** The log time at which its last unusual pause ended. */
  readonly resumedMs: number;
  /** The log time until which it counts as catching up, and how late its requests were when that was set. */
  readonly untilMs: number;
  readonly behindMs: number;
  /** Whether only requests without an `up` have looked late. A punctual `up` then shows that they were not. */
  readonly isInDoubt: boolean;
  /** How late its requests were before it began to catch up. A clock that is behind makes that large. */
  readonly usualMs: number;
}

const IN_TIME = { untilMs: 0, behindMs: 0, isInDoubt: false, usualMs: 0 } as const;

/** A sender's first request may be late because of a pause that is out of sight, as after a takeover. */
const PUNCTUAL: CatchUp = { reachedMs: 0, delayMs: 0, pauseMs: Infinity, resumedMs: 0, ...IN_TIME };

/** A request's newest sample, its arrival at ingest, and its log time, all Unix ms. */
export interface RequestTimes {
  readonly newestMs: number;
  readonly receivedAtMs: number;
  readonly nowMs: number;
  /** Whether it has an `up`. Any other series may have timestamps of its own, which are always old. */
  readonly hasUp: boolean;
  /** Whether these are only one shard's samples, which can be an interval older than the newest of their request. */
  readonly isPart?: boolean;
}

/**
 * Follows a sender's next request. Suppose that its samples are usually 2 s old, and that it cannot reach Tandem until
 * 12:01:00. Its requests then have samples that are a minute old, so it catches up until 12:02:10. That time starts
 * anew whenever a backlog has gained ten seconds. A sender that has restarted, or stays late, is not catching up.
 */
export function catchUpAfter(known: CatchUp | undefined, request: RequestTimes): CatchUp {
  const before = known ?? PUNCTUAL;
  const { newestMs, receivedAtMs, nowMs, hasUp, isPart = false } = request;
  const reachedMs = Math.min(newestMs, receivedAtMs);
  const delayMs = receivedAtMs - reachedMs;
  // A timestamp from the future has a delay of 0, which hides how long its request was batched.
  const earlierMs = before.delayMs === 0 ? BATCHES_MS / 2 : before.delayMs;
  const isLate = delayMs > Math.max(earlierMs + BATCHES_MS, isPart ? DELIVERY_MS : 0);
  const isSure = isCatchingUp(before, nowMs) && !before.isInDoubt;
  const usualMs = isCatchingUp(before, nowMs) ? before.usualMs : before.delayMs;
  const catchingUp = { untilMs: nowMs + OVERTAKEN_MS, behindMs: delayMs, isInDoubt: !hasUp && !isSure, usualMs };
  const isUnusual = delayMs > before.usualMs + BATCHES_MS;
  if (reachedMs <= before.reachedMs) {
    // An idle queue can end the pause with a fresh request, before those that waited.
    if (before.isInDoubt && hasUp && isUnusual) return { ...before, isInDoubt: false };
    const wasKept = newestMs < before.resumedMs && nowMs < before.resumedMs + OVERTAKEN_MS;
    const isOvertaken = isLate && hasUp && wasKept && !isCatchingUp(before, nowMs);
    return isOvertaken ? { ...before, ...catchingUp, untilMs: before.resumedMs + OVERTAKEN_MS } : before;
  }
  const pauseMs = receivedAtMs - before.reachedMs - before.delayMs;
  const resumedMs = pauseMs > Math.max(BATCHES_MS, UNUSUAL * before.pauseMs) ? nowMs : before.resumedMs;
  const hasGained = isCatchingUp(before, nowMs) && delayMs > DELIVERY_MS && delayMs < before.behindMs - BATCHES_MS;
  const progress = { reachedMs, delayMs, pauseMs, resumedMs };
  if (before.isInDoubt && hasUp && !isUnusual) return { ...progress, ...IN_TIME };
  if (isLate || hasGained) return { ...progress, ...catchingUp };
  return { ...before, ...progress, isInDoubt: before.isInDoubt && !hasUp };
}

export function isCatchingUp(sender: CatchUp | undefined, nowMs: number): boolean {
  return sender !== undefined && nowMs < sender.untilMs;
}

/** Checks whether a sender has ended an unusual pause so recently that it may yet turn out to be catching up. */
export function hasJustResumed(sender: CatchUp | undefined, nowMs: number): boolean {
  return sender !== undefined && nowMs < sender.resumedMs + BATCHES_MS;
}
