import type { Lane } from '@tandem/rules/lanes';
import { type LostTime, spanning } from '@tandem/rules/reads';

import { isLossOf, type Loss } from '../records/losses.ts';

/** The losses that sources have named for the ticks of one group. */
export class LostTicks {
  readonly #byTick = new Map<number, readonly Loss[]>();

  note(timeMs: number, losses: readonly Loss[]): void {
    if (losses.length > 0) this.#byTick.set(timeMs, [...(this.#byTick.get(timeMs) ?? []), ...losses]);
  }

  has(timeMs: number): boolean {
    return this.#byTick.has(timeMs);
  }

  of(lane: Lane, timeMs: number): LostTime | undefined {
    const own = this.#byTick.get(timeMs)?.filter((loss) => isLossOf(loss, lane)) ?? [];
    return own.length === 0 ? undefined : spanning(own);
  }

  forgetBefore(timeMs: number): void {
    for (const tickMs of this.#byTick.keys()) if (tickMs < timeMs) this.#byTick.delete(tickMs);
  }
}
