import type { GroupPartial, PartialsByLeaf } from '../aggregate/aggregator.ts';

/** The partials that one source partition sent for an evaluation, by tenant and leaf. */
export interface SourcePartials {
  readonly source: number;
  /** Unix ms. */
  readonly timeMs: number;
  /** Whether more records of this evaluation follow from the same source. */
  readonly isOpen: boolean;
  /** Whether this is the first of them. A source that was interrupted sends all of them again. */
  readonly isFirst?: boolean;
  /** When the source ran the evaluation, Unix ms. It leaves this out after an outage or a backlog. */
  readonly dueAtMs?: number | undefined;
  readonly tenants: ReadonlyMap<string, PartialsByLeaf>;
}

/** An evaluation that has the partials of all source partitions. */
export interface CompleteEvaluation {
  readonly timeMs: number;
  /** The latest such time of the sources, if each has one. */
  readonly dueAtMs?: number | undefined;
  /** The partials by tenant and leaf, ordered by source partition. */
  readonly tenants: ReadonlyMap<string, PartialsByLeaf>;
}

/** Limits how long evaluations wait for a source partition, and how many may wait. The rest are skipped. */
export interface PendingLimits {
  /**
   * The time for which the slowest source may stand still. It is measured in log append time, so replaying a backlog
   * gives the same result as reading live.
   */
  readonly timeoutMs: number;
  readonly maxPending: number;
}

export interface Progress {
  readonly complete: readonly CompleteEvaluation[];
  /** The number of evaluations skipped because a source started after them or a limit was reached. */
  readonly skipped: number;
}

interface Pending {
  /** The offset of the evaluation's first record. */
  readonly from: number;
  readonly sinceMs: number;
  readonly closed: Set<number>;
  partials: SourcePartials[];
}

/** Holds one rule group's evaluations in a merge partition until all their partials have arrived. */
export class PendingEvaluations {
  readonly #sources: number;
  readonly #limits: PendingLimits;
  readonly #waiting = new Map<number, Pending>();
  /** The last evaluation that each source partition has sent in full. */
  readonly #emittedMs: number[];
  readonly #recordedMs: number;
  #lastMs: number;
  /** The first offset of the last complete evaluation. */
  #lastFrom = Infinity;
  #appendedMs = -Infinity;
  /** The elapsed append time. A gap counts for a quarter of the timeout at most, because it may be an outage. */
  #activeMs = 0;
  /** The active time at which the slowest source last moved on. */
  #movedAtMs = 0;

  /**
   * @param sources the number of source partitions
   * @param recordedMs the last recorded evaluation (Unix ms), or −∞. It is replayed, to show which series existed.
   */
  constructor(sources: number, limits: PendingLimits, recordedMs: number) {
    this.#sources = sources;
    this.#limits = limits;
    this.#recordedMs = recordedMs;
    this.#lastMs = recordedMs - 1;
    this.#emittedMs = Array.from({ length: sources }, () => -Infinity);
  }

  /**
   * The oldest offset that is still needed, if any. It covers pending evaluations and the last one, from which the
   * partition's next owner rebuilds its state.
   */
  get from(): number | undefined {
    const oldest = Math.min(this.#lastFrom, ...[...this.#waiting.values()].map(({ from }) => from));
    return oldest === Infinity ? undefined : oldest;
  }

  /** Adds a source's partials. Duplicates and partials of finished evaluations are ignored. */
  add(partials: SourcePartials, offset: number, appendedMs: number): Progress {
    const { source, timeMs, isOpen } = partials;
    if (timeMs <= this.#lastMs || timeMs <= (this.#emittedMs[source] ?? Infinity)) return { complete: [], skipped: 0 };
    this.#activeMs += Math.min(Math.max(0, appendedMs - this.#appendedMs), this.#limits.timeoutMs / 4);
    this.#appendedMs = appendedMs;
    const pending = this.#waiting.get(timeMs) ?? {
      from: offset,
      sinceMs: this.#activeMs,
      closed: new Set(),
      partials: [],
    };
    this.#waiting.set(timeMs, pending);
    if (partials.isFirst === true) pending.partials = pending.partials.filter((earlier) => earlier.source !== source);
    pending.partials.push(partials);
    if (isOpen) return { complete: [], skipped: 0 };
    pending.closed.add(source);
    const slowestMs = Math.min(...this.#emittedMs);
    this.#emittedMs[source] = timeMs;
    if (Math.min(...this.#emittedMs) > slowestMs) this.#movedAtMs = this.#activeMs;
    return this.#settle();
  }

  /** Returns the complete evaluations, oldest first, and skips any that can no longer complete. */
  #settle(): Progress {
    const complete: CompleteEvaluation[] = [];
    let skipped = 0;
    const reachedMs = Math.min(...this.#emittedMs);
    for (const timeMs of [...this.#waiting.keys()].sort((a, b) => a - b)) {
      const pending = this.#waiting.get(timeMs);
      if (pending === undefined) continue;
      const isComplete = pending.closed.size === this.#sources;
      if (!isComplete && timeMs > reachedMs && this.#mayWait(pending)) break;
      this.#waiting.delete(timeMs);
      this.#lastMs = timeMs;
      if (isComplete) {
        this.#lastFrom = pending.from;
        complete.push({ timeMs, dueAtMs: latestDueOf(pending.partials), tenants: combineSources(pending.partials) });
      } else if (timeMs > this.#recordedMs && (this.#hasBegun || timeMs > reachedMs)) skipped++;
    }
    return { complete, skipped };
  }

  /** Sources begin a new group at different times, so it begins with the last of them and has missed nothing before. */
  get #hasBegun(): boolean {
    return this.#recordedMs !== -Infinity || this.#lastFrom !== Infinity;
  }

  #mayWait({ sinceMs }: Pending): boolean {
    const waitedMs = this.#activeMs - Math.max(sinceMs, this.#movedAtMs);
    return waitedMs <= this.#limits.timeoutMs && this.#waiting.size <= this.#limits.maxPending;
  }
}

function latestDueOf(partials: readonly SourcePartials[]): number | undefined {
  const latestMs = partials.reduce((latest, { dueAtMs = Infinity }) => Math.max(latest, dueAtMs), 0);
  return latestMs === Infinity ? undefined : latestMs;
}

function combineSources(partials: readonly SourcePartials[]): CompleteEvaluation['tenants'] {
  const tenants = new Map<string, Map<number, GroupPartial[]>>();
  for (const { tenants: sourceTenants } of partials.toSorted((a, b) => a.source - b.source)) {
    for (const [tenant, leaves] of sourceTenants) {
      const byLeaf = tenants.get(tenant) ?? new Map<number, GroupPartial[]>();
      tenants.set(tenant, byLeaf);
      for (const [leaf, groups] of leaves) {
        const all = byLeaf.get(leaf) ?? [];
        byLeaf.set(leaf, all);
        for (const group of groups) all.push(group);
      }
    }
  }
  return tenants;
}
