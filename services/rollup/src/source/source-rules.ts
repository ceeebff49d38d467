import { lastRecordBefore } from '@tandem/log';
import { watermarkOf } from '@tandem/records';
import type { PlannedGroup } from '@tandem/rules/groups';
import type { SerialQueue } from '@tandem/runtime/time';

import { CLOCK_SKEW_MS } from '../records/read-body.ts';
import type { Waiting } from '../schedule/lane-clocks.ts';
import type { Senders } from '../schedule/senders.ts';
import { SourceEvaluator } from '../schedule/source-evaluator.ts';
import { replaySamples, type ReplaySource, replayWindows } from './load-samples.ts';
import type { Losses } from './losses.ts';
import type { SourceCommits } from './source-commits.ts';

/** A leaf that is over its limit has no room for some series, and only a replay brings those back. */
type RulesState =
  | { readonly kind: 'whole' }
  | { readonly kind: 'over-limit'; readonly sinceMs: number }
  | { readonly kind: 'reloading' };

interface SourceRulesOptions {
  readonly source: ReplaySource;
  readonly queue: SerialQueue;
  readonly commits: Readonly<Pick<SourceCommits, 'position' | 'kept'>>;
  readonly losses: Pick<Losses, 'lookForShortLog'>;
  readonly waiting: () => Waiting;
}

const WHOLE: RulesState = { kind: 'whole' };
/** Windows that were over a limit are read again after this long, or after twice the time that they reach back. */
const OVER_LIMIT_RETRY_MS = 600_000;

/** The rules that a source runs, and their windows. They change only inside the source's queue. */
export class SourceRules {
  readonly #options: SourceRulesOptions;
  #running: { readonly groups: readonly PlannedGroup[]; readonly evaluator: SourceEvaluator };
  #state = WHOLE;

  constructor(options: SourceRulesOptions, groups: readonly PlannedGroup[], evaluator: SourceEvaluator) {
    this.#options = options;
    this.#running = { groups, evaluator };
  }

  get evaluator(): SourceEvaluator {
    return this.#running.evaluator;
  }

  get senders(): Senders {
    return this.evaluator.senders;
  }

  get isEmpty(): boolean {
    return this.#running.groups.length === 0;
  }

  /**
   * Switches to other groups, if these are new. The old ones keep running while missing windows are read.
   *
   * @param checksLimits whether to look for leaves over their limit too, which visits every tenant
   */
  async follow(groups: readonly PlannedGroup[], checksLimits: boolean): Promise<void> {
    if (this.#state.kind === 'reloading') return;
    const isRetry = checksLimits && this.#isRetryDueAfterLook();
    if (groups === this.#running.groups && !isRetry) return;
    const before = this.#state;
    this.#state = { kind: 'reloading' };
    const keepsWindows = !isRetry && (await this.#switchInPlace(groups));
    if (!keepsWindows) await this.#replay(groups);
    this.#state = keepsWindows ? before : WHOLE;
  }

  #isRetryDueAfterLook(): boolean {
    const { windows } = this.evaluator;
    const nowMs = this.#options.source.present.now();
    const isOverLimit = [...windows.stages.values()].some((stage) => stage.isOverLimit);
    this.#state = stateAfterLook(this.#state, isOverLimit, nowMs);
    return isRetryDue(this.#state, nowMs, windows.reachMs);
  }

  /** Returns false, without switching, if the groups need windows that are not in memory. */
  #switchInPlace(groups: readonly PlannedGroup[]): Promise<boolean> {
    return this.#options.queue.run(() => {
      const { evaluator } = this;
      const hasWindows = evaluator.change(groups);
      if (hasWindows) this.#running = { groups, evaluator };
      return Promise.resolve(hasWindows);
    });
  }

  /** Reads the windows up to the present position beside the queue, and inside it only what has come meanwhile. */
  async #replay(groups: readonly PlannedGroup[]): Promise<void> {
    const { source, queue, commits, losses, waiting } = this.#options;
    const { topic, partition, signal } = source.claim;
    const evaluator = new SourceEvaluator(groups, { recorded: new Map() }, waiting, { memory: source.memory, signal });
    const { position } = commits;
    const last = await lastRecordBefore(source.log, { topic, partition, signal }, position);
    if (last !== undefined) await replayWindows(evaluator, last, source, watermarkOf(last.headers), commits.kept);
    await queue.run(async () => {
      await replaySamples(evaluator, { from: position, until: commits.position }, source);
      const fromMs = Math.min(last?.timestampMs ?? source.present.now(), commits.kept?.fromMs ?? Infinity);
      await losses.lookForShortLog(fromMs - CLOCK_SKEW_MS - evaluator.reachMs);
      signal.throwIfAborted();
      evaluator.takeOver(this.evaluator);
      this.#running = { groups, evaluator };
    });
  }
}

function stateAfterLook(state: RulesState, isOverLimit: boolean, nowMs: number): RulesState {
  if (!isOverLimit) return WHOLE;
  return state.kind === 'over-limit' ? state : { kind: 'over-limit', sinceMs: nowMs };
}

function isRetryDue(state: RulesState, nowMs: number, reachMs: number): boolean {
  return state.kind === 'over-limit' && nowMs - state.sinceMs >= Math.max(OVER_LIMIT_RETRY_MS, 2 * reachMs);
}
