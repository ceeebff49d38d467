import { Backoff, sleep, withTimeout } from '@tandem/runtime/time';

import { partitionKey, type TopicPartition } from '../../assignment.ts';
import { NO_SHARE, type MemberShare, type MemberStanding } from '../../handover.ts';
import { LogError } from '../../log-error.ts';
import type { JoinRequest, Membership } from '../../log.ts';
import type { StampedClaim } from '../../group/kept-claim.ts';
import { rebalance } from '../../group/rebalance.ts';
import { Tenures } from '../../group/tenures.ts';
import { Batcher } from '../wire/batcher.ts';
import { asLogError, BrokerError, isTransient } from '../wire/errors.ts';
import { FIRST_BACKOFF_MS } from '../wire/retry.ts';
import { ClaimRunner, type GroupContext } from './claim-runner.ts';
import { GroupClient, isEvicted, isRebalance } from './group-client.ts';

const MAX_BACKOFF_MS = 2000;
const MAX_HEARTBEAT_MS = 1500;
/** If LeaveGroup takes longer, the coordinator evicts the member after its session timeout. */
const LEAVE_TIMEOUT_MS = 3000;
const HANDOVER_POLL_MS = 100;

/**
 * A member of a Kafka consumer group. The group only assigns partitions. Claims read and commit offsets themselves,
 * fenced by their transactional ids. A rebalance does not interrupt claims whose partition stays with the member.
 */
export class GroupMembership implements Membership {
  readonly #context: GroupContext;
  readonly #request: JoinRequest;
  readonly #client: GroupClient;
  readonly #tenures: Tenures;
  readonly #runners = new Map<string, ClaimRunner>();
  /** Revoked handlers that are still running, by partition. The partition's next claim waits for them. */
  readonly #revoking = new Map<string, Promise<void>>();
  /** Claims that begin together share a heartbeat, because one for each could take longer than the session. */
  readonly #confirmations = new Batcher<TopicPartition, void>();
  readonly #leaving = new AbortController();
  readonly #stopped = new AbortController();
  readonly #loop: Promise<void>;
  #stable = false;
  /** The time at which the coordinator last confirmed the membership, in monotonic ms. */
  #confirmedAt = performance.now();
  #share: MemberShare | undefined;
  #role: MemberStanding['role'];
  /** Ends the pause between two heartbeats. */
  #pause = new AbortController();
  #wasCutOff = false;
  /** Until this time (monotonic ms), the member takes no partition that it has no state for. */
  #othersBackAt = -Infinity;
  #handedOver: Promise<void> | undefined;
  #left: Promise<void> | undefined;

  constructor(context: GroupContext, request: JoinRequest) {
    this.#context = context;
    this.#request = request;
    const { cluster, offsets, session, timeoutMs } = context;
    const timeouts = { session, requestTimeoutMs: timeoutMs };
    this.#client = new GroupClient(cluster, offsets, request, timeouts);
    this.#tenures = new Tenures(request);
    this.#role = request.warmUp === undefined ? 'cold' : 'warming';
    this.#loop = this.#run();
  }

  assignment(): readonly TopicPartition[] {
    return [...this.#runners.values()].filter((runner) => runner.holding).map((runner) => runner.source);
  }

  isSettled(): boolean {
    return this.#share?.upcoming.length === 0 && this.assignment().length === this.#share.assigned.length;
  }

  #isStopped(): boolean {
    return this.#stopped.signal.aborted;
  }

  async #run(): Promise<void> {
    const backoff = new Backoff({ firstMs: FIRST_BACKOFF_MS, maxMs: MAX_BACKOFF_MS });
    let isAsked = false;
    while (!this.#isStopped()) {
      // The coordinator waits one session timeout for a member that it asks to rejoin. After a failure, there may be less.
      const graceMs = this.#context.session.ms / 2;
      try {
        const standing = this.#standing();
        const join = (): Promise<void> => this.#joinOnce(standing);
        await (isAsked ? rebalance(this.#request, graceMs, join) : join());
        backoff.reset();
        await this.#heartbeatLoop(standing);
      } catch (error) {
        if (this.#isStopped()) break;
        isAsked = isRebalance(error);
        await this.#recover(error, backoff);
      }
    }
  }

  #standing(): MemberStanding {
    const expected = this.#tenures.all.filter((source) => !this.#runners.has(partitionKey(source)));
    return { role: this.#role, expected, warm: this.#tenures.warm };
  }

  async #joinOnce(standing: MemberStanding): Promise<void> {
    if (this.#isStopped()) return;
    this.#stable = false;
    const owned = [...this.#runners.values()].map((runner) => runner.source);
    const share = await this.#client.join(owned, standing);
    this.#confirmedAt = performance.now();
    this.#stable = true;
    this.#share = share;
    // After an outage of the brokers, the first member to return is given all partitions. The others still have the
    // state of theirs, which its first commit would make useless. So they get one session to return.
    if (this.#wasCutOff) this.#othersBackAt = this.#confirmedAt + this.#context.session.ms;
    this.#wasCutOff = false;
    this.#followShare();
  }

  #followShare(): void {
    if (this.#leaving.signal.aborted) return;
    const { assigned: all, upcoming } = this.#share ?? NO_SHARE;
    const assigned = all.filter((source) => this.#tenures.has(source) || performance.now() >= this.#othersBackAt);
    this.#tenures.follow({ assigned, upcoming });
    this.#reconcile(assigned);
  }

  /** Sends heartbeats until stopped, or until the member has news for the group. A rebalance surfaces as an error. */
  async #heartbeatLoop(told: MemberStanding): Promise<void> {
    const intervalMs = Math.min(MAX_HEARTBEAT_MS, this.#context.session.ms / 4);
    const toldWarm = new Set(told.warm.map(partitionKey));
    const hasWarmed = (): boolean => this.#tenures.warm.some((source) => !toldWarm.has(partitionKey(source)));
    while (!this.#isStopped() && this.#role === told.role) {
      // A rebalance holds up the claims that the one before has begun, so even a warm partition waits for this pause.
      this.#pause = new AbortController();
      await sleep(intervalMs, this.#pause.signal);
      if (this.#isStopped() || hasWarmed()) return;
      await this.#heartbeat();
      this.#followShare();
    }
  }

  async #heartbeat(): Promise<void> {
    const sentAt = performance.now();
    await this.#client.heartbeat();
    this.#confirmedAt = sentAt;
  }

  async #recover(error: unknown, backoff: Backoff): Promise<void> {
    this.#stable = false;
    if (isRebalance(error)) return;
    this.#wasCutOff = this.#tenures.all.length > 0;
    const silentMs = performance.now() - this.#confirmedAt;
    const lost = isEvicted(error) || silentMs > this.#context.session.ms;
    if (lost) this.#reconcile([]);
    if (!(error instanceof BrokerError) || error.transient) this.#client.reset();
    // A coordinator move or restart is routine unless it takes longer than the session timeout.
    if (lost || !isTransient(error)) this.#report(asLogError(error, `join or stay in group "${this.#request.group}"`));
    await sleep(backoff.next(), this.#stopped.signal);
  }

  #report(error: LogError): void {
    const { group, onError } = this.#request;
    this.#context.logger.warn({ group, cause: error.message }, 'Membership interrupted');
    onError?.(error);
  }

  /** Starts and revokes claims to match the assignment, leaving the others running. */
  #reconcile(assigned: readonly TopicPartition[]): void {
    const desired = new Map(assigned.map((source) => [partitionKey(source), source]));
    for (const [key, runner] of this.#runners) {
      if (desired.has(key)) continue;
      this.#runners.delete(key);
      runner.revoke();
      const ended = runner.ended.finally(() => {
        if (this.#revoking.get(key) === ended) this.#revoking.delete(key);
      });
      this.#revoking.set(key, ended);
    }
    for (const [key, source] of desired) {
      if (!this.#runners.has(key)) this.#runners.set(key, this.#runner(source));
    }
  }

  #runner(source: TopicPartition): ClaimRunner {
    const context = {
      ...this.#context,
      request: this.#request,
      hold: (claim: StampedClaim) => this.#tenures.hold(claim),
      confirm: (claimed: TopicPartition) => this.#confirm(claimed),
    };
    return new ClaimRunner(source, context, this.#revoking.get(partitionKey(source)) ?? Promise.resolve());
  }

  /**
   * An evicted member must not fence the partition's new owner. It therefore checks with the coordinator just before
   * fencing, and never fences during a rebalance.
   */
  async #confirm(source: TopicPartition): Promise<void> {
    // A heartbeat must not wait behind a JoinGroup, which may have been sent while the claims gathered.
    const ask = (): Promise<void> => (this.#stable ? this.#heartbeat() : Promise.resolve());
    if (this.#stable) await this.#confirmations.ask('', source, ask).catch(expectMember);
    const silentMs = performance.now() - this.#confirmedAt;
    const assigned = this.#runners.has(partitionKey(source));
    if (!assigned || !this.#stable || silentMs > this.#context.session.ms) throw rebalancing();
  }

  handOver(): Promise<void> {
    this.#handedOver ??= this.#handOver();
    return this.#handedOver;
  }

  async #handOver(): Promise<void> {
    const { session, handoverTimeoutMs, logger } = this.#context;
    const { group } = this.#request;
    // A rebalance can take one session. If the coordinator is silent for much longer, it hangs.
    const isHeard = (): boolean => performance.now() - this.#confirmedAt < 2 * session.ms;
    const isWorthWaiting = (): boolean => this.#runners.size > 0 && this.#share?.hasHeir === true && isHeard();
    if (this.#role === 'cold' || handoverTimeoutMs === 0 || this.#share?.hasHeir !== true) return;
    logger.info({ group, partitions: this.#runners.size }, 'Going on until other members have warmed up');
    this.#role = 'leaving';
    this.#pause.abort();
    const untilMs = performance.now() + handoverTimeoutMs;
    while (isWorthWaiting() && performance.now() < untilMs) await sleep(HANDOVER_POLL_MS, this.#leaving.signal);
    if (!isWorthWaiting()) return;
    const fields = { group, partitions: this.#runners.size };
    logger.warn(fields, 'No other member has warmed up within the handover timeout, so these partitions pause');
  }

  leave(): Promise<void> {
    this.#left ??= this.#leave();
    return this.#left;
  }

  /** Heartbeats continue until the handlers return, so that no other member starts early. */
  async #leave(): Promise<void> {
    this.#leaving.abort();
    this.#reconcile([]);
    await Promise.all([...this.#revoking.values(), this.#tenures.end()]);
    this.#stopped.abort();
    this.#pause.abort();
    // This cancels a blocked JoinGroup or SyncGroup request.
    this.#client.close();
    await this.#loop;
    const sending = this.#client.leave().catch(() => undefined);
    await withTimeout(sending, LEAVE_TIMEOUT_MS, () => undefined);
    this.#client.close();
  }
}

function expectMember(error: unknown): never {
  throw isRebalance(error) || isEvicted(error) ? rebalancing() : error;
}

/** The error is transient, because the next assignment either confirms or revokes the partition. */
function rebalancing(): LogError {
  return new LogError('unavailable', 'the group is rebalancing');
}
