import { PerformanceObserver } from 'node:perf_hooks';
import { getHeapSpaceStatistics, setFlagsFromString } from 'node:v8';

import { processBudget, spareBytes } from '@tandem/runtime/memory';

/** A process counts as busy while it takes more than this share of a core, averaged over at least a second. */
const BUSY_CORES = 0.6;
const WINDOW_MS = 1000;
/** At this size, dedup commits a record before V8 moves it to the old generation. By default V8 takes 32 MiB or more. */
const YOUNG_BYTES = 8 * 1_048_576;

/** With less growth than this, a process would do little else than collect. */
const LEAST_PERCENT = 20;

interface Usage {
  readonly atMs: number;
  readonly cpuMs: number;
  readonly youngBytes: number;
}

/**
 * Decides how much garbage may pile up. Request bodies pass through off-heap buffers, which V8 counts as heap growth,
 * so its default limit makes a busy process collect several times a second. The live heap is small, and may then grow
 * to three times its size. At a sender's pace collections are rare anyway, and memory matters more.
 */
export class GarbagePolicy {
  #before: Usage | undefined;
  #isBusy = false;

  /** Returns V8's flags. V8 reads these two anew at each collection, so they can change while it runs. */
  flagsFor(usage: Usage, mostPercent = Infinity): string {
    const before = (this.#before ??= usage);
    if (usage.atMs - before.atMs >= WINDOW_MS) {
      this.#isBusy = (usage.cpuMs - before.cpuMs) / (usage.atMs - before.atMs) > BUSY_CORES;
      this.#before = usage;
    }
    const youngGrowth = this.#isBusy || usage.youngBytes < YOUNG_BYTES * 0.75 ? 2 : 1;
    return `--heap-growing-percent=${Math.min(this.#isBusy ? 200 : 100, mostPercent)} --semi-space-growth-factor=${youngGrowth}`;
  }
}

/**
 * Returns by how much the heaps may grow between collections. Each thread has a heap, and V8 knows nothing of their sum.
 * With 900 MiB of state and 450 MiB to spare, that is 50 %.
 */
export function affordablePercent(stateBytes: number, leftBytes: number): number {
  return Math.max(LEAST_PERCENT, Math.floor((100 * leftBytes) / Math.max(1, stateBytes)));
}

function watchAffordable(onLook: (percent: number) => void): void {
  setInterval(() => onLook(affordablePercent(processBudget().usedBytes, spareBytes())), WINDOW_MS).unref();
}

let observer: PerformanceObserver | undefined;

/** Applies the policy after each collection, for the rest of the process' life. It does not suit a large live heap. */
export function followGarbagePolicy(): void {
  if (observer !== undefined) return;
  const policy = new GarbagePolicy();
  let applied = '';
  let mostPercent = Infinity;
  watchAffordable((percent) => (mostPercent = percent));
  const apply = (): void => {
    const { user, system } = process.cpuUsage();
    const youngBytes = getHeapSpaceStatistics().find(({ space_name }) => space_name === 'new_space')?.space_size ?? 0;
    const flags = policy.flagsFor({ atMs: performance.now(), cpuMs: (user + system) / 1000, youngBytes }, mostPercent);
    if (flags !== applied) setFlagsFromString((applied = flags));
  };
  apply();
  observer = new PerformanceObserver(apply);
  observer.observe({ entryTypes: ['gc'] });
}

/**
 * Makes V8 collect a heap once it has doubled, or sooner if memory is short. Rules work in bursts, which mislead its own
 * estimate: a small heap gets so little room that it is collected several times in one evaluation, and that of a wide
 * rule far too much.
 */
export function letHeapsDouble(): void {
  let applied = '';
  const apply = (mostPercent: number): void => {
    const flag = `--heap-growing-percent=${Math.min(100, mostPercent)}`;
    if (flag !== applied) setFlagsFromString((applied = flag));
  };
  apply(Infinity);
  watchAffordable(apply);
}
