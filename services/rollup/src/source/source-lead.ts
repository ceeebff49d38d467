import type { RecordReader } from '@tandem/log';
import { sleep } from '@tandem/runtime/time';

import type { Evaluation } from '../engine/leaves/schedule.ts';
import { groupNameOf } from '../engine/plan/planned-group.ts';
import { readCommonProgress } from '../records/rollups.ts';
import { checkIntervalOf, type RollupSettings } from '../settings.ts';

interface SourceLeadOptions {
  readonly log: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
  readonly settings: RollupSettings;
  readonly signal: AbortSignal;
  /** Unix ms. */
  readonly now: () => number;
}

/** Keeps a fast source so close to the recorded results that the merge partitions never have to skip an evaluation. */
export class SourceLead {
  readonly #options: SourceLeadOptions;
  /** The time from which each group's lead is measured, by name. */
  readonly #baseMs = new Map<string, number>();

  constructor(options: SourceLeadOptions) {
    this.#options = options;
  }

  /** Reads the progress, and returns it by group id. */
  async refresh(): Promise<ReadonlyMap<string, number>> {
    const { log, settings, signal } = this.#options;
    const recordedMs = await readCommonProgress(log, { topic: settings.topics.rollups, signal });
    for (const [id, timeMs] of recordedMs) {
      const name = groupNameOf(id);
      this.#baseMs.set(name, Math.max(timeMs, this.#baseMs.get(name) ?? -Infinity));
    }
    return recordedMs;
  }

  isTooFar({ group, timeMs }: Evaluation): boolean {
    const name = groupNameOf(group.id);
    const baseMs = this.#baseMs.get(name) ?? timeMs;
    this.#baseMs.set(name, baseMs);
    const ticksPerMs = [group.group.intervalMs, ...group.stepsMs].reduce((sum, stepMs) => sum + 1 / stepMs, 0);
    return (timeMs - baseMs) * ticksPerMs > this.#options.settings.pending.maxPending / 2;
  }

  /**
   * Waits until an evaluation may be sent. It gives up on results that stand still, because another source may have
   * begun the group at a later time.
   */
  async waitFor(evaluation: Evaluation): Promise<void> {
    const { settings, signal, now } = this.#options;
    const name = groupNameOf(evaluation.group.id);
    const untilMs = now() + settings.pending.timeoutMs / 4;
    for (;;) {
      const isRecorded = [...(await this.refresh()).keys()].some((id) => groupNameOf(id) === name);
      if (!isRecorded || now() >= untilMs) this.#baseMs.set(name, evaluation.timeMs);
      if (!this.isTooFar(evaluation)) return;
      await sleep(checkIntervalOf(settings), signal);
      signal.throwIfAborted();
    }
  }
}
