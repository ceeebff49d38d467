// Chooses the replica whose future samples are forwarded (SPEC.md, "Future samples").

/** What a stream knows from the samples that are on time. */
export interface FollowedElection {
  readonly replica: string;
  /** The log time at which its next samples are due, Unix ms. */
  readonly dueAtMs: number;
}

/** A record of future samples. */
interface FutureRecord {
  readonly streamId: string;
  readonly replica: string;
  /** Log time, Unix ms. */
  readonly timestampMs: number;
}

/**
 * Follows the election while a stream has samples that are on time. Without them no election takes place, so it acts as
 * a plain HA tracker: a replica keeps its turn until it has been silent for the failover timeout. The turns are not
 * stored, so a takeover may change the replica as a failover does.
 */
export class FutureTracker {
  /** The last accepted record of each stream, oldest first. */
  readonly #turns = new Map<string, FutureRecord>();

  accepts(record: FutureRecord, election: FollowedElection | undefined, timeoutMs: number): boolean {
    const { streamId, replica, timestampMs } = record;
    this.#expire(timestampMs, timeoutMs);
    const isLive = election !== undefined && election.dueAtMs > timestampMs - timeoutMs;
    const chosen = isLive ? election.replica : (this.#turns.get(streamId)?.replica ?? replica);
    if (chosen !== replica) return false;
    this.#turns.delete(streamId);
    this.#turns.set(streamId, record);
    return true;
  }

  #expire(nowMs: number, timeoutMs: number): void {
    for (const [streamId, { timestampMs }] of this.#turns) {
      // A turn lies ahead of `nowMs` if the log's clock has been set back.
      if (Math.abs(nowMs - timestampMs) < timeoutMs) return;
      this.#turns.delete(streamId);
    }
  }
}
