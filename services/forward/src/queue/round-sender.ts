import type { LogRecord } from '@tandem/log';
import { HEADER } from '@tandem/records';
import { inTurn } from '@tandem/runtime/time';

import type { Target } from '../config/target.ts';
import type { DeliveryOptions, DeliverySignals, Sender } from '../delivery.ts';
import type { PartitionObserver } from '../observer.ts';
import type { Body, Preparer } from '../prepare/preparer.ts';
import { type Backlog, MAX_RECORDS } from './backlog.ts';
import { coalesced } from './coalesced.ts';
import { concurrently } from './concurrently.ts';
import type { Pace } from './pace.ts';
import { add, fits, type Piece, type Size, sizeOf } from './piece.ts';
import type { Progress } from './progress.ts';
import { RefusedSeries } from './refused-series.ts';
import { Round } from './round.ts';
import { SearchBudget } from './search-budget.ts';
import { ShardSender, type ShardSenderOptions } from './shard-sender.ts';
import { Shards } from './shards.ts';
import type { TargetLimits } from './target-limits.ts';
import type { TenantWatch } from './tenant-watch.ts';
import { sendWithheld } from './withheld-sender.ts';

export interface RoundSenderOptions extends DeliverySignals {
  readonly target: Omit<Target, 'client'>;
  readonly sender: Sender;
  readonly limits: TargetLimits;
  readonly preparer: Preparer;
  readonly observer: PartitionObserver;
  readonly pace?: Pace | undefined;
  readonly watch?: Pick<TenantWatch, 'failed' | 'settled'>;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
}

/** What a round needs to know of its partition's claim. */
export interface RoundContext {
  /** The partition's end when it was claimed. The previous owner may have sent records before it. */
  readonly claimedAt: number;
  /** What earlier owners have had accepted. */
  readonly inherited: Progress;
  /** Called once the round's records have left the backlog. */
  readonly onTaken: () => void;
  /** Commits progress in the middle of the round. Calls do not overlap, and none outlives the round. */
  readonly commit: (progress: Progress) => Promise<void>;
}

/** Records of this age justify the CPU time that sharding takes. */
const LATE_MS = 2000;
/** Merging a 2.0 body of this many samples saves too little to wait for others. */
const LARGE_V2_SAMPLES = 1000;

/** Takes rounds from a partition's backlog and sends each in one or more shards. */
export class RoundSender {
  readonly #backlog: Backlog;
  readonly #options: RoundSenderOptions;
  readonly #sender: Sender;
  readonly #shards: Shards;
  readonly #budget: SearchBudget;
  /** Series that are refused in every round must not use up the budget for finding new ones. */
  readonly #withheldBudget: SearchBudget;
  /** By the tenant that requests name. */
  readonly #refused = new Map<string | undefined, RefusedSeries>();
  #sentSamples = 0;

  constructor(backlog: Backlog, options: RoundSenderOptions) {
    this.#backlog = backlog;
    this.#options = options;
    this.#sender = options.observer.timed(options.sender);
    this.#shards = new Shards(options.target.queue);
    this.#budget = new SearchBudget(options.now, () => ![...this.#refused.values()].some(({ isFull }) => isFull));
    this.#withheldBudget = new SearchBudget(options.now, () => false);
  }

  /** How much the backlog should hold. */
  get readAhead(): Size {
    return this.#shards.grownCapacity(this.#options.limits.request);
  }

  get #capacity(): Size {
    return this.#shards.capacity(this.#options.limits.request);
  }

  /** Returns how much longer the backlog should wait for more records. */
  lingerMs(): number {
    const { target, limits, now } = this.#options;
    const { first } = this.#backlog;
    if (first === undefined || this.#backlog.fills(limits.request)) return 0;
    if (limits.protocol === 'v2' && first.samples >= LARGE_V2_SAMPLES) return 0;
    const waitedMs = now() - first.readAtMs;
    // The wait is negative if the clock was set back.
    return waitedMs < 0 ? 0 : Math.max(0, target.queue.batchSendDeadlineMs - waitedMs);
  }

  /**
   * Sends the next round, from the records that the backlog has now.
   *
   * @throws {InterruptedError}
   */
  async send({ claimedAt, inherited, onTaken, commit }: RoundContext): Promise<Round> {
    const { preparer, limits, observer, target, stopping, abandon, now } = this.#options;
    const { max } = this.#shards;
    const round = new Round(preparer, inherited);
    const { pieces, metadata } = await this.#take(round);
    onTaken();
    const isEarly = this.#sentSamples < max * target.queue.maxSamplesPerSend;
    const mayBeRepeated = ({ offset }: LogRecord): boolean => isEarly && offset < claimedAt;
    this.#sentSamples += sizeOf(pieces).samples;
    const checkpoint = coalesced(async () => {
      // The commit that ends the round covers its last request.
      const progress = round.isSettled ? undefined : round.progress();
      if (progress !== undefined) await commit(progress);
    });
    const working = new Set<string | undefined>();
    const { probed: onProbe } = observer;
    const optionsOf = (tenant: string | undefined): Omit<ShardSenderOptions, 'width'> => {
      const accepted = (): Body | undefined => limits.acceptedFor(tenant);
      const onRetry: DeliveryOptions['onRetry'] = (attempt, failures) => {
        round.hadRetries = true;
        observer.retry(attempt, failures);
        this.#options.watch?.failed(tenant, attempt, failures);
      };
      const onSettled = (): void => {
        observer.settled();
        this.#options.watch?.settled(tenant);
      };
      const delivery = {
        sender: this.#sender,
        tenant,
        target,
        stopping,
        abandon,
        working,
        accepted,
        onRetry,
        onSettled,
        onProbe,
      };
      return {
        round,
        checkpoint,
        delivery,
        limits,
        observer,
        mayBeRepeated,
        maxShards: max,
        budget: this.#budget,
      };
    };
    const groups = this.#byTenant(pieces);
    const shards = await this.#shards.assign(groups, limits.request);
    observer.setShards(Math.min(max, shards.length));
    const width = Math.max(1, Math.floor(max / shards.length));
    this.#expireRefused();
    await concurrently(shards, max, (shard) => {
      const tenant = this.#tenantOf(shard[0]);
      return new ShardSender({ refused: this.#refusedOf(tenant), width, ...optionsOf(tenant) }).send(shard);
    });
    for (const [tenant, refused] of this.#refused)
      await sendWithheld(refused, { ...optionsOf(tenant), budget: this.#withheldBudget }, now);
    await concurrently(metadata, max, (piece) =>
      new ShardSender({ width: 1, ...optionsOf(this.#tenantOf(piece)) }).send([piece]),
    );
    return round;
  }

  /** Adapts the number of shards after a round that took `durationMs` with its commit. */
  adapt({ hadRetries }: Round, durationMs: number, busyMs: number): void {
    this.#shards.adapt({
      isBehind: this.#isLate() && this.#backlog.fills(this.#capacity),
      hadRetries,
      durationMs,
      busyMs,
    });
  }

  async #take(round: Round): Promise<{ readonly pieces: Piece[]; readonly metadata: Piece[] }> {
    const { limits } = this.#options;
    const { protocol } = limits;
    const available = Math.min(MAX_RECORDS, this.#backlog.length);
    const capacity = this.#capacity;
    const pieces: Piece[] = [];
    const metadata: Piece[] = [];
    let size = sizeOf([]);
    for (let count = 0; count < available; count++) {
      const { first } = this.#backlog;
      if (first === undefined) break;
      if (count > 0 && !fits(add(size, first), capacity)) break;
      if (count > 0 && this.#options.pace?.holds(first.record) === true) break;
      this.#backlog.shift();
      // A backlog or a wide rule gives every partition a large round at once, which must not hold up the process.
      const prepared = await inTurn(() => round.add(first.record, protocol));
      for (const piece of prepared) (piece.isMetadata === true ? metadata : pieces).push(piece);
      size = add(size, sizeOf(prepared));
    }
    return { pieces, metadata };
  }

  /** Returns the tenant that a piece's request names, if the target is told of tenants that way. */
  #tenantOf(piece: Piece | undefined): string | undefined {
    return this.#options.target.tenancy.isInRequest ? piece?.source.headers[HEADER.tenant] : undefined;
  }

  #byTenant(pieces: readonly Piece[]): readonly (readonly Piece[])[] {
    const groups = new Map<string | undefined, Piece[]>();
    for (const piece of pieces) {
      const tenant = this.#tenantOf(piece);
      const group = groups.get(tenant) ?? [];
      group.push(piece);
      groups.set(tenant, group);
    }
    return [...groups.values()];
  }

  #refusedOf(tenant: string | undefined): RefusedSeries {
    const refused = this.#refused.get(tenant) ?? new RefusedSeries(this.#options.now);
    this.#refused.set(tenant, refused);
    return refused;
  }

  #expireRefused(): void {
    for (const [tenant, refused] of this.#refused) if (refused.expire() === 0) this.#refused.delete(tenant);
  }

  #isLate(): boolean {
    const { first } = this.#backlog;
    return first !== undefined && this.#options.now() - Math.min(first.record.timestampMs, first.readAtMs) >= LATE_MS;
  }
}
