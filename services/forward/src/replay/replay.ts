import { once } from 'node:events';

import { type Claim, firstRecordFrom, LogError, type LogRecord } from '@tandem/log';
import { sleep } from '@tandem/runtime/time';

import type { PacedPosition } from '../queue/heads.ts';
import { Pace } from '../queue/pace.ts';
import { isSelected, type ReplayPlan, type ReplayRange } from './replay-plan.ts';
import { stateRecord } from './replay-state.ts';
import { type ResendContext, Resender } from './resender.ts';

export interface ReplayProgress {
  /** Offsets that have been read, including those of earlier runs. */
  readonly done: number;
  readonly total: number;
  /** Samples that the target accepted in this run. */
  readonly samples: number;
  /** Records that this run wrote to `rejects`. */
  readonly rejects: number;
  /** Offsets that retention removed while the replay was under way. */
  readonly lost: number;
}

export interface ReplayResult extends ReplayProgress {
  readonly finished: boolean;
}

const CLAIM_POLL_MS = 200;

/** Runs a planned replay until it has finished or the context's signal aborts. */
export function replay(
  context: ResendContext,
  plan: ReplayPlan,
  onProgress: (progress: ReplayProgress) => void,
): Promise<ReplayResult> {
  return new Replayer(context, plan, onProgress).run();
}

interface Cursor extends ReplayRange {
  position: number;
  claim?: Claim;
  /** The progress that was last committed, with its position. */
  committed?: Pick<Claim, 'position' | 'progress'>;
}

class Replayer {
  readonly #context: ResendContext;
  readonly #plan: ReplayPlan;
  readonly #onProgress: (progress: ReplayProgress) => void;
  readonly #cursors: readonly Cursor[];
  readonly #resender: Resender;
  readonly #failed = new AbortController();
  #rejects = 0;

  constructor(context: ResendContext, plan: ReplayPlan, onProgress: (progress: ReplayProgress) => void) {
    this.#context = { ...context, signal: AbortSignal.any([context.signal, this.#failed.signal]) };
    this.#plan = plan;
    this.#onProgress = onProgress;
    this.#cursors = plan.ranges.map((range) => ({ ...range }));
    this.#resender = new Resender(this.#context, plan.request.target, plan.targetId);
  }

  async run(): Promise<ReplayResult> {
    const { log, signal } = this.#context;
    const { state, group } = this.#plan;
    await log.append([stateRecord(this.#context, state)]);
    this.#onProgress(await this.#progress());
    const membership = await log.join({
      group,
      topics: [...new Set(this.#cursors.map(({ topic }) => topic))],
      onClaim: (claim) => this.#hold(claim),
      onError: (error) => this.#interrupted(error),
    });
    try {
      // A series can change its partition between layouts, so each layout is finished before the next begins.
      for (const layout of this.#cursors[0]?.layoutStarts.keys() ?? []) await this.#sendLayout(layout);
    } catch (error) {
      if (!signal.aborted) this.#failed.abort(error);
    }
    await this.#resender.close();
    await membership.leave();
    this.#failed.signal.throwIfAborted();
    const finished = this.#cursors.every(({ position, until }) => position >= until);
    if (finished) await log.append([stateRecord(this.#context, { ...state, finished })]);
    return { ...(await this.#progress()), finished };
  }

  async #progress(): Promise<ReplayProgress> {
    return {
      done: this.#cursors.reduce((sum, { from, position, until }) => sum + Math.min(position, until) - from, 0),
      total: this.#cursors.reduce((sum, { from, until }) => sum + until - from, 0),
      rejects: this.#rejects,
      ...(await this.#resender.totals()),
    };
  }

  async #hold(claim: Claim): Promise<void> {
    const cursor = this.#cursors.find(({ topic, partition }) => topic === claim.topic && partition === claim.partition);
    if (cursor !== undefined) {
      await this.#followGroup(cursor);
      cursor.claim = claim;
      cursor.committed = claim;
    }
    if (!claim.signal.aborted) await once(claim.signal, 'abort');
  }

  /** Picks up the progress of another process that runs the same replay. */
  async #followGroup(cursor: Cursor): Promise<void> {
    const committed = await this.#context.log.committed(this.#plan.group, cursor.topic, cursor.partition);
    cursor.position = Math.max(cursor.position, committed ?? 0);
  }

  #interrupted(error: unknown): void {
    if (error instanceof LogError && (error.retryable || error.reason === 'fenced'))
      this.#context.logger.warn({ error }, 'replay interrupted; resuming from the committed position');
    else this.#failed.abort(error);
  }

  async #sendLayout(layout: number): Promise<void> {
    const isLast = this.#cursors.every(({ layoutStarts }) => layout + 1 >= layoutStarts.length);
    // A topic that layouts do not affect is sent with the last one, so that it does not run ahead of the others.
    const endOf = ({ from, until, layoutStarts }: Cursor): number =>
      Math.min(until, layoutStarts[layout + 1] ?? (isLast ? until : from));
    const positionOf = (cursor: Cursor): PacedPosition => {
      const { topic, partition, position: offset, layoutStarts, claim } = cursor;
      const mayBeOutdated = claim?.signal.aborted !== false && offset < (layoutStarts.at(-1) ?? 0);
      return { topic, partition, offset, until: endOf(cursor), mayBeOutdated };
    };
    const positions = (): Promise<PacedPosition[]> => Promise.resolve(this.#cursors.map(positionOf));
    const pace = new Pace({ ...this.#context, target: this.#plan.request.target, positions });
    await Promise.all(this.#cursors.map((cursor) => this.#advance(cursor, endOf(cursor), pace)));
  }

  #nextRecord({ topic, partition, position: from }: Cursor, until: number): Promise<LogRecord | undefined> {
    const { log, signal } = this.#context;
    return firstRecordFrom(log, { topic, partition, withMoved: true, signal }, { from, until });
  }

  async #advance(cursor: Cursor, until: number, pace: Pace): Promise<void> {
    const { signal } = this.#context;
    while (cursor.position < until && !signal.aborted) {
      try {
        if (cursor.claim?.signal.aborted === false) await this.#send(cursor, cursor.claim, until, pace);
        else await this.#followGroup(cursor);
      } catch (error) {
        this.#interrupted(error);
      }
      if (cursor.position < until) await sleep(CLAIM_POLL_MS, signal);
    }
  }

  async #send(cursor: Cursor, claim: Claim, until: number, pace: Pace): Promise<void> {
    const { topic, partition, position, layoutStarts, committed } = cursor;
    const commit: Claim['commit'] = async (next, rejects = [], progress) => {
      const state = { ...this.#plan.state, positions: { [`${topic}/${partition}`]: next } };
      const movesInPastLayout = next !== cursor.position && next < (layoutStarts.at(-1) ?? 0);
      await claim.commit(next, movesInPastLayout ? [...rejects, stateRecord(this.#context, state)] : rejects, progress);
      cursor.position = next;
      cursor.committed = { position: next, progress };
      this.#rejects += rejects.length;
      this.#onProgress(await this.#progress());
    };
    const selection = { until, pace, filter: (record: LogRecord) => isSelected(this.#plan, record) };
    const progress = committed?.position === position ? committed.progress : undefined;
    await this.#resender.forwarder.forwardClaim(
      { topic, partition, position, progress, signal: claim.signal, commit },
      selection,
    );
    if (cursor.position >= until || claim.signal.aborted || this.#context.signal.aborted) return;
    // The range can end in offsets that hold no records.
    if ((await this.#nextRecord(cursor, until)) === undefined) await commit(until);
  }
}
