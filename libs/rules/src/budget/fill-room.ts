import type { MemoryBudget } from '@tandem/runtime/memory';

import { TenantWindows } from '../evaluate/tenant-windows.ts';
import { decodeName, isUnmatched, type PartSeries } from '../parts/part-series.ts';
import type { Leaf } from '../plan/program.ts';

/** The budget is asked whenever this many series have been added. */
const SERIES_PER_CHECK = 64;

export class NoRoomError extends Error {
  constructor() {
    super('cannot read the past of rules: its series do not fit into the memory budget');
  }
}

/**
 * Tries the series that would fill a hole on the leaves that would read them. Once they are in parts, those leaves hold
 * them for their whole range, so the ids of an explosion would make a rule over 30 days fail for 30 days.
 */
export class FillRoom {
  readonly #budget: MemoryBudget;
  readonly #running: () => readonly TenantWindows[];
  readonly #trial: TenantWindows;
  #added = 0;

  /** @param running the windows that are in the budget already. Their series cost nothing more. */
  constructor(leaves: readonly Leaf[], budget: MemoryBudget, running: () => readonly TenantWindows[]) {
    this.#budget = budget;
    this.#running = running;
    this.#trial = new TenantWindows(leaves.filter(({ long }) => long !== undefined));
  }

  /** What the budget has left for reading the samples. */
  get spareBytes(): number {
    return this.#budget.limitBytes - this.#budget.usedBytes;
  }

  /** Throws a {@link NoRoomError} if these series do not fit beside those of earlier calls. */
  admit(all: Iterable<PartSeries>): void {
    const running = this.#running();
    for (const { tenant, high, low, name } of all) {
      const isIn = ({ stages }: TenantWindows): boolean => stages.get(tenant)?.isInAllLongWindows(high, low) === true;
      if (isUnmatched({ name }) || isIn(this.#trial) || running.some(isIn)) continue;
      const { labels, cluster } = decodeName(name);
      this.#trial.stageOf(tenant).open(high, low, labels, cluster);
      if (++this.#added % SERIES_PER_CHECK === 0) this.#check();
    }
  }

  #check(): void {
    const { offHeapWeight } = this.#budget;
    const stages = [...this.#trial.stages.values()];
    const bytes = stages.reduce((sum, stage) => sum + stage.bytes(offHeapWeight) + stage.mostResultBytes, 0);
    if (!this.#budget.hasRoomFor(bytes)) throw new NoRoomError();
  }
}
