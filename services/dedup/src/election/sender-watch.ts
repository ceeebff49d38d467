import { digestOf } from './record-digest.ts';
import { isShared, SharedTally } from './shared-sender.ts';

export type SenderVerdict =
  | 'ok'
  /** No other replica of the cluster was seen recently, so none could take over. */
  | 'alone'
  /** Two senders use the same replica name (see {@link SharedTally}). */
  | 'shared'
  /** It is a standby and scrapes targets that the elected replica does not have, so their samples go nowhere. */
  | 'other-targets'
  /** Its timestamps are ahead of another replica's or of the time of receipt. */
  | 'clock-ahead';

export interface SenderReport {
  readonly replica: string;
  readonly verdict: SenderVerdict;
  /** Its clock's lead over the slowest replica or the log, or 0. */
  readonly aheadMs: number;
}

/** The fields of a record that verdicts use. All times are Unix ms. */
export interface WatchedRecord {
  readonly replica: string;
  /** Log time. */
  readonly timestampMs: number;
  /** When ingest received it. */
  readonly receivedAtMs: number;
  /** Its oldest and its newest sample; absent where it has none. */
  readonly minTimestampMs?: number;
  readonly maxTimestampMs?: number;
  readonly samples: number;
  /** The body size, which helps to identify retries. */
  readonly sizeBytes?: number;
}

/** A verdict is based on one to two windows of this much log time. */
export const WATCH_WINDOW_MS = 300_000;
/** Smaller clock differences are not reported. */
const CLOCK_TOLERANCE_MS = 5_000;
/** Beyond this many replicas per cluster, the least recently seen is evicted. */
const MAX_WATCHED = 16;

/** A replica's statistics for one window. */
interface Tally {
  /** The least delay from a record's newest sample to its receipt, which is the latency minus the clock's lead. */
  floorMs: number;
  readonly shared: SharedTally;
  heard: boolean;
  hasOtherTargets: boolean;
}

interface Sender {
  current: Tally;
  before: Tally | undefined;
  /** A ring of the latest records' digests, which identifies retries. */
  readonly digests: Int32Array;
  turn: number;
  heardAtMs: number;
  isRetry: boolean;
}

/** A sender retries before it continues, so a few digests are enough. */
const MAX_DIGESTS = 64;

/** Checks one cluster's senders for misconfiguration in windows of log time. Verdicts never affect the output. */
export class SenderWatch {
  readonly #senders = new Map<string, Sender>();
  #windowFromMs: number | undefined;
  #windows = 0;

  /** Observes a record of any replica and returns whether it started a new window. */
  heard(record: WatchedRecord): boolean {
    const { replica, timestampMs, receivedAtMs, maxTimestampMs, samples } = record;
    const turned = this.#turn(timestampMs);
    const sender = this.#senderOf(replica);
    sender.heardAtMs = timestampMs;
    const { current } = sender;
    current.heard = true;
    noteDigest(sender, digestOf(record));
    if (!sender.isRetry) current.shared.samples += samples;
    if (maxTimestampMs !== undefined) current.floorMs = Math.min(current.floorMs, receivedAtMs - maxTimestampMs);
    return turned;
  }

  /** Counts the repeated samples of the last observed record, unless it was a retry. */
  repeated(replica: string, samples: number): void {
    const sender = this.#senders.get(replica);
    if (sender !== undefined && !sender.isRetry) sender.current.shared.repeats += samples;
  }

  /** Checks whether a replica's sample spacing is due for a check at this log time, Unix ms. */
  isLookDue(replica: string, timestampMs: number): boolean {
    return this.#senders.get(replica)?.current.shared.isLookDue(timestampMs) === true;
  }

  /**
   * Records the sample spacing of some of a replica's series.
   *
   * @param distancesMs the last three distances of each series, newest first
   */
  looked(replica: string, timestampMs: number, distancesMs: readonly (readonly [number, number, number])[]): void {
    this.#senders.get(replica)?.current.shared.look(timestampMs, distancesMs);
  }

  /** Notes that a standby has targets that the elected replica lacks. */
  foundOtherTargets(replica: string): void {
    const sender = this.#senders.get(replica);
    if (sender !== undefined) sender.current.hasOtherTargets = true;
  }

  /** Returns a verdict for each replica once the first window has ended. */
  reports(): readonly SenderReport[] {
    if (this.#windows === 0) return [];
    const seen = [...this.#senders].map(([replica, { before, current }]) => ({ replica, ...merge(before, current) }));
    const heard = seen.filter((tally) => tally.heard);
    const slowestMs = Math.max(0, ...heard.map(({ floorMs }) => floorMs).filter(Number.isFinite));
    return heard.map((tally) => {
      const aheadMs = Number.isFinite(tally.floorMs) ? aheadBy(tally.floorMs, slowestMs) : 0;
      return { replica: tally.replica, aheadMs, verdict: verdictOf(tally, aheadMs, heard.length) };
    });
  }

  #turn(timestampMs: number): boolean {
    this.#windowFromMs ??= timestampMs;
    if (timestampMs < this.#windowFromMs + WATCH_WINDOW_MS) return false;
    // Statistics from before a long silence are out of date.
    const stale = timestampMs >= this.#windowFromMs + 2 * WATCH_WINDOW_MS;
    this.#windowFromMs = timestampMs;
    this.#windows = stale ? 0 : this.#windows + 1;
    for (const [replica, sender] of this.#senders) {
      if (stale || !sender.current.heard) this.#senders.delete(replica);
      sender.before = sender.current;
      sender.current = emptyTally();
    }
    return true;
  }

  #senderOf(replica: string): Sender {
    let sender = this.#senders.get(replica);
    if (sender === undefined) {
      const newestFirst = [...this.#senders].toSorted(([, a], [, b]) => b.heardAtMs - a.heardAtMs);
      for (const [silent] of newestFirst.slice(MAX_WATCHED - 1)) this.#senders.delete(silent);
      const digests = new Int32Array(MAX_DIGESTS);
      sender = { current: emptyTally(), before: undefined, digests, turn: 0, heardAtMs: 0, isRetry: false };
      this.#senders.set(replica, sender);
    }
    return sender;
  }
}

function noteDigest(sender: Sender, digest: number): void {
  sender.isRetry = sender.digests.includes(digest);
  if (sender.isRetry) return;
  sender.digests[sender.turn] = digest;
  sender.turn = (sender.turn + 1) % MAX_DIGESTS;
}

function emptyTally(): Tally {
  return { floorMs: Infinity, shared: new SharedTally(), heard: false, hasOtherTargets: false };
}

function merge(before: Tally | undefined, current: Tally): Tally {
  if (before === undefined) return current;
  return {
    floorMs: Math.min(before.floorMs, current.floorMs),
    shared: before.shared.plus(current.shared),
    heard: before.heard || current.heard,
    hasOtherTargets: before.hasOtherTargets || current.hasOtherTargets,
  };
}

/** Returns the lead over the slowest replica or the time of receipt, or 0 if it is within the tolerance. */
function aheadBy(floorMs: number, slowestMs: number): number {
  const aheadMs = slowestMs - floorMs;
  return aheadMs > CLOCK_TOLERANCE_MS ? aheadMs : 0;
}

function verdictOf({ shared, hasOtherTargets }: Tally, aheadMs: number, replicas: number): SenderVerdict {
  if (isShared(shared)) return 'shared';
  if (hasOtherTargets) return 'other-targets';
  if (aheadMs > 0) return 'clock-ahead';
  return replicas === 1 ? 'alone' : 'ok';
}
