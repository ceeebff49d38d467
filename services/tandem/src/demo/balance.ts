export interface ReplicaBalance {
  readonly replica: string;
  /** Samples that were acknowledged with 2xx. */
  readonly acknowledged: number;
  /** Acknowledged samples that reached the sink. */
  readonly delivered: number;
  /** Acknowledged samples missing between this replica's first and last delivered sample of a series. */
  readonly lost: number;
}

/** The join between two replicas' samples at a failover. */
export interface Seam {
  /** Longest spacing between the last sample of one replica and the first of the other, ms. */
  readonly spacingMs: number;
  /** Delivered scrapes that the new replica made before it could have been elected. */
  readonly readAgain: number;
}

type TimesBySeries = Map<string, Set<number>>;

/** Compares the samples that Tandem acknowledged with those the sink received. */
export class Balance {
  readonly #acknowledged = new Map<string, TimesBySeries>();
  readonly #delivered: TimesBySeries = new Map();

  acknowledged(replica: string, series: string, timestampMs: number): void {
    let bySeries = this.#acknowledged.get(replica);
    if (bySeries === undefined) {
      bySeries = new Map();
      this.#acknowledged.set(replica, bySeries);
    }
    timesOf(bySeries, series).add(timestampMs);
  }

  delivered(series: string, timestampMs: number): void {
    timesOf(this.#delivered, series).add(timestampMs);
  }

  of(replica: string): ReplicaBalance {
    const balance = { replica, acknowledged: 0, delivered: 0, lost: 0 };
    for (const [series, times] of this.#acknowledged.get(replica) ?? []) {
      const sent = [...times].sort((a, b) => a - b);
      const arrived = sent.filter((time) => this.#delivered.get(series)?.has(time));
      balance.acknowledged += sent.length;
      balance.delivered += arrived.length;
      const [first, last] = [arrived[0], arrived.at(-1)];
      if (first === undefined || last === undefined) continue;
      balance.lost += sent.filter((time) => time > first && time < last).length - Math.max(0, arrived.length - 2);
    }
    return balance;
  }

  /** Measures the seam. `to` is elected no sooner than `failoverTimeoutMs` after `from` was last seen. */
  seam(from: string, to: string, failoverTimeoutMs: number): Seam {
    const seam = { spacingMs: 0, readAgain: 0 };
    for (const [series, delivered] of this.#delivered) {
      const last = Math.max(...intersection(this.#acknowledged.get(from)?.get(series), delivered));
      const next = intersection(this.#acknowledged.get(to)?.get(series), delivered).filter((time) => time > last);
      const first = Math.min(...next);
      if (!Number.isFinite(first - last)) continue;
      seam.spacingMs = Math.max(seam.spacingMs, first - last);
      seam.readAgain = Math.max(seam.readAgain, next.filter((time) => time < last + failoverTimeoutMs).length);
    }
    return seam;
  }
}

function timesOf(bySeries: TimesBySeries, series: string): Set<number> {
  let times = bySeries.get(series);
  if (times === undefined) {
    times = new Set();
    bySeries.set(series, times);
  }
  return times;
}

function intersection(a: ReadonlySet<number> | undefined, b: ReadonlySet<number>): number[] {
  return [...(a ?? [])].filter((time) => b.has(time));
}
