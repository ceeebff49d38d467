import type { SerialQueue } from '@tandem/runtime/time';

import { USUAL_DELAY_MS } from '../schedule/delivery.ts';
import type { Horizon } from '../schedule/lane-clocks.ts';
import type { Senders } from '../schedule/senders.ts';
import type { Present } from './present.ts';
import type { SourceClock } from './source-clock.ts';
import type { SourceCommits } from './source-commits.ts';
import type { SourceEmitter } from './source-emitter.ts';
import type { SourceLead } from './source-lead.ts';
import type { SourceRules } from './source-rules.ts';

/** Another source partition of this instance. A check reads its senders to find requests that only it has seen. */
export interface SourcePeer {
  readonly senders: Senders;
}

interface SourceChecksOptions {
  readonly queue: SerialQueue;
  readonly rules: Pick<SourceRules, 'evaluator'>;
  readonly emitter: Pick<SourceEmitter, 'advance'>;
  readonly commits: Pick<SourceCommits, 'position' | 'catchUp'>;
  readonly clock: SourceClock;
  readonly lead: SourceLead;
  readonly present: Present;
  /** The running sources of this instance, this one among them. */
  readonly peers: ReadonlySet<SourcePeer>;
  /** Returns the number of the present tick. A tick has several checks. */
  readonly currentTick: () => number;
  readonly signal: AbortSignal;
}

/** Emits the evaluations that time alone makes due in a source, and now and then commits its offset. */
export class SourceChecks {
  readonly #options: SourceChecksOptions;
  #state: 'idle' | 'queued' = 'idle';
  #count = 0;
  #lastTick: number;
  /** Whether samples or watermarks have come since the last check. */
  #hasHeard = false;

  constructor(options: SourceChecksOptions) {
    this.#options = options;
    this.#lastTick = options.currentTick();
  }

  /** The number of checks so far. */
  get count(): number {
    return this.#count;
  }

  /** Notes samples or a watermark. */
  heard(): void {
    this.#options.clock.heard();
    this.#hasHeard = true;
  }

  /** Puts a check into the source's queue, unless one is there. */
  async request(): Promise<void> {
    if (this.#state === 'queued') return;
    this.#state = 'queued';
    await this.#options.queue.run(() => this.#check());
    this.#state = 'idle';
  }

  async #check(): Promise<void> {
    const { lead, commits, currentTick, signal } = this.#options;
    if (signal.aborted) return;
    if (lead.isLimiting) await lead.refresh();
    this.#count++;
    const isTick = currentTick() !== this.#lastTick;
    this.#lastTick = currentTick();
    await this.#letTimePass(isTick);
    if (isTick) await commits.catchUp();
  }

  /**
   * If the log confirms at 12:00:05 that nothing is on its way, the senders have been heard up to 12:00:05. Otherwise
   * the horizon stays at the arrival of the last record.
   */
  async #letTimePass(isTick: boolean): Promise<void> {
    const { rules, emitter, commits, clock, present, peers } = this.#options;
    const { evaluator } = rules;
    const { senders } = evaluator;
    const nowMs = present.now();
    const clockMs = clock.watermarkAt(nowMs);
    const nextRequests = senders.nextRequestsIn(
      Array.from(peers, (peer) => peer.senders),
      nowMs,
    );
    // Asking the log costs requests, so it is left to the ticks unless an evaluation waits for the answer.
    const isWanted =
      !this.#hasHeard && (isTick || nextRequests.size > 0 || evaluator.hasDue(clockMs, this.#horizonAt(nowMs)));
    const isConfirmed = isWanted && (await clock.confirm(commits.position, nowMs));
    this.#hasHeard = false;
    if (isConfirmed) {
      senders.reach(nowMs);
      senders.follow(nextRequests);
    }
    const horizon = this.#horizonAt(Math.min(nowMs, senders.horizonMs));
    const watermarkMs = isConfirmed ? clockMs : -Infinity;
    if (isConfirmed || evaluator.hasDue(watermarkMs, horizon))
      await emitter.advance(watermarkMs, commits.position - 1, horizon);
  }

  /** A new sender is expected to be as fast as the fastest that this instance knows. */
  #horizonAt(atMs: number): Horizon {
    const delays = Array.from(this.#options.peers, ({ senders }) => senders.shortestDelayMs);
    return { atMs, newcomerDelayMs: Math.min(USUAL_DELAY_MS, ...delays) };
  }
}
