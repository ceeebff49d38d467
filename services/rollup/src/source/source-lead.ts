import { isFarAhead } from '@tandem/prometheus/series';
import { groupNameOf, hasLanePerCluster, type PlannedGroup } from '@tandem/rules/groups';
import { joinPositions, type Lane, levelAt, type Position, timeOf } from '@tandem/rules/lanes';
import { sleep } from '@tandem/runtime/time';

import { readCommonPositions } from '../checkpoint/read.ts';
import type { TickStep } from '../schedule/schedule.ts';
import { checkIntervalOf, type LogAccess } from '../settings.ts';
import type { Present } from './present.ts';

interface SourceLeadOptions extends LogAccess {
  readonly present: Present;
}

/**
 * Keeps a fast source so close to the recorded results that the merge partitions never have to skip an evaluation. The
 * source stands still only for what its watermark makes due. Otherwise two sources could wait for each other's lanes.
 */
export class SourceLead {
  /** Whether a lane has been held back since the progress was read. */
  isLimiting = false;
  readonly #options: SourceLeadOptions;
  /** The position from which each group's lead is measured, by name. */
  readonly #bases = new Map<string, Position>();
  /** Every lane asks for these at every check. */
  readonly #leads = new WeakMap<PlannedGroup, { readonly name: string; readonly leadMs: number }>();

  constructor(options: SourceLeadOptions) {
    this.#options = options;
  }

  /** Reads the progress, and returns it by group id. */
  async refresh(): Promise<ReadonlyMap<string, Position>> {
    const { log, settings, signal, present } = this.#options;
    this.isLimiting = false;
    const recorded = await readCommonPositions(log, { topic: settings.topics.rollups, signal });
    for (const [id, position] of recorded)
      if (!isFarAhead(position.atMs, present.now())) this.#raise(groupNameOf(id), position);
    return recorded;
  }

  #raise(name: string, position: Position): void {
    this.#bases.set(name, joinPositions(this.#bases.get(name) ?? position, position, Math.max));
  }

  /** Limits the time up to which some groups may go in a lane, or in those that are unknown. */
  limit(timeMs: number, groups: readonly PlannedGroup[], lane?: Lane): number {
    const limitMs = groups.reduce((leastMs, group) => Math.min(leastMs, this.#limitOf(group, lane)), timeMs);
    this.isLimiting ||= limitMs < timeMs;
    return limitMs;
  }

  #limitOf(planned: PlannedGroup, lane?: Lane): number {
    let own = this.#leads.get(planned);
    if (own === undefined) {
      const { id, group, stepsMs } = planned;
      const ticksPerMs = [group.intervalMs, ...stepsMs].reduce((sum, stepMs) => sum + 1 / stepMs, 0);
      const leadMs = this.#options.settings.pending.maxPending / 2 / ticksPerMs + group.queryOffsetMs;
      this.#leads.set(planned, (own = { name: groupNameOf(id), leadMs }));
    }
    const base = this.#bases.get(own.name);
    if (base === undefined) return Infinity;
    return (lane === undefined ? base.atMs : timeOf(base, lane)) + own.leadMs;
  }

  isTooFar({ group, timeMs, lanes, position }: TickStep): boolean {
    const name = groupNameOf(group.id);
    if (!this.#bases.has(name)) this.#bases.set(name, position);
    const own = [undefined, ...(hasLanePerCluster(group) ? [] : lanes)];
    return own.some((lane) => timeMs + group.group.queryOffsetMs > this.#limitOf(group, lane));
  }

  /**
   * Waits until an evaluation may be sent. It gives up on results that stand still, because another source may have
   * begun the group at a later time.
   */
  async waitFor(evaluation: TickStep): Promise<void> {
    const { settings, signal, present } = this.#options;
    const name = groupNameOf(evaluation.group.id);
    const untilMs = present.now() + settings.pending.timeoutMs / 4;
    for (;;) {
      const isRecorded = [...(await this.refresh()).keys()].some((id) => groupNameOf(id) === name);
      if (!isRecorded || present.now() >= untilMs) this.#raise(name, levelAt(evaluation.timeMs));
      if (!this.isTooFar(evaluation)) return;
      await sleep(checkIntervalOf(settings), signal);
      signal.throwIfAborted();
    }
  }
}
