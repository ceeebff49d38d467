import { compress, encode } from '@tandem/remote-write';
import { backoffMs, sleep } from '@tandem/runtime/time';

import type { Target } from '../config/target.ts';
import type { PartitionObserver, WriteClient } from '../observer.ts';
import type { Body } from '../prepare/preparer.ts';
import { isOutage } from '../stores/outages.ts';
import type { Outcome } from '../transport/transport.ts';
import { confirmed, type FailedAttempt, type Refusal, unexplained, type Verdict, verdictOf } from '../verdict.ts';
import { afterFailure, afterProbe, type Content, isStuck, type RequestFailure } from './after-failure.ts';
import { InterruptedError } from './concurrently.ts';
import { oneSampleOf } from './divide.ts';
import type { RateLimit } from './rate-limit.ts';
import type { SetAside } from './set-aside.ts';
import type { TargetLimits } from './target-limits.ts';

/** Whose trouble a failure seems to be. A slow tenant has kept the others waiting for that answer alone. */
export type Blame = 'data' | 'tenant' | 'slow-tenant' | 'target';

export interface DeliveryOptions {
  readonly target: Omit<Target, 'transport'>;
  readonly sender: WriteClient;
  readonly limits: TargetLimits;
  readonly rate?: Pick<RateLimit, 'pass'> | undefined;
  readonly aside: SetAside;
  readonly observer: PartitionObserver;
  readonly lane?: {
    /** Whether other tenants wait for this lane, so that it matters who is to blame. */
    readonly holdsOthers: boolean;
    readonly waits: (tenant: string | undefined, attempt: FailedAttempt, waitMs: number, blame: Blame) => void;
    readonly floods: (tenant: string) => void;
  };
  /** Prevents retries, but lets first attempts go on so that a round can finish. */
  readonly stopping: AbortSignal;
  /** Aborts the current attempt and prevents all others. */
  readonly abandon: AbortSignal;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** A request keeps failing, and its halves may pass. It has a status if series can be the cause and a rate limit cannot. */
export type Setback = Refusal | { readonly kind: 'stuck'; readonly status: number | undefined };

/** What waits in the round and behind it. */
interface Unsent {
  /** Returns a tenant's samples in order. */
  readonly bodies: (tenant: string | undefined) => readonly Body[];
  readonly tenants: () => readonly (string | undefined)[];
  /** Whether reading has paused, so that there may be more. */
  readonly isFull: () => boolean;
}

/** After a failure that took this long, the other tenants cannot wait for further ones. */
const SLOW_MS = 1000;
/** After a probe has failed too, the round tries no other for a tenth of the time that it has failed, or this long. */
const MAX_PAUSE_MS = 30_000;
/** A 429, a 401 or 403 and a wrong route are mostly about one tenant, so they need no probe either. */
const TENANT_REASONS: ReadonlySet<FailedAttempt['reason']> = new Set(['throttled', 'not-accepted', 'misconfigured']);

/**
 * Sends the requests of one tenant in one round, and finds who is to blame for a failure. Whatever the status, data is
 * to blame only while other data gets through. The probe for that is a single sample, which the target also gets in
 * its usual request. The first must be new to the target, because one that can store nothing may still accept a repeat.
 */
export class Delivery {
  /** The tenant that requests name, if any. */
  readonly tenant: string | undefined;
  readonly #options: DeliveryOptions;
  readonly #unsent: Unsent;
  /** Whether the target has shown that it does not refuse everything. */
  #isWorking = false;
  /** New samples that the target has accepted since the first failure. */
  #passed: Body | undefined;
  #firstFailedAtMs = Infinity;
  #mayHaveRepeated = false;
  #pause = { atMs: 0, forMs: 0 };

  constructor(tenant: string | undefined, unsent: Unsent, options: DeliveryOptions) {
    this.tenant = tenant;
    this.#unsent = unsent;
    this.#options = options;
  }

  /** Whether an attempt has failed that the target may have stored all the same. */
  get mayHaveRepeated(): boolean {
    return this.#mayHaveRepeated;
  }

  get hadRetries(): boolean {
    return this.#firstFailedAtMs < Infinity;
  }

  /**
   * Retries until the target accepts the body, or the body is to blame. There is no limit, because the log holds the rest.
   *
   * @throws {InterruptedError}
   */
  async send(request: Body, content: Content): Promise<Setback | 'accepted' | 'accepted-late'> {
    const { target, limits, rate, aside, observer, stopping, abandon, now } = this.#options;
    const policy = { firstMs: target.queue.minBackoffMs, maxMs: target.queue.maxBackoffMs };
    let proofs = 0;
    let failures = 0;
    try {
      for (let attempt = 0; !abandon.aborted && (attempt === 0 || !stopping.aborted); attempt++) {
        if (rate !== undefined && !(await rate.pass(request.samples, stopping))) break;
        const sentAtMs = now();
        const outcome = await this.#post(request, this.tenant, attempt);
        const isSlow = now() - sentAtMs >= SLOW_MS;
        const verdict = await this.#verdictOf(request, outcome);
        if (verdict.kind === 'accepted') return attempt === 0 ? 'accepted' : 'accepted-late';
        if (verdict.kind !== 'retry') return verdict;
        const { reason, message, retryAfterMs = 0, isUnsent = false } = verdict.attempt;
        this.#mayHaveRepeated ||= !isUnsent;
        // Known words and a `Retry-After` are taken at their word. A proxy gives the status of an outage to a large
        // request too, so that counts only when the request is not divided any more.
        const isExplained =
          verdict.isKnown || retryAfterMs > 0 || ((content === 'last' || content === 'aside') && isOutage(outcome));
        const status = isExplained ? undefined : verdict.attempt.status;
        const failure: RequestFailure = {
          content,
          samples: request.samples,
          attempts: attempt + 1,
          reason,
          answer: this.#answerOf(outcome, status),
          sinceAcceptedMs: now() - (limits.accepted[0]?.atMs ?? 0),
        };
        const first = afterFailure(failure);
        proofs = first === 'probe' ? await this.#prove(proofs) : 0;
        const reaction = first === 'probe' ? afterProbe(failure, proofs) : first;
        if (reaction === 'repeat') continue;
        if (reaction === 'give-up') {
          if (status !== undefined) aside.proven.add(status);
          return unexplained(request, `HTTP ${status}: ${message}, while it takes other samples`);
        }
        const stuck: Setback = { kind: 'stuck', status: reason === 'throttled' ? undefined : status };
        if (reaction === 'divide') return stuck;
        const blame = proofs > 0 ? 'data' : await this.#blameFor(verdict.attempt, isStuck(failure) || isSlow);
        failures++;
        const waitMs = backoffMs(proofs || failures, policy);
        await this.#wait(verdict.attempt, failures, waitMs, blame === 'tenant' && isSlow ? 'slow-tenant' : blame);
        if (reaction === 'wait-and-divide' && !stopping.aborted) return stuck;
      }
    } finally {
      if (failures > 0) observer.settled();
    }
    throw new InterruptedError('cannot deliver a request: forwarding has stopped');
  }

  async #verdictOf(request: Body, outcome: Outcome): Promise<Verdict> {
    const { target, limits } = this.#options;
    let verdict = verdictOf(request, outcome, target.queue.retriesOn429);
    if (verdict.kind === 'accepted' && request.samples > 0) {
      if (this.hadRetries) this.#passed = request;
      limits.noteAccepted(this.tenant, request);
    }
    if (verdict.kind === 'retry' || (verdict.kind !== 'accepted' && verdict.isKnown)) return verdict;
    if (verdict.kind !== 'accepted' && !this.#isWorking) {
      const empty = { ...request, body: compress(encode(request.protocol, [])) };
      verdict = confirmed(verdict, outcome, await this.#post(empty, this.tenant));
    }
    this.#isWorking ||= verdict.kind !== 'retry';
    return verdict;
  }

  /** @param status the answer's status, if nothing explains it */
  #answerOf(outcome: Outcome, status: number | undefined): RequestFailure['answer'] {
    if (status !== undefined) return this.#options.aside.proven.has(status) ? 'proven' : 'unexplained';
    if (outcome.outcome !== 'retry' || outcome.isPlain === true || outcome.status !== undefined) return 'explained';
    return outcome.isUnsent === true ? 'unsent' : 'none';
  }

  /** Returns one more proof if the target takes other data, and otherwise none. */
  async #prove(proofs: number): Promise<number> {
    // Every other proof takes two probes, or a balancer with a dead backend could fail this request alone.
    const passes = (await this.#takesOtherData()) && (proofs % 2 === 0 || (await this.#takesOtherData()));
    return passes ? proofs + 1 : 0;
  }

  async #takesOtherData(): Promise<boolean> {
    const { limits, aside, now } = this.#options;
    if (now() - this.#pause.atMs < this.#pause.forMs) return false;
    const latest = limits.accepted.find(({ tenant }) => tenant === this.tenant);
    if (latest !== undefined && latest.atMs > this.#firstFailedAtMs) this.#passed ??= latest.body;
    const isRepeat = this.#passed !== undefined;
    const bodies = this.#passed === undefined ? this.#unsent.bodies(this.tenant) : [this.#passed];
    let sample = oneSampleOf(bodies, aside.pick(), isRepeat ? 'last' : 'first');
    let outcome = sample && (await this.#post(sample, this.tenant)).outcome;
    // Behind a long run of bad data nothing new is in sight, so an earlier sample has to do.
    if (outcome === 'retry' && latest !== undefined && this.#unsent.isFull()) {
      sample = oneSampleOf([latest.body], aside.pick(), 'last');
      outcome = sample && (await this.#post(sample, this.tenant)).outcome;
    }
    // A target that refuses a repeat for its content is at work too.
    const passes = outcome === 'delivered' || (isRepeat && outcome === 'refused');
    this.#passed = passes ? (this.#passed ?? sample) : undefined;
    if (!passes) this.#pause = { atMs: now(), forMs: Math.min(MAX_PAUSE_MS, (now() - this.#firstFailedAtMs) / 10) };
    return passes;
  }

  async #blameFor({ reason, isPlain }: FailedAttempt, isDue: boolean): Promise<Blame> {
    const { lane, limits, aside } = this.#options;
    if (TENANT_REASONS.has(reason)) return 'tenant';
    if (!isDue || isPlain === true || reason === 'network' || lane?.holdsOthers !== true) return 'target';
    const takes = async (
      tenant: string | undefined,
      bodies: readonly Body[],
      which: 'first' | 'last',
    ): Promise<boolean> => {
      const sample = oneSampleOf(bodies, aside.pick(), which);
      return sample !== undefined && (await this.#post(sample, tenant)).outcome !== 'retry';
    };
    const known = limits.accepted.find(({ tenant }) => tenant !== this.tenant);
    if (known !== undefined && (await takes(known.tenant, [known.body], 'last'))) return 'tenant';
    const others = this.#unsent.tenants().filter((tenant) => tenant !== this.tenant);
    const other = others[Math.floor(aside.pick() * others.length)];
    return other !== undefined && (await takes(other, this.#unsent.bodies(other), 'first')) ? 'tenant' : 'target';
  }

  /** A request that is no attempt is a probe, which only helps to interpret the answer to another. */
  #post({ body, protocol }: Body, tenant: string | undefined, attempt?: number): Promise<Outcome> {
    const { sender, observer, abandon: signal } = this.#options;
    if (attempt === undefined) observer.probed();
    return sender.send({ body, protocol, tenant, attempt: attempt ?? 0, signal });
  }

  async #wait(failed: FailedAttempt, failures: number, defaultMs: number, blame: Blame): Promise<void> {
    const { target, observer, lane, stopping, now } = this.#options;
    const { retryAfterMs = 0, message } = failed;
    const askedMs = Math.min(retryAfterMs, target.maxRetryAfterMs);
    const note = askedMs < retryAfterMs ? `; max_retry_after limits the wait to ${askedMs / 1000}s` : '';
    const attempt = { ...failed, message: message + note };
    this.#firstFailedAtMs = Math.min(this.#firstFailedAtMs, now());
    observer.retry(attempt, failures);
    lane?.waits(this.tenant, attempt, askedMs || defaultMs, blame);
    await sleep(askedMs || defaultMs, stopping);
  }
}
