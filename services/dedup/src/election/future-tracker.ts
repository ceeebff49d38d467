// Chooses the replica whose future samples are forwarded (SPEC.md, "Future samples").
import type { Replicas } from './replicas.ts';

/** What a stream knows from the samples that are on time. */
export interface FollowedElection {
  readonly elected: { readonly replica: string } | undefined;
  readonly replicas: Replicas;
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
    const chosen = liveElected(election, timestampMs - timeoutMs) ?? this.#turns.get(streamId)?.replica ?? replica;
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

/** Returns the elected replica, unless the stream's next samples on time were due before `sinceMs`. */
function liveElected(election: FollowedElection | undefined, sinceMs: number): string | undefined {
  if (election?.elected === undefined) return undefined;
  const { elected, replicas } = election;
  const pauseMs = replicas.get(elected.replica)?.expectedPauseMs ?? 0;
  return replicas.heardAtMs + pauseMs > sinceMs ? elected.replica : undefined;
}
