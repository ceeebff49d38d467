import { leastHoleMs } from '../election/failover-rules.ts';
import { MAX_WINDOWS, stepTo, usualStepOf, windowOf } from '../election/replica-health.ts';

/** Beyond this many replicas per shard, the least recently seen is evicted. */
const MAX_REPLICAS = 16;

/** The steps between a replica's samples, as in `ReplicaHealth`. */
export interface ReplicaSteps {
  readonly replica: string;
  /** Log time of its newest record, Unix ms. */
  readonly heardAtMs: number;
  /** Its newest sample, Unix ms, or `null` if it sent none. */
  readonly highTimestampMs: number | null;
  /** The widest step in each recent window that had one, newest last, and in the open window (or 0). */
  readonly stepsMs: readonly number[];
  readonly openStepMs: number;
}

export interface SteppingRecord {
  readonly replica: string;
  /** Log time, Unix ms. */
  readonly timestampMs: number;
  /** Its oldest and newest sample, Unix ms; both absent when it has none. */
  readonly minTimestampMs?: number;
  readonly maxTimestampMs?: number;
}

/**
 * Detects lost scrapes in one shard by tracking the steps between each replica's samples, as `ReplicaHealth` does for
 * a whole cluster (SPEC.md, "Lost scrapes").
 */
export class ScrapeSteps {
  readonly #replicas = new Map<string, ReplicaSteps>();
  #lastSeenMs = -Infinity;

  /** Observes a record and returns whether it follows a hole in its replica's samples. */
  observe(record: SteppingRecord): boolean {
    const { replica, timestampMs, maxTimestampMs } = record;
    if (windowOf(timestampMs) > windowOf(this.#lastSeenMs)) this.#closeWindows();
    this.#lastSeenMs = Math.max(this.#lastSeenMs, timestampMs);
    const { highTimestampMs, stepsMs, openStepMs } = this.#replicas.get(replica) ?? NOTHING_KNOWN;
    const stepMs = stepTo(record, highTimestampMs ?? undefined);
    this.#replicas.set(replica, {
      replica,
      heardAtMs: timestampMs,
      highTimestampMs: newer(highTimestampMs, maxTimestampMs ?? null),
      stepsMs,
      openStepMs: Math.max(openStepMs, stepMs),
    });
    if (this.#replicas.size > MAX_REPLICAS) this.#forgetOldest();
    const usualMs = usualStepOf({ stepsMs });
    return usualMs !== undefined && stepMs >= leastHoleMs(usualMs);
  }

  /** Returns the log time of a replica's newest record, Unix ms, or `-Infinity`. */
  heardAtMs(replica: string): number {
    return this.#replicas.get(replica)?.heardAtMs ?? -Infinity;
  }

  /** Checks whether another replica was seen since a log time, Unix ms. */
  hasSeenAnother(replica: string, sinceMs: number): boolean {
    return [...this.#replicas.values()].some((entry) => entry.replica !== replica && entry.heardAtMs >= sinceMs);
  }

  /** Returns the state for {@link ScrapeSteps.restore}. */
  snapshot(): readonly ReplicaSteps[] {
    return [...this.#replicas.values()];
  }

  static restore(replicas: readonly ReplicaSteps[]): ScrapeSteps {
    const steps = new ScrapeSteps();
    for (const entry of replicas) {
      steps.#replicas.set(entry.replica, entry);
      steps.#lastSeenMs = Math.max(steps.#lastSeenMs, entry.heardAtMs);
    }
    return steps;
  }

  #closeWindows(): void {
    for (const [replica, steps] of this.#replicas) {
      if (steps.openStepMs === 0) continue;
      const stepsMs = [...steps.stepsMs, steps.openStepMs].slice(-MAX_WINDOWS);
      this.#replicas.set(replica, { ...steps, stepsMs, openStepMs: 0 });
    }
  }

  #forgetOldest(): void {
    const [oldest] = [...this.#replicas.values()].toSorted((a, b) => a.heardAtMs - b.heardAtMs);
    if (oldest !== undefined) this.#replicas.delete(oldest.replica);
  }
}

const NOTHING_KNOWN: Pick<ReplicaSteps, 'highTimestampMs' | 'stepsMs' | 'openStepMs'> = {
  highTimestampMs: null,
  stepsMs: [],
  openStepMs: 0,
};

function newer(aMs: number | null, bMs: number | null): number | null {
  if (aMs === null || bMs === null) return aMs ?? bMs;
  return Math.max(aMs, bMs);
}
