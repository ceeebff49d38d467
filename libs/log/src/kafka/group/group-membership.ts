import { Backoff, sleep, withTimeout } from '@tandem/runtime/time';

import { partitionKey, type TopicPartition } from '../../assignment.ts';
import { LogError } from '../../log-error.ts';
import type { JoinRequest, Membership } from '../../log.ts';
import { rebalance } from '../../group/rebalance.ts';
import { asLogError, BrokerError, isTransient } from '../wire/errors.ts';
import { FIRST_BACKOFF_MS } from '../wire/retry.ts';
import { ClaimRunner, type GroupContext } from './claim-runner.ts';
import { GroupClient, isEvicted, isRebalance } from './group-client.ts';

const MAX_BACKOFF_MS = 2000;
const MAX_HEARTBEAT_MS = 1500;
/** If LeaveGroup takes longer, the coordinator evicts the member after its session timeout. */
const LEAVE_TIMEOUT_MS = 3000;

/**
 * A member of a Kafka consumer group. The group only assigns partitions. Claims read and commit offsets themselves,
 * fenced by their transactional ids. A rebalance does not interrupt claims whose partition stays with the member.
 */
export class GroupMembership implements Membership {
  readonly #context: GroupContext;
  readonly #request: JoinRequest;
  readonly #client: GroupClient;
  readonly #runners = new Map<string, ClaimRunner>();
  /** Revoked handlers that are still running, by partition. The partition's next claim waits for them. */
  readonly #revoking = new Map<string, Promise<void>>();
  readonly #leaving = new AbortController();
  readonly #stopped = new AbortController();
  readonly #loop: Promise<void>;
  #stable = false;
  /** The time at which the coordinator last confirmed the membership, in monotonic ms. */
  #confirmedAt = performance.now();
  #left: Promise<void> | undefined;

  constructor(context: GroupContext, request: JoinRequest) {
    this.#context = context;
    this.#request = request;
    const { cluster, offsets, session, timeoutMs } = context;
    const timeouts = { session, requestTimeoutMs: timeoutMs };
    this.#client = new GroupClient(cluster, offsets, request, timeouts);
    this.#loop = this.#run();
  }

  assignment(): readonly TopicPartition[] {
    return [...this.#runners.values()].filter((runner) => runner.holding).map((runner) => runner.source);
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
        await (isAsked ? rebalance(this.#request, graceMs, () => this.#joinOnce()) : this.#joinOnce());
        backoff.reset();
        await this.#heartbeatLoop();
      } catch (error) {
        if (this.#isStopped()) break;
        isAsked = isRebalance(error);
        await this.#recover(error, backoff);
      }
    }
  }

  async #joinOnce(): Promise<void> {
    if (this.#isStopped()) return;
    this.#stable = false;
    const owned = [...this.#runners.values()].map((runner) => runner.source);
    const assigned = await this.#client.join(owned);
    this.#confirmedAt = performance.now();
    this.#stable = true;
    if (!this.#leaving.signal.aborted) this.#reconcile(assigned);
  }

  /** Sends heartbeats until stopped. A rebalance surfaces as an error. */
  async #heartbeatLoop(): Promise<void> {
    const intervalMs = Math.min(MAX_HEARTBEAT_MS, this.#context.session.ms / 4);
    while (!this.#isStopped()) {
      await sleep(intervalMs, this.#stopped.signal);
      if (!this.#isStopped()) await this.#heartbeat();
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
      confirm: (claimed: TopicPartition) => this.#confirm(claimed),
    };
    return new ClaimRunner(source, context, this.#revoking.get(partitionKey(source)) ?? Promise.resolve());
  }

  /**
   * An evicted member must not fence the partition's new owner. It therefore checks with the coordinator just before
   * fencing, and never fences during a rebalance.
   */
  async #confirm(source: TopicPartition): Promise<void> {
    if (this.#stable) await this.#heartbeat().catch(expectMember);
    const silentMs = performance.now() - this.#confirmedAt;
    const assigned = this.#runners.has(partitionKey(source));
    if (!assigned || !this.#stable || silentMs > this.#context.session.ms) throw rebalancing();
  }

  leave(): Promise<void> {
    this.#left ??= this.#leave();
    return this.#left;
  }

  /** Heartbeats continue until the handlers return, so that no other member starts early. */
  async #leave(): Promise<void> {
    this.#leaving.abort();
    this.#reconcile([]);
    await Promise.all(this.#revoking.values());
    this.#stopped.abort();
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
