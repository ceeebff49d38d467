import type { PlannedGroup, PlannedRule } from '@tandem/rules/groups';
import { type Lane, tenantOf } from '@tandem/rules/lanes';
import { type Lack, lackOf, type LostTime, spanning } from '@tandem/rules/reads';

import { isLossOf, type Loss } from '../records/losses.ts';

/** The losses that sources have named for the ticks of one group. */
export class LostTicks {
  /** The results of rules that the history lacks. */
  ofHistory: LostTime | undefined;
  /** Returns what a tenant's long windows lack at the present tick. */
  ofParts: ((tenant: string) => LostTime | undefined) | undefined;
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

  /** Returns what each rule lacks at a tick, unless nothing is lost. */
  lacksOf(planned: PlannedGroup, lane: Lane, timeMs: number): ((rule: PlannedRule) => Lack | undefined) | undefined {
    const all = [this.of(lane, timeMs), this.ofHistory, this.ofParts?.(tenantOf(lane))].filter(
      (lost) => lost !== undefined,
    );
    if (all.length === 0) return undefined;
    return (rule) => all.flatMap((lost) => lackOf(planned, rule, lost, timeMs) ?? [])[0];
  }

  forgetBefore(timeMs: number): void {
    for (const tickMs of this.#byTick.keys()) if (tickMs < timeMs) this.#byTick.delete(tickMs);
  }
}
