import { type GroupPart } from '../aggregate/part.ts';
import { type PartsByLeaf } from './merge-stage.ts';

/** The partials that one source partition sent for an evaluation, by tenant and leaf. */
export interface SourceParts {
  readonly source: number;
  /** Unix ms. */
  readonly timeMs: number;
  /** Whether more records of this evaluation follow from the same source. */
  readonly isOpen: boolean;
  readonly tenants: ReadonlyMap<string, PartsByLeaf>;
}

/** An evaluation that has the partials of all source partitions. */
export interface CompleteEvaluation {
  readonly timeMs: number;
  /** The partials by tenant and leaf, ordered by source partition. */
  readonly tenants: ReadonlyMap<string, PartsByLeaf>;
}

export interface PartsPlace {
  readonly position: number;
  /** The record's append time, Unix ms. */
  readonly appendedMs: number;
}

/** Limits how long evaluations wait for a source partition, and how many may wait. The rest are skipped. */
export interface Patience {
  /** The timeout is measured in log append time, so replaying a backlog gives the same result as reading live. */
  readonly waitMs: number;
  readonly most: number;
}

/** Determines which recorded evaluations are replayed to rebuild state. */
export interface RecordedBefore {
  /** The last recorded evaluation (Unix ms), or −∞. Replaying it shows which series existed. */
  readonly recordedMs: number;
  /** The length of history that later evaluations read. */
  readonly pastMs: number;
}

export interface Progress {
  readonly complete: readonly CompleteEvaluation[];
  /** The number of evaluations skipped because a source started after them or a limit was reached. */
  readonly leftOut: number;
}

interface Pending {
  /** The offset of the evaluation's first record. */
  readonly from: number;
  readonly sinceMs: number;
  readonly closed: Set<number>;
  readonly parts: SourceParts[];
}

/** Holds one rule group's evaluations in a merge partition until all their partials have arrived. */
export class PendingEvaluations {
  readonly #sources: number;
  readonly #patience: Patience;
  readonly #waiting = new Map<number, Pending>();
  /** The last evaluation that each source partition has sent in full. */
  readonly #givenMs: number[];
  readonly #before: RecordedBefore;
  #lastMs: number;
  /** The first offsets of completed evaluations that are still within the history. */
  #past: readonly { readonly timeMs: number; readonly from: number }[] = [];

  /** @param sources the number of source partitions */
  constructor(sources: number, patience: Patience, before: RecordedBefore) {
    this.#sources = sources;
    this.#patience = patience;
    this.#before = before;
    this.#lastMs = before.recordedMs - before.pastMs - 1;
    this.#givenMs = Array.from({ length: sources }, () => -Infinity);
  }

  /**
   * The oldest offset that is still needed, if any. It covers pending evaluations and the recent ones from which the
   * partition's next owner rebuilds its state.
   */
  get from(): number | undefined {
    const positions = [...this.#past, ...this.#waiting.values()].map(({ from }) => from);
    const oldest = Math.min(...positions);
    return oldest === Infinity ? undefined : oldest;
  }

  /** Adds a source's partials. Duplicates and partials of finished evaluations are ignored. */
  take(parts: SourceParts, { position, appendedMs }: PartsPlace): Progress {
    const { source, timeMs, isOpen } = parts;
    if (timeMs <= this.#lastMs || timeMs <= (this.#givenMs[source] ?? Infinity)) return { complete: [], leftOut: 0 };
    const pending = this.#waiting.get(timeMs) ?? { from: position, sinceMs: appendedMs, closed: new Set(), parts: [] };
    this.#waiting.set(timeMs, pending);
    pending.parts.push(parts);
    if (isOpen) return { complete: [], leftOut: 0 };
    pending.closed.add(source);
    this.#givenMs[source] = timeMs;
    return this.#settle(appendedMs);
  }

  /** Returns the complete evaluations, oldest first, and skips any that can no longer complete. */
  #settle(nowMs: number): Progress {
    const complete: CompleteEvaluation[] = [];
    let leftOut = 0;
    const reachedMs = Math.min(...this.#givenMs);
    for (const timeMs of [...this.#waiting.keys()].sort((a, b) => a - b)) {
      const pending = this.#waiting.get(timeMs);
      if (pending === undefined) continue;
      const isComplete = pending.closed.size === this.#sources;
      if (!isComplete && timeMs > reachedMs && this.#mayWait(pending, nowMs)) break;
      this.#waiting.delete(timeMs);
      this.#lastMs = timeMs;
      if (isComplete) {
        const past = this.#past.filter((one) => one.timeMs >= timeMs - this.#before.pastMs);
        this.#past = [...past, { timeMs, from: pending.from }];
        complete.push({ timeMs, tenants: together(pending.parts) });
      } else if (timeMs > this.#before.recordedMs) leftOut++;
    }
    return { complete, leftOut };
  }

  #mayWait({ sinceMs }: Pending, nowMs: number): boolean {
    return nowMs - sinceMs <= this.#patience.waitMs && this.#waiting.size <= this.#patience.most;
  }
}

function together(parts: readonly SourceParts[]): CompleteEvaluation['tenants'] {
  const tenants = new Map<string, Map<number, GroupPart[]>>();
  for (const { tenants: given } of parts.toSorted((a, b) => a.source - b.source)) {
    for (const [tenant, leaves] of given) {
      const known = tenants.get(tenant) ?? new Map<number, GroupPart[]>();
      tenants.set(tenant, known);
      for (const [leaf, groups] of leaves) known.set(leaf, [...(known.get(leaf) ?? []), ...groups]);
    }
  }
  return tenants;
}
