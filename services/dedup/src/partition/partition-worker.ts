import type { Claim, LostRange } from '@tandem/log';
import type { Lag } from '@tandem/log/lag';

import type { TakeOverOptions } from '../clusters/restore-elections.ts';
import type { StreamMerge } from '../merge/stream-merge.ts';
import type { Transaction } from '../output/transaction.ts';
import { type ClaimStatus, ClaimWorker, type WorkerContext } from './claim-worker.ts';
import type { ClaimContext } from './election-keeper.ts';
import type { ExternalStreams } from './external-streams.ts';
import { IdleClock } from './idle-clock.ts';
import { PartitionProcessor } from './partition-processor.ts';
import type { PartitionState } from './partition-state.ts';
import { takeOver } from './take-over.ts';

export interface PartitionStatus extends ClaimStatus {
  /** The number of streams whose records are being read again. */
  readonly catchingUp: number;
}

/** Owns one partition of `samples`. */
export class PartitionWorker<External extends ExternalStreams> extends ClaimWorker<PartitionState> {
  readonly external: External;
  #processor: PartitionProcessor | undefined;
  #idleClock: IdleClock | undefined;

  constructor(context: WorkerContext, claim: Claim, external: External) {
    super(context, claim, 'samples');
    this.external = external;
  }

  override get status(): PartitionStatus {
    return { ...super.status, catchingUp: this.merges.filter(({ isReading }) => isReading).length };
  }

  get merges(): readonly StreamMerge[] {
    return this.#processor?.merges.all ?? [];
  }

  protected async takeOver(options: TakeOverOptions): Promise<PartitionState> {
    const { clock, logger, metrics } = this.context;
    const { partition, position } = this.claim;
    const startMs = clock.now();
    const state = await takeOver(options, this.external);
    const tookMs = clock.now() - startMs;
    metrics.takeOver.observe(tookMs / 1000);
    const seconds = Math.round(tookMs) / 1000;
    const clusters = state.names.size;
    logger.info({ partition, position, clusters, series: state.index.size, seconds }, 'partition taken over');
    return state;
  }

  protected async process(context: WorkerContext & ClaimContext<PartitionState>): Promise<void> {
    const processor = new PartitionProcessor(
      { ...context, unwritten: () => this.runner.unwritten, commitEarly: () => this.runner.commitEarly() },
      this.external,
    );
    await processor.order.restore(this.claim.position);
    this.#processor = processor;
    // A partition that is still at work commits again, which restarts the clock.
    const isIdle = (): boolean => this.runner.isIdle && context.now() > context.state.elections.nowMs;
    const waitingTenant = (): string | undefined =>
      isIdle() ? (processor.order.waitingTenant ?? processor.merges.awaitingTime()?.name.tenant) : undefined;
    this.#idleClock = new IdleClock({ ...context, waitingTenant });
    this.#idleClock.restart();
    return this.consume(context.state, processor);
  }

  protected override beforeCommit(transaction: Transaction): void {
    this.#processor?.settle(transaction);
  }

  protected override committed(transaction: Transaction, durationMs: number): void {
    // Counting comes first, so that the callbacks can remove all metric series of a cluster that became vacant.
    this.observer.counted(transaction.tally.rows);
    super.committed(transaction, durationMs);
    // The transaction may have applied settings that were still in flight at the last offer.
    this.offerSettings();
    this.#idleClock?.restart();
  }

  protected reportLag({ records, seconds }: Lag): void {
    this.context.metrics.lagRecords.set(this.metricLabels, records);
    this.context.metrics.lagSeconds.set(this.metricLabels, seconds);
  }

  protected reportRetentionLoss({ topic, partition, from, to }: LostRange): void {
    this.context.metrics.lostToRetention.inc(to - from);
    this.context.logger.error(
      { topic, partition, from, to },
      'retention or damage removed records before they were read',
    );
  }

  protected removeMetrics(): void {
    const { lagRecords, lagSeconds, watermark } = this.context.metrics;
    for (const gauge of [lagRecords, lagSeconds, watermark]) gauge.remove(this.metricLabels);
  }
}
