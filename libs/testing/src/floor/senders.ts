// What the requests of a pair show of its replicas: when they were catching up.
import type { Delivered, PairRun } from './run.ts';

/** A request whose newest sample is older than this is a backlog. */
const BACKLOG_MS = 30_000;
/** Two batch deadlines of Prometheus. A healthy sender's delay changes by no more than this. */
const BATCHES_MS = 10_000;
/** After an outage, the last queue of a vmagent tries again within this time. */
const RETRIES_MS = 70_000;
/** A pause that is this many times as long as the one before it may have been an outage. */
const UNUSUAL = 1.25;

interface Request {
  readonly arrivedMs: number;
  readonly newestMs: number;
  readonly hasUp: boolean;
  readonly hasValue: boolean;
}

export class Senders {
  /** By replica, the arrivals of its requests that came late. */
  readonly #lateMs = new Map<string, readonly number[]>();
  /** By replica, the ends of those pauses in which it may have kept requests: outages, and a single sender's unusual ones. */
  readonly #resumedMs = new Map<string, readonly number[]>();

  constructor({ series, outageEndsMs = [], shownMs = (atMs) => atMs }: PairRun) {
    const requests = new Map<string, Map<number, Request>>();
    for (const { delivered, isUp } of series) {
      for (const { replica, arrivedMs, timestampMs, stale } of delivered) {
        const own = requests.get(replica) ?? new Map<number, Request>();
        const { newestMs = -Infinity, hasUp = false, hasValue = false } = own.get(arrivedMs) ?? {};
        own.set(arrivedMs, {
          arrivedMs,
          newestMs: Math.max(newestMs, timestampMs),
          hasUp: hasUp || isUp,
          hasValue: hasValue || !stale,
        });
        requests.set(replica, own);
      }
    }
    for (const [replica, own] of requests) {
      const ordered = [...own.values()].sort((a, b) => a.arrivedMs - b.arrivedMs);
      // Old stale markers alone do not show how late a sender is, because Prometheus backdates some.
      const timed = ordered.filter(
        ({ hasValue, arrivedMs, newestMs }) => hasValue || newestMs >= arrivedMs - BATCHES_MS,
      );
      this.#lateMs.set(replica, [...lateArrivals(timed, (atMs) => atMs), ...lateArrivals(timed, shownMs)]);
      const resumedMs = ordered.flatMap(({ arrivedMs }, at) => {
        const beforeMs = ordered[at - 1]?.arrivedMs ?? Infinity;
        const hasOutage = outageEndsMs.some((endMs) => beforeMs < endMs && endMs <= arrivedMs);
        const isUnusual = arrivedMs - beforeMs > UNUSUAL * (beforeMs - (ordered[at - 2]?.arrivedMs ?? -Infinity));
        return arrivedMs - beforeMs > BATCHES_MS && ((requests.size === 1 && isUnusual) || hasOutage) ? arrivedMs : [];
      });
      this.#resumedMs.set(replica, resumedMs);
    }
  }

  /**
   * Returns until when a sample may wait for older ones, which is -∞ unless its sender is catching up. That lasts for
   * `RETRIES_MS` from each late request. After a pause, an idle queue can send a fresh request up to `BATCHES_MS` before
   * the first of those.
   *
   * @param tickMs how long it may take Tandem to notice that a wait is over
   */
  mayWaitUntilMs({ replica, arrivedMs }: Delivered, tickMs: number): number {
    const lateMs = this.#lateMs.get(replica) ?? [];
    const resumedMs = this.#resumedMs.get(replica)?.findLast((atMs) => atMs <= arrivedMs) ?? -Infinity;
    const knownMs = arrivedMs < resumedMs + BATCHES_MS ? resumedMs + BATCHES_MS + tickMs : -Infinity;
    const isNear = (atMs: number): boolean => atMs > arrivedMs - RETRIES_MS && atMs <= Math.max(arrivedMs, knownMs);
    if (!lateMs.some(isNear)) return knownMs;
    const lastMs = Math.max(...lateMs.filter((atMs) => atMs <= arrivedMs + RETRIES_MS));
    return Math.min(arrivedMs, lastMs) + RETRIES_MS + tickMs;
  }
}

/**
 * Finds the requests that a pause has held up, and those of a backlog. One that takes its replica no further and has no
 * `up` tells nothing, because it may have timestamps of its own.
 */
function lateArrivals(requests: readonly Request[], shownMs: (atMs: number) => number): readonly number[] {
  const lateMs: number[] = [];
  let last: { readonly atMs: number; readonly reachedMs: number } | undefined;
  let resumedMs = -Infinity;
  let changedToMs = 0;
  for (const { arrivedMs, newestMs, hasUp } of requests) {
    const atMs = shownMs(arrivedMs);
    const reachedMs = Math.min(newestMs, atMs);
    const delayMs = atMs - reachedMs;
    const isHeldUp = last !== undefined && delayMs > last.atMs - last.reachedMs + BATCHES_MS;
    if (last !== undefined && reachedMs <= last.reachedMs) {
      if (isHeldUp && hasUp && arrivedMs < resumedMs + RETRIES_MS) lateMs.push(arrivedMs);
      continue;
    }
    const hasGained = delayMs > BACKLOG_MS && delayMs < changedToMs - BATCHES_MS;
    if (isHeldUp || hasGained) changedToMs = delayMs;
    if (isHeldUp || hasGained || arrivedMs - reachedMs > BACKLOG_MS) lateMs.push(arrivedMs);
    if (last !== undefined && atMs - last.atMs > BATCHES_MS) resumedMs = arrivedMs;
    last = { atMs, reachedMs };
  }
  return lateMs;
}
