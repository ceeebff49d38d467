import type { OutgoingRecord } from '@tandem/log';
import { decodeSamplesHeaders } from '@tandem/records';

/** Further clusters compete for room without turns. */
const MAX_CLUSTERS = 10_000;

/** The samples that a record has of one replica. Times are Unix ms. */
interface ReplicaSpan {
  readonly clusterId: string;
  readonly replica: string;
  readonly oldestMs: number;
  readonly newestMs: number;
}

/**
 * Gives the room in a full log to the replica that is furthest behind. Otherwise a replica with 28 queues takes all of
 * it from a peer with one, and dedup waits in vain for the peer's samples to fill a hole.
 *
 * If the log has refused b's samples of 12:00, a's of 12:01 are refused until b's are in, or b has stopped retrying.
 */
export class ReplicaTurns {
  /** The oldest refused samples of each cluster, in the order in which the turns end. */
  readonly #turns = new Map<string, ReplicaSpan & { readonly untilMs: number }>();
  readonly #now: () => number;
  readonly #patienceMs: number;

  /** @param now a clock that never goes back, in ms */
  constructor(now: () => number, patienceMs: number) {
    this.#now = now;
    this.#patienceMs = patienceMs;
  }

  mustWait(records: readonly OutgoingRecord[]): boolean {
    if (this.#turns.size === 0) return false;
    this.#expire();
    return spansOf(records).some(({ clusterId, replica, oldestMs }) => {
      const turn = this.#turns.get(clusterId);
      return turn !== undefined && turn.replica !== replica && turn.newestMs < oldestMs;
    });
  }

  /** Takes note that the log had no room. Waiting for a peer earns no turn, or the two would take turns for ever. */
  noteRefused(records: readonly OutgoingRecord[]): void {
    this.#expire();
    for (const span of spansOf(records)) {
      if (span.newestMs > (this.#turns.get(span.clusterId)?.newestMs ?? Infinity)) continue;
      this.#turns.delete(span.clusterId);
      if (this.#turns.size >= MAX_CLUSTERS) continue;
      this.#turns.set(span.clusterId, { ...span, untilMs: this.#now() + this.#patienceMs });
    }
  }

  noteAppended(records: readonly OutgoingRecord[]): void {
    if (this.#turns.size === 0) return;
    for (const { clusterId, replica, oldestMs } of spansOf(records)) {
      const turn = this.#turns.get(clusterId);
      if (turn?.replica === replica && oldestMs <= turn.newestMs) this.#turns.delete(clusterId);
    }
  }

  #expire(): void {
    const nowMs = this.#now();
    for (const [clusterId, { untilMs }] of this.#turns) {
      if (untilMs > nowMs) return;
      this.#turns.delete(clusterId);
    }
  }
}

function spansOf(records: readonly OutgoingRecord[]): readonly ReplicaSpan[] {
  return records.flatMap(({ headers = {} }) => {
    const decoded = decodeSamplesHeaders(headers);
    if (!decoded.ok) return [];
    const { tenant, pair, span } = decoded.headers;
    if (pair === undefined || span === undefined) return [];
    const { minTimestampMs: oldestMs, maxTimestampMs: newestMs } = span;
    return { clusterId: JSON.stringify([tenant, pair.cluster]), replica: pair.replica, oldestMs, newestMs };
  });
}
