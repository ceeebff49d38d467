import type { RecordedRequest } from '../../data/recording.ts';

export interface TrackerTimeouts {
  /** The interval of the background pass, and the maximum age of the stored timestamp. */
  readonly updateMs: number;
  readonly failoverMs: number;
}

export const TRACKER_DEFAULTS: TrackerTimeouts = { updateMs: 15_000, failoverMs: 30_000 };

interface Entry {
  elected: string;
  /** The elected replica's last request according to the KV store. */
  receivedAtMs: number;
  /** Its last request according to this distributor. */
  electedSeenMs: number;
  standby: { readonly replica: string; readonly seenMs: number } | undefined;
}

/**
 * Simulates the HA tracker for one cluster, with one distributor, an instant KV store and no jitter. Standby requests
 * are always dropped, and only the background pass elects.
 */
export class HaTracker {
  readonly #timeouts: TrackerTimeouts;
  #entry: Entry | undefined;
  #tickMs = 0;

  constructor(timeouts: TrackerTimeouts) {
    this.#timeouts = timeouts;
  }

  /** The elected replica as of the last request. */
  get elected(): string | undefined {
    return this.#entry?.elected;
  }

  /** Elects a replica at once, as an operator would. Call it after the first request. */
  elect(replica: string, nowMs: number): void {
    this.#entry = { elected: replica, receivedAtMs: nowMs, electedSeenMs: nowMs, standby: undefined };
  }

  /** Reports whether a request is forwarded. Call it in the order of arrival. */
  passes(replica: string, arrivedAtMs: number): boolean {
    const { updateMs } = this.#timeouts;
    if (this.#entry === undefined) {
      this.#entry = { elected: replica, receivedAtMs: arrivedAtMs, electedSeenMs: arrivedAtMs, standby: undefined };
      this.#tickMs = arrivedAtMs + updateMs;
    }
    const entry = this.#entry;
    for (; this.#tickMs <= arrivedAtMs; this.#tickMs += updateMs) tick(entry, this.#tickMs, this.#timeouts);
    if (replica === entry.elected) {
      entry.electedSeenMs = arrivedAtMs;
      return true;
    }
    entry.standby = { replica, seenMs: arrivedAtMs };
    return false;
  }
}

/** Runs an {@link HaTracker} on the recorded arrival times. */
export function passedByTracker(
  requests: readonly RecordedRequest[],
  timeouts: TrackerTimeouts,
): readonly RecordedRequest[] {
  const tracker = new HaTracker(timeouts);
  return requests
    .toSorted((a, b) => a.arrivedAtMs - b.arrivedAtMs)
    .filter(({ replica, arrivedAtMs }) => tracker.passes(replica, arrivedAtMs));
}

/** The background pass refreshes the stored timestamp or elects the standby. */
function tick(entry: Entry, nowMs: number, { updateMs, failoverMs }: TrackerTimeouts): void {
  if (nowMs - entry.receivedAtMs < updateMs) return;
  if (nowMs - entry.electedSeenMs < updateMs) {
    entry.receivedAtMs = entry.electedSeenMs;
    return;
  }
  const { standby } = entry;
  if (standby === undefined || nowMs - standby.seenMs >= updateMs) return;
  if (nowMs - entry.receivedAtMs < failoverMs) return;
  entry.elected = standby.replica;
  entry.receivedAtMs = nowMs;
  entry.electedSeenMs = standby.seenMs;
  entry.standby = undefined;
}
