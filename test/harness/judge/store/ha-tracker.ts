import type { RecordedRequest } from '../../data/recording.ts';

interface TrackerTimeouts {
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
 * Simulates the HA tracker on the recorded arrival times, with one distributor, an instant KV store and no jitter.
 * Standby requests are always dropped, and only the background pass elects.
 */
export function passedByTracker(
  requests: readonly RecordedRequest[],
  timeouts: TrackerTimeouts,
): readonly RecordedRequest[] {
  const arrived = requests.toSorted((a, b) => a.arrivedAtMs - b.arrivedAtMs);
  const [first] = arrived;
  if (first === undefined) return [];
  const entry: Entry = {
    elected: first.replica,
    receivedAtMs: first.arrivedAtMs,
    electedSeenMs: first.arrivedAtMs,
    standby: undefined,
  };
  let tickMs = first.arrivedAtMs + timeouts.updateMs;
  return arrived.filter(({ replica, arrivedAtMs }) => {
    for (; tickMs <= arrivedAtMs; tickMs += timeouts.updateMs) tick(entry, tickMs, timeouts);
    if (replica === entry.elected) {
      entry.electedSeenMs = arrivedAtMs;
      return true;
    }
    entry.standby = { replica, seenMs: arrivedAtMs };
    return false;
  });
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
