// Brings what a store had at a first start into the windows in memory (SPEC.md, "The first start").
import type { Leaf } from '@tandem/rules/groups';
import { isUnmatched, spanAt } from '@tandem/rules/parts';
import type { RuleWindows } from '@tandem/rules/source';

import { type Author, FIRST_STAGE, type IndexedPart, type PartIndex } from './part-index.ts';
import type { PartStore } from './part-store.ts';

/** Returns the stage of the parts that hold the past of another's windows in memory. */
export function firstStageOf(stage: string): string {
  return `${FIRST_STAGE}/${stage}`;
}

/** Returns the time from which no evaluation reads such a part, Unix ms. */
export function lastUseOf({ fromMs, keepMs }: IndexedPart): number {
  return spanAt(0, fromMs).toMs + keepMs;
}

/** The tenant of a part's unmatched series, and how many such series had arrived when the part was read. */
interface Awaiting {
  readonly tenant: string;
  readonly arrivals: number;
}

function hasArrivals({ stages }: RuleWindows, { tenant, arrivals }: Awaiting): boolean {
  return (stages.get(tenant)?.arrivals ?? 0) !== arrivals;
}

/** Reads each part once for a set of leaves, so windows that are rebuilt or have got new leaves read them again. */
export class FirstParts {
  readonly #index: PartIndex;
  readonly #store: PartStore;
  readonly #owner: Author;
  #listed: { readonly backfilled: number; readonly parts: readonly IndexedPart[] } | undefined;
  /** By the sequence number of the part. */
  readonly #taken = new Map<number, Awaiting | 'whole'>();
  #leaves: readonly Leaf[] | undefined;

  constructor(index: PartIndex, store: PartStore, owner: Author) {
    this.#index = index;
    this.#store = store;
    this.#owner = owner;
  }

  /** A part with unmatched series is read again when the stream has brought any. */
  async load(windows: RuleWindows, timeMs: number): Promise<void> {
    if (windows.leaves !== this.#leaves) this.#taken.clear();
    this.#leaves = windows.leaves;
    // What rules have recorded before their own windows were filled is wrong, while samples of the stream are right.
    const isPreferred = this.#owner.stage === 'history';
    for (const part of this.#parts()) {
      const before = this.#taken.get(part.sequence);
      if (before === 'whole' || lastUseOf(part) < timeMs) continue;
      if (before !== undefined && !hasArrivals(windows, before)) continue;
      let awaiting: Awaiting | undefined;
      await this.#store.readPart(part, (series) => {
        const stage = windows.stageOf(series.tenant);
        stage.addPast(series, isPreferred);
        if (isUnmatched(series)) awaiting ??= { tenant: series.tenant, arrivals: stage.arrivals };
      });
      this.#taken.set(part.sequence, awaiting ?? 'whole');
    }
  }

  #parts(): readonly IndexedPart[] {
    const { backfilled } = this.#index;
    if (this.#listed?.backfilled === backfilled) return this.#listed.parts;
    const { stage, layout, partition } = this.#owner;
    const parts = [...this.#index.parts]
      .filter((part) => part.stage === firstStageOf(stage) && (part.partition === partition || part.layout !== layout))
      .sort((a, b) => a.sequence - b.sequence);
    this.#listed = { backfilled, parts };
    return parts;
  }
}
