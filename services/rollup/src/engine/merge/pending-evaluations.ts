import { type GroupPart } from '../aggregate/part.ts';
import { type PartsByLeaf } from './merge-stage.ts';

/** What one source gave for an evaluation to this place, by tenant and leaf. */
export interface SourceParts {
  readonly source: number;
  /** Unix ms. */
  readonly timeMs: number;
  /** Whether more of the same is to come. */
  readonly isOpen: boolean;
  readonly tenants: ReadonlyMap<string, PartsByLeaf>;
}

/** An evaluation with the parts of all sources. */
export interface CompleteEvaluation {
  readonly timeMs: number;
  /** By tenant and leaf, in the order of the sources. */
  readonly tenants: ReadonlyMap<string, PartsByLeaf>;
}

/** Where a record of parts is. */
export interface PartsPlace {
  readonly position: number;
  /** When it was appended, Unix ms. */
  readonly appendedMs: number;
}

/** How long evaluations wait for a source, and how many may: what is beyond is left out. */
export interface Patience {
  /** By append times, ms: who reads a backlog waits no longer than who was there. */
  readonly waitMs: number;
  readonly most: number;
}

/** What is given out once more, though it was recorded. */
export interface RecordedBefore {
  /** The last evaluation that was recorded, Unix ms: it tells which series there were. −∞: none was. */
  readonly recordedMs: number;
  /** How far back later evaluations look at what was recorded, ms. */
  readonly pastMs: number;
}

/** What came of taking parts. */
export interface Progress {
  readonly complete: readonly CompleteEvaluation[];
  /** Evaluations that were left out: a source had begun after them, or too many were waiting. */
  readonly leftOut: number;
}

interface Pending {
  /** Position of the first record about it. */
  readonly from: number;
  readonly sinceMs: number;
  readonly closed: Set<number>;
  readonly parts: SourceParts[];
}

/** The evaluations of one group of rules that wait for parts, in one place. */
export class PendingEvaluations {
  readonly #sources: number;
  readonly #patience: Patience;
  readonly #waiting = new Map<number, Pending>();
  /** By source: the last evaluation of which it has given everything. */
  readonly #givenMs: number[];
  readonly #before: RecordedBefore;
  #lastMs: number;
  /** Where the evaluations begin that were complete, and are still looked back at. */
  #past: readonly { readonly timeMs: number; readonly from: number }[] = [];

  /** @param sources how many there are */
  constructor(sources: number, patience: Patience, before: RecordedBefore) {
    this.#sources = sources;
    this.#patience = patience;
    this.#before = before;
    this.#lastMs = before.recordedMs - before.pastMs - 1;
    this.#givenMs = Array.from({ length: sources }, () => -Infinity);
  }

  /**
   * Where the oldest record is that is still needed: of what waits, and of the last evaluations, which tell whoever comes
   * after us what was recorded then. `undefined`: none is.
   */
  get from(): number | undefined {
    const positions = [...this.#past, ...this.#waiting.values()].map(({ from }) => from);
    const oldest = Math.min(...positions);
    return oldest === Infinity ? undefined : oldest;
  }

  /** Takes what a source gave; what was given before, or is over, changes nothing. */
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

  /** Gives out what is complete, the oldest first; one that will never be is left out. */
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
