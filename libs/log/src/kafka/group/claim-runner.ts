import type { Logger } from '@tandem/runtime/telemetry';
import { Backoff, sleep } from '@tandem/runtime/time';

import type { TopicPartition } from '../../assignment.ts';
import type { StampedClaim } from '../../group/kept-claim.ts';
import { LogError } from '../../log-error.ts';
import type { Claim, JoinRequest } from '../../log.ts';
import type { OutgoingRecord } from '../../record.ts';
import type { Cluster } from '../cluster/cluster.ts';
import type { TopicLife } from '../cluster/topic-lives.ts';
import type { Offsets } from '../read/offsets.ts';
import { asLogError } from '../wire/errors.ts';
import { FIRST_BACKOFF_MS, retry } from '../wire/retry.ts';
import { PositionKeeper, storedPosition } from './kept-position.ts';
import { offsetMetadata, progressAt, stampIn } from './offset-metadata.ts';
import type { SessionTimeout } from './session-timeout.ts';
import { transactionalIdOf, TransactionalProducer } from './transaction.ts';

/** The dependencies shared by all members of a client. */
export interface GroupContext {
  readonly cluster: Cluster;
  readonly offsets: Offsets;
  readonly logger: Logger;
  readonly timeoutMs: number;
  readonly session: SessionTimeout;
  readonly transactionTimeoutMs: number;
  readonly handoverTimeoutMs: number;
  /** Called when a claim resumes from the copy of a position that the brokers have deleted. */
  readonly onExpired: (group: string) => void;
}

/** The dependencies shared by a member's claims. */
interface ClaimContext extends GroupContext {
  readonly request: JoinRequest;
  /** Runs the handler. */
  readonly hold: (claim: StampedClaim) => Promise<void>;
  /** Confirms the membership with the coordinator. Rejects if the partition may belong to another member. */
  readonly confirm: (source: TopicPartition) => Promise<void>;
}

type Start = Pick<Claim, 'position' | 'progress' | 'reset'> & { readonly stamp?: number | undefined };

const MAX_BACKOFF_MS = 5000;

/** Claims an assigned partition and runs the handler. If the handler ends early, it claims the partition again. */
export class ClaimRunner {
  readonly source: TopicPartition;
  readonly #context: ClaimContext;
  readonly #revoked = new AbortController();
  readonly #backoff = new Backoff({ firstMs: FIRST_BACKOFF_MS, maxMs: MAX_BACKOFF_MS });
  readonly #ended: Promise<void>;
  #claim: KafkaClaim | undefined;
  /** The last offset that this runner committed successfully. */
  #committed: number | undefined;
  /** The topic that the last claim began in. */
  #life: TopicLife | undefined;
  /** Its last commit for a topic that has since been made anew, which may have reached the new one. */
  #outdated: number | undefined;

  /** @param after resolves when the previous claim of this partition has ended */
  constructor(source: TopicPartition, context: ClaimContext, after: Promise<void>) {
    this.source = source;
    this.#context = context;
    this.#ended = this.#run(after);
  }

  #isRevoked(): boolean {
    return this.#revoked.signal.aborted;
  }

  /** Whether the handler is running with a valid claim. */
  get holding(): boolean {
    return this.#claim?.signal.aborted === false;
  }

  /** Resolves when the handler has returned after {@link revoke}. */
  get ended(): Promise<void> {
    return this.#ended;
  }

  /** Ends the claim for good. */
  revoke(): void {
    this.#revoked.abort();
    this.#claim?.end();
  }

  async #run(after: Promise<void>): Promise<void> {
    await after;
    while (!this.#isRevoked()) {
      try {
        await this.#runOnce();
      } catch (error) {
        if (!this.#isRevoked()) this.#context.request.onError?.(error);
      }
      this.#claim = undefined;
      await sleep(this.#backoff.next(), this.#revoked.signal);
    }
  }

  async #runOnce(): Promise<void> {
    const { cluster, request, logger } = this.#context;
    const keeper = new PositionKeeper(cluster, { group: request.group, ...this.source }, logger);
    try {
      await this.#hold(await this.#acquire(keeper));
    } finally {
      await keeper.end();
    }
  }

  async #hold(claim: KafkaClaim): Promise<void> {
    this.#claim = claim;
    // The partition may have been revoked while it was being claimed.
    if (this.#isRevoked()) return;
    const replaced = this.#life?.signal;
    const end = (): void => claim.end();
    replaced?.throwIfAborted();
    replaced?.addEventListener('abort', end);
    try {
      await this.#context.hold(claim);
    } finally {
      replaced?.removeEventListener('abort', end);
      claim.end();
      await claim.idle();
      if (claim.committed !== undefined) {
        this.#committed = claim.committed;
        this.#backoff.reset();
      }
    }
    replaced?.throwIfAborted();
    if (claim.failure !== undefined) throw claim.failure;
  }

  /** Fences the previous owner before reading the offset, so that the offset cannot change afterwards. */
  async #acquire(keeper: PositionKeeper): Promise<KafkaClaim> {
    const { cluster, logger, request, timeoutMs, transactionTimeoutMs, confirm } = this.#context;
    const { topic, partition } = this.source;
    const { signal } = this.#revoked;
    try {
      const producer = await TransactionalProducer.open(cluster, {
        transactionalId: transactionalIdOf(request.group, this.source),
        transactionTimeoutMs,
        timeoutMs,
        guard: () => confirm(this.source),
        signal,
        logger,
      });
      const start = await retry({ timeoutMs, signal }, () => this.#start(keeper));
      const claim = new KafkaClaim(request.group, this.source, start, { producer, keeper });
      // No later owner may find an offset of the former topic.
      if (this.#outdated !== undefined) await claim.commit(start.position, [], start.progress);
      this.#outdated = undefined;
      return claim;
    } catch (error) {
      throw asLogError(error, `claim "${topic}" partition ${partition}`);
    }
  }

  async #start(keeper: PositionKeeper): Promise<Start> {
    const { cluster, offsets, request, logger, onExpired } = this.#context;
    const { topic, partition } = this.source;
    const { group } = request;
    await this.#noteLife();
    const stored = await storedPosition(cluster, { group, topic, partition });
    const committed = stored !== undefined && (await this.#isOfFormerTopic(stored.offset)) ? undefined : stored;
    // A live coordinator that loses its partition may have acknowledged an offset that its successor lacks
    // (KAFKA-20634). No other member commits while we own the partition, so our last commit is a lower bound.
    if (committed !== undefined) {
      const position = Math.max(committed.offset, this.#committed ?? 0);
      if (committed.isCopy) {
        onExpired(group);
        logger.warn(
          { group, topic, partition, position },
          "The group's offset has expired (offsets.retention.minutes) or was deleted; resuming from its copy, which after a crash repeats up to 15 s of work",
        );
      }
      // A copy may be older than the last commit.
      const stamp = committed.isCopy ? undefined : stampIn(committed.metadata);
      keeper.note({ offset: position, metadata: committed.metadata });
      return { position, progress: progressAt(position, committed.metadata), stamp };
    }
    const { start, end } = await offsets.bounds(topic, partition);
    // Our offset is past the end if the topic was recreated, which also deletes the group's offsets.
    if (this.#committed !== undefined && this.#committed <= end) return { position: this.#committed };
    const position = request.initial === 'end' && this.#outdated === undefined ? end : start;
    // A new group cannot be told from one whose offsets were deleted together with their copy.
    if (end > 0)
      logger.info({ group, topic, partition, position, end }, 'The group has no offset, and starts as a new one');
    return { position, reset: this.#outdated === undefined ? 'no-offset' : 'new-topic' };
  }

  async #noteLife(): Promise<void> {
    const { cluster } = this.#context;
    // A claim that failed for a missing topic must not begin again from what is cached.
    if (this.#life !== undefined) cluster.forgetTopic(this.source.topic);
    await cluster.topic(this.source.topic);
    if (this.#life?.signal.aborted === true) {
      this.#outdated = this.#committed ?? 0;
      this.#committed = undefined;
    }
    this.#life = cluster.lives.of(this.source.topic);
  }

  /** Kafka deletes a topic's offsets with it, but takes a commit that comes once the new topic is there. */
  async #isOfFormerTopic(offset: number): Promise<boolean> {
    if (this.#outdated === undefined) return false;
    if (offset === this.#outdated) return true;
    return offset > (await this.#context.offsets.bounds(this.source.topic, this.source.partition)).end;
  }
}

interface Writers {
  readonly producer: TransactionalProducer;
  readonly keeper: PositionKeeper;
}

/** The claim passed to a handler. Its first failed commit ends it. */
class KafkaClaim implements StampedClaim {
  readonly topic: string;
  readonly partition: number;
  readonly position: number;
  readonly progress: string | undefined;
  readonly reset: Claim['reset'];
  readonly stamp: number | undefined;
  readonly signal: AbortSignal;
  readonly #group: string;
  readonly #writers: Writers;
  readonly #abort = new AbortController();
  #committing: Promise<void> | undefined;
  #committed: number | undefined;
  #failure: LogError | undefined;

  constructor(group: string, source: TopicPartition, { position, progress, reset, stamp }: Start, writers: Writers) {
    this.topic = source.topic;
    this.partition = source.partition;
    this.position = position;
    this.progress = progress;
    this.reset = reset;
    this.stamp = stamp;
    this.signal = this.#abort.signal;
    this.#group = group;
    this.#writers = writers;
  }

  /** The error of the commit that ended the claim. */
  get failure(): LogError | undefined {
    return this.#failure;
  }

  /** The position of the last commit that succeeded. */
  get committed(): number | undefined {
    return this.#committed;
  }

  end(): void {
    this.#abort.abort();
  }

  /** Resolves when no commit is in flight. */
  async idle(): Promise<void> {
    await this.#committing?.catch(() => undefined);
  }

  async commit(
    next: number,
    outputs: readonly OutgoingRecord[] = [],
    progress?: string,
    stamp?: number,
  ): Promise<void> {
    if (this.signal.aborted) throw new LogError('fenced', `cannot commit ${this.#name}: the claim has ended`);
    if (this.#committing !== undefined) throw new Error(`cannot commit ${this.#name}: another commit is in flight`);
    const source = { topic: this.topic, partition: this.partition };
    this.#committing = this.#writers.producer.commit({ group: this.#group, source, next, outputs, progress, stamp });
    try {
      await this.#committing;
      this.#committed = next;
      this.#writers.keeper.note({ offset: next, metadata: offsetMetadata(next, progress) ?? '' });
    } catch (error) {
      this.#failure = asLogError(error, `commit ${this.#name}`);
      this.end();
      throw this.#failure;
    } finally {
      this.#committing = undefined;
    }
  }

  get #name(): string {
    return `"${this.topic}" partition ${this.partition} of group "${this.#group}"`;
  }
}
