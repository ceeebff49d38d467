export interface ReplicaBalance {
  readonly replica: string;
  /** Samples that were acknowledged with 2xx. */
  readonly acknowledged: number;
  /** Acknowledged samples that reached the sink. */
  readonly delivered: number;
  /** Acknowledged samples missing between two successive delivered ones of this replica. */
  readonly lost: number;
}

/** The worst join between two replicas' samples at any failover. */
interface Seam {
  /** Longest spacing between the last sample of one replica and the first of the other, ms. */
  readonly spacingMs: number;
  /** Delivered scrapes that the new replica made before it could have been elected. */
  readonly readAgain: number;
}

interface Samples {
  /** The replica of each acknowledged sample, by timestamp. The replicas never scrape at the same time. */
  readonly senders: Map<number, string>;
  readonly delivered: Set<number>;
}

interface Tally {
  readonly replicas: Map<string, { acknowledged: number; delivered: number; lost: number }>;
  readonly seam: { spacingMs: number; readAgain: number };
}

/** Compares the samples that Tandem acknowledged with those the sink received. */
export class Balance {
  readonly #failoverTimeoutMs: number;
  readonly #series = new Map<string, Samples>();
  readonly #settled: Tally = { replicas: new Map(), seam: { spacingMs: 0, readAgain: 0 } };

  /** A replica is elected no sooner than `failoverTimeoutMs` after the other was last seen. */
  constructor(failoverTimeoutMs: number) {
    this.#failoverTimeoutMs = failoverTimeoutMs;
  }

  acknowledged(replica: string, series: string, timestampMs: number): void {
    this.#samplesOf(series).senders.set(timestampMs, replica);
  }

  delivered(series: string, timestampMs: number): void {
    this.#samplesOf(series).delivered.add(timestampMs);
  }

  of(replica: string): ReplicaBalance {
    return { replica, ...countsOf(this.#total(), replica) };
  }

  seam(): Seam {
    return this.#total().seam;
  }

  /** Keeps only the counts of the samples before a time, so that a long run takes no more memory than a short one. */
  settle(beforeMs: number): void {
    for (const samples of this.#series.values()) {
      // The last delivered sample stays, because the next is compared with it.
      const keptMs = Math.max(...[...samples.delivered].filter((timeMs) => timeMs < beforeMs));
      this.#count(this.#settled, samples, keptMs);
      for (const times of [samples.senders, samples.delivered]) {
        for (const timeMs of times.keys()) if (timeMs < keptMs) times.delete(timeMs);
      }
    }
  }

  #total(): Tally {
    const tally = structuredClone(this.#settled);
    for (const samples of this.#series.values()) this.#count(tally, samples, Infinity);
    return tally;
  }

  /** Adds the samples before a time to a tally, with what follows each up to the next delivered one. */
  #count(tally: Tally, { senders, delivered }: Samples, beforeMs: number): void {
    const sent = [...senders].sort(([a], [b]) => a - b);
    for (const [index, [timeMs, replica]] of sent.entries()) {
      if (timeMs >= beforeMs) return;
      const counts = countsOf(tally, replica);
      counts.acknowledged++;
      if (!delivered.has(timeMs)) continue;
      counts.delivered++;
      const later = sent.slice(index + 1);
      const [nextMs, nextReplica] = later.find(([time]) => delivered.has(time)) ?? [];
      if (nextMs === undefined) continue;
      if (nextReplica === replica) {
        counts.lost += later.filter(([time, sender]) => time < nextMs && sender === replica).length;
        continue;
      }
      const early = later.filter(([time]) => delivered.has(time) && time < timeMs + this.#failoverTimeoutMs);
      tally.seam.spacingMs = Math.max(tally.seam.spacingMs, nextMs - timeMs);
      tally.seam.readAgain = Math.max(tally.seam.readAgain, early.length);
    }
  }

  #samplesOf(series: string): Samples {
    const samples = this.#series.getOrInsertComputed(series, () => ({ senders: new Map(), delivered: new Set() }));
    return samples;
  }
}

function countsOf({ replicas }: Tally, replica: string): { acknowledged: number; delivered: number; lost: number } {
  const counts = replicas.getOrInsertComputed(replica, () => ({ acknowledged: 0, delivered: 0, lost: 0 }));
  return counts;
}
