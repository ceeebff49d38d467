import {
  type Claim,
  claimStatusOf,
  isUncertain,
  type NotificationTarget,
  type TargetState,
} from '@tandem/alertmanager';
import { CANCELLED, type Clock, sleep } from '@tandem/runtime/time';

import type { NotificationLog } from '../nflog/notification-log.ts';

/** The next instance takes over this long after the last sign of life from a sender. */
const CLAIM_MS = 12_000;
const RENEW_MS = 3000;

export interface ClaimContext {
  readonly log: NotificationLog;
  readonly clock: Clock;
  /** The instance name, which is written into its claims. */
  readonly owner: string;
  readonly newClaimId: () => string;
}

/** One flush's claim on its target. The first claim in the log wins, so only the next read shows whether this one did. */
export class OwnClaim {
  readonly #target: NotificationTarget;
  readonly #context: ClaimContext;
  #claim: Pick<Claim, 'owner' | 'id'> | undefined;
  #isUncertain = false;

  constructor(target: NotificationTarget, context: ClaimContext) {
    this.#target = target;
    this.#context = context;
  }

  /** The claim that may be in the log. */
  get current(): Pick<Claim, 'owner' | 'id'> | undefined {
    return this.#claim;
  }

  statusIn(state: TargetState): ReturnType<typeof claimStatusOf> {
    return claimStatusOf(state, this.#claim?.id, this.#context.clock.now());
  }

  /** Checks for another unfinished claim, whose owner may have sent. That is remembered once this one has replaced it. */
  followsUnfinished(state: TargetState): boolean {
    const isOwn = state.claim !== undefined && state.claim.id === this.#claim?.id;
    if (!isOwn) this.#isUncertain = isUncertain(state);
    return this.#isUncertain;
  }

  /** Makes or renews the claim. Returns false if the log is unavailable. */
  append(forMs = CLAIM_MS): Promise<boolean> {
    const { log, owner, newClaimId } = this.#context;
    this.#claim ??= { owner, id: newClaimId() };
    return log.claim(this.#target, this.#claim, forMs);
  }

  /** Renews the claim, if there is one, while the work lasts. After `maxMs` it expires all the same. */
  async keptDuring<Result>(work: Promise<Result>, maxMs = Infinity): Promise<Result> {
    const done = new AbortController();
    const renewing = this.#renew(this.#context.clock.now() + maxMs, done.signal);
    try {
      return await work;
    } finally {
      done.abort(CANCELLED);
      await renewing;
    }
  }

  /** Lets others send. A claim that has replaced an unfinished one expires instead, which preserves the uncertainty. */
  async giveUp(): Promise<void> {
    if (this.#claim === undefined) return;
    if (this.#isUncertain) {
      await this.append(0);
      return;
    }
    await this.#context.log.release(this.#target, this.#claim);
    this.#claim = undefined;
  }

  async #renew(untilMs: number, signal: AbortSignal): Promise<void> {
    const { clock } = this.#context;
    while (this.#claim !== undefined && (await sleep(RENEW_MS, signal, clock)) && clock.now() < untilMs) {
      await this.append(Math.min(CLAIM_MS, untilMs - clock.now()));
    }
  }
}
