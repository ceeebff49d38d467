import { setImmediate as nextTurn } from 'node:timers/promises';

import { isEvaluation } from '@tandem/rules/groups';

import type { LongWindows } from '../long-windows/long-windows.ts';
import type { Horizon, Waiting } from '../schedule/lane-clocks.ts';
import type { SenderName } from '../schedule/sender-clock.ts';
import type { DueEvaluation } from '../schedule/source-evaluator.ts';
import { noteLacking } from './incomplete.ts';
import { keptOf } from './kept-windows.ts';
import type { Losses } from './losses.ts';
import type { Present } from './present.ts';
import type { SourceCommits } from './source-commits.ts';
import type { SourceLead } from './source-lead.ts';
import type { SourceObserver } from './source-observer.ts';
import type { SourceRules } from './source-rules.ts';

interface SourceEmitterOptions {
  /** The source's own partition, and the name and partition count of `partials`. */
  readonly destination: { readonly source: number; readonly topic: string; readonly partitions: number };
  readonly rules: Pick<SourceRules, 'evaluator'>;
  readonly commits: SourceCommits;
  readonly lead: SourceLead;
  readonly longWindows: LongWindows;
  readonly losses: Pick<Losses, 'of'>;
  readonly present: Present;
  readonly observer: SourceObserver;
  readonly isEphemeral: (name: SenderName) => boolean;
  readonly waiting: () => Waiting;
  /** When the source got its claim, Unix ms. */
  readonly startedAtMs: number;
  /** Aborts when any work of the source has failed. */
  readonly failed: AbortSignal;
}

/** Runs the evaluations that are due in a source, and commits their partials. */
export class SourceEmitter {
  readonly #options: SourceEmitterOptions;
  /**
   * Aborts if an advance ends before its last evaluation. The schedule has passed those by then, so the next partials
   * would tell the merge stage that they had been sent.
   */
  readonly #interrupted = new AbortController();
  #reachedMs: number;

  /** @param reachedMs the latest time that earlier owners have evaluated */
  constructor(options: SourceEmitterOptions, reachedMs: number) {
    this.#options = options;
    this.#reachedMs = reachedMs;
  }

  /** The latest time that has been evaluated, Unix ms. */
  get reachedMs(): number {
    return this.#reachedMs;
  }

  /** Emits what a watermark or a horizon makes due. If this is interrupted, reading resumes at the offset `at`. */
  async advance(watermarkMs: number, at: number, horizon?: Horizon): Promise<void> {
    this.#interrupted.signal.throwIfAborted();
    try {
      await this.#advance(watermarkMs, at, horizon);
    } catch (error) {
      this.#interrupted.abort(error);
      throw error;
    }
  }

  async #advance(watermarkMs: number, at: number, horizon: Horizon | undefined): Promise<void> {
    const { rules, commits, observer, present, waiting } = this.#options;
    const { evaluator } = rules;
    const nowMs = present.now();
    let hasEmitted = false;
    for (const due of evaluator.advance(watermarkMs, horizon)) {
      hasEmitted = true;
      await this.#emit(due, nowMs);
    }
    for (const [group, evaluations] of evaluator.takeSkipped()) observer.skipped(group, evaluations);
    for (const sender of evaluator.senders.pass(watermarkMs, waiting().stopMs)) observer.forgotten(sender);
    const { keptFromMs } = evaluator;
    if (hasEmitted) await commits.through(at, keptFromMs === undefined ? commits.kept : keptOf(keptFromMs));
    observer.progress(evaluator.windows.series);
  }

  async #emit(due: DueEvaluation, nowMs: number): Promise<void> {
    const { destination, rules, commits, lead, longWindows, losses, observer, startedAtMs, failed } = this.#options;
    const { senders, windows } = rules.evaluator;
    const { group, timeMs, position, since, isContinuation, waits } = due;
    failed.throwIfAborted();
    this.#reachedMs = Math.max(this.#reachedMs, timeMs);
    if (lead.isTooFar(due)) {
      await commits.midway();
      await lead.waitFor(due);
    }
    await longWindows.prepare(windows, due);
    const dueMs = timeMs + group.group.queryOffsetMs;
    const isPrompt = dueMs >= startedAtMs && senders.isPrompt(due.senders, due.linked.groups, dueMs, nowMs);
    const step = {
      ...destination,
      position,
      since,
      isContinuation,
      waits,
      isChanging: due.linked.isChanging,
      lost: losses.of(due, due.senders),
      dueAtMs: isPrompt ? nowMs : undefined,
    };
    await commits.outbox.add(due.run(), step, () => commits.midway());
    for (const sender of isEvaluation(group, timeMs) ? noteLacking(due, this.#options.isEphemeral) : [])
      observer.incomplete(sender);
    // Either way, other partitions get their turn between evaluations.
    await (commits.outbox.isFull ? commits.midway() : nextTurn());
  }
}
