import { whenAborted } from '@tandem/runtime/time';

import { partitionKey, type TopicPartition } from '../assignment.ts';
import type { MemberShare } from '../handover.ts';
import type { JoinRequest } from '../log.ts';
import { KeptClaim, type StampedClaim } from './kept-claim.ts';

/**
 * The partitions that a member with `keepsState` has state for. A tenure begins when the group means a partition for
 * the member, and ends when the group gives it to another. It can span several of the driver's claims.
 */
export class Tenures {
  readonly #request: JoinRequest;
  readonly #onWarm: () => void;
  readonly #open = new Map<string, Tenure>();
  /** The tenures whose handlers have yet to return, by partition. The partition's next tenure waits for them. */
  readonly #ending = new Map<string, Promise<void>>();

  constructor(request: JoinRequest, onWarm = (): void => undefined) {
    this.#request = request;
    this.#onWarm = onWarm;
  }

  get all(): readonly TopicPartition[] {
    return Array.from(this.#open.values(), ({ source }) => source);
  }

  /** The partitions that are ready to be taken from their owner. */
  get warm(): readonly TopicPartition[] {
    return [...this.#open.values()].filter(({ stage }) => stage === 'warm').map(({ source }) => source);
  }

  has(source: TopicPartition): boolean {
    return this.#open.has(partitionKey(source));
  }

  /** Begins and ends tenures to match a share. */
  follow({ assigned, upcoming }: Pick<MemberShare, 'assigned' | 'upcoming'>): void {
    if (this.#request.keepsState !== true) return;
    const own = new Set(assigned.map(partitionKey));
    const coming = new Set(upcoming.map(partitionKey));
    for (const [key, tenure] of this.#open) {
      const goesOn = own.has(key) || (coming.has(key) && tenure.stage !== 'assigned');
      if (!goesOn) this.#end(key, tenure);
    }
    for (const source of assigned) this.#tenureOf(source).stage = 'assigned';
    for (const source of upcoming) if (!this.has(source)) void this.#tenureOf(source).warmUp(this.#onWarm);
  }

  /** Takes the place of `JoinRequest.onClaim`. */
  async hold(claim: StampedClaim): Promise<void> {
    if (this.#request.keepsState !== true) return this.#request.onClaim(claim);
    await this.#open.get(partitionKey(claim))?.hold(claim);
  }

  /** Ends all tenures, and resolves when their handlers have returned. */
  async end(): Promise<void> {
    for (const [key, tenure] of this.#open) this.#end(key, tenure);
    await Promise.all(this.#ending.values());
  }

  #tenureOf(source: TopicPartition): Tenure {
    const key = partitionKey(source);
    const tenure = this.#open.getOrInsertComputed(key, () => new Tenure(source, this.#request, this.#ending.get(key)));
    return tenure;
  }

  #end(key: string, tenure: Tenure): void {
    this.#open.delete(key);
    const ended = tenure.end().finally(() => {
      if (this.#ending.get(key) === ended) this.#ending.delete(key);
    });
    this.#ending.set(key, ended);
  }
}

class Tenure {
  readonly source: TopicPartition;
  stage: 'warming' | 'warm' | 'assigned' = 'warming';
  readonly #request: JoinRequest;
  readonly #ending = new AbortController();
  #claim: KeptClaim | undefined;
  /** Resolves when the partition's last handler has returned. */
  #handled: Promise<void>;

  constructor(source: TopicPartition, request: JoinRequest, after = Promise.resolve()) {
    this.source = source;
    this.#request = request;
    this.#handled = after;
  }

  /** Never rejects. After a failure the partition counts as warm, so the member takes it without any state. */
  async warmUp(onWarm: () => void): Promise<void> {
    const { signal } = this.#ending;
    const { topic, partition } = this.source;
    await this.#handled;
    try {
      if (!signal.aborted) await this.#request.warmUp?.({ topic, partition, signal });
    } catch (error) {
      this.#report(error);
    }
    if (signal.aborted || this.stage !== 'warming') return;
    this.stage = 'warm';
    onWarm();
  }

  /** Resolves when the driver's claim ends or the handler returns. Only in the first case the handler goes on. */
  async hold(held: StampedClaim): Promise<void> {
    if (this.#claim?.continueWith(held) !== true) {
      this.#claim?.end();
      await this.#handled;
      if (held.signal.aborted || this.#ending.signal.aborted) return;
      this.#claim = new KeptClaim(held);
      this.#handled = this.#handle(this.#claim);
    }
    await Promise.race([this.#handled, whenAborted(held.signal)]);
  }

  end(): Promise<void> {
    this.#ending.abort();
    this.#claim?.end();
    return this.#handled;
  }

  async #handle(claim: KeptClaim): Promise<void> {
    try {
      await this.#request.onClaim(claim);
    } catch (error) {
      this.#report(error);
    } finally {
      claim.end();
    }
  }

  #report(error: unknown): void {
    if (!this.#ending.signal.aborted) this.#request.onError?.(error);
  }
}
