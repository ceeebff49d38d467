import type { Lease } from '@tandem/leases';
import { type Claim, LogError, type LostRange } from '@tandem/log';
import { LagTracker } from '@tandem/log/lag';
import type { SettingsScope } from '@tandem/records';

import type { ClusterLimit } from '../clusters/cluster-limit.ts';
import { leaseOf, type WrittenCluster } from '../clusters/cluster-records.ts';
import type { HeldElections } from '../clusters/cluster-slots.ts';
import type { LeaseHolder, LeaseKeeper } from '../clusters/lease-keeper.ts';
import type { ClusterSilence } from '../election/cluster-silences.ts';
import { DedupObserver } from '../clusters/observer.ts';
import type { InstanceContext } from '../context.ts';
import type { Transaction } from '../output/transaction.ts';
import type { ClaimContext } from './claim-state.ts';
import type { CommitBeat } from './commit-beat.ts';
import { CommitLoop } from './commit-loop.ts';
import { type Elector, takeOverHeartbeats } from './elector.ts';
import { idleClock, watchIdle } from './idle.ts';
import { PartitionProcessor } from './partition-processor.ts';
import type { PartitionPast } from './read-past.ts';
import { SettingsPublisher } from './settings-sync.ts';
import { takeOver } from './take-over.ts';

/** What all partitions of an instance share. */
export interface WorkerContext extends InstanceContext, Pick<ClaimContext, 'configured' | 'slots'> {
  readonly beat: CommitBeat;
  readonly leases: LeaseKeeper;
  readonly limit: ClusterLimit;
}

export interface ClaimStatus {
  readonly partition: number;
  readonly phase: 'taking-over' | 'running';
  /** The committed position. */
  readonly position: number;
  /** The end of the partition when it was last read. */
  readonly end: number;
}

/**
 * Owns one claimed partition of `samples` or `heartbeats`. It rebuilds the state, runs the commit loop and keeps the
 * clusters' leases current.
 */
export class ClaimWorker implements LeaseHolder, HeldElections {
  readonly scope: SettingsScope;
  readonly partition: number;
  readonly #context: WorkerContext & ClaimContext;
  readonly #claim: Claim;
  readonly #publisher: SettingsPublisher;
  readonly #lag: LagTracker;
  /** This is absent during the takeover. */
  #processor: PartitionProcessor | Elector | undefined;
  #restartIdleClock: (() => void) | undefined;
  #hasEnded = false;
  #position: number;
  #endOffset = 0;

  constructor(shared: WorkerContext, claim: Claim, scope: SettingsScope) {
    const { partition, position } = claim;
    this.scope = scope;
    this.partition = partition;
    this.#claim = claim;
    this.#position = position;
    this.#lag = new LagTracker(shared.reader, claim, shared.now);
    const observer = new DedupObserver(shared.metrics, shared.logger, shared.limit);
    const loop = new CommitLoop({
      ...shared,
      claim,
      // The shards of a spread cluster wait for its elections, so those never rest.
      beat: scope === 'samples' ? shared.beat : undefined,
      onCommit: (transaction) => this.samples?.settle(transaction),
      onCommitted: (transaction, durationMs) => this.#committed(transaction, durationMs),
      onLost: (lost) => this.#reportRetentionLoss(lost),
    });
    this.#context = { ...shared, scope, partition, position, observer, loop, signal: loop.signal };
    this.#publisher = new SettingsPublisher(this.#context);
  }

  /** The processor of a partition of `samples`, once that is taken over. */
  get samples(): PartitionProcessor | undefined {
    return this.#processor instanceof PartitionProcessor ? this.#processor : undefined;
  }

  get elections(): HeldElections['elections'] {
    return this.#processor?.keeper.state.elections;
  }

  silences(): readonly ClusterSilence[] {
    return [...(this.#processor?.keeper.silences() ?? [])];
  }

  get status(): ClaimStatus {
    const phase = this.#processor === undefined ? 'taking-over' : 'running';
    return { partition: this.partition, phase, position: this.#position, end: this.#endOffset };
  }

  get clusters(): readonly WrittenCluster[] {
    return [...(this.elections?.entries() ?? [])].flatMap(
      ({ clusterId }) => this.#processor?.keeper.describe(clusterId) ?? [],
    );
  }

  /** Whether the active settings differ from this instance's configuration. */
  get hasForeignSettings(): boolean {
    return this.foreignHash !== undefined;
  }

  /** The hash of the active settings, if they are not this instance's. */
  get foreignHash(): string | undefined {
    const hash = this.#processor?.keeper.state.activeSettings.newest.hash;
    return hash === this.#context.configured().hash ? undefined : hash;
  }

  /**
   * Rebuilds the partition's state, then processes its records until the claim ends.
   *
   * @param warm resolves to what a warm-up has read, if there was one
   */
  async run(warm: Promise<PartitionPast | undefined>): Promise<void> {
    const context = this.#context;
    const { leases, observer, loop, instance, metrics } = context;
    try {
      metrics.takingOver.inc();
      const rebuilding =
        this.scope === 'samples' ? warm.then((past) => takeOver(context, past)) : takeOverHeartbeats(context);
      const processor = await rebuilding.finally(() => metrics.takingOver.dec());
      this.#processor = processor;
      for (const { state, ...name } of this.clusters) {
        if (state.kind !== 'elected') continue;
        leases.announce(leaseOf(name, state, instance), this);
        observer.updateElected(name, state);
      }
      this.offerSettings();
      const { samples } = this;
      this.#restartIdleClock = samples && idleClock(context, samples.keeper, () => samples.dueWork);
      watchIdle(context, processor.keeper).catch((error: unknown) => loop.fail(error));
      await loop.run(processor);
    } catch (error) {
      // The end of a claim aborts everything in flight, which is not a failure.
      if (!this.#claim.signal.aborted) throw error;
    } finally {
      leases.release(this);
      for (const { state, ...name } of this.clusters)
        if (state.kind === 'elected') observer.removeElected(name, state.replica);
      this.#hasEnded = true;
      const { lagRecords, lagSeconds, watermark, electorLagSeconds } = metrics;
      const gauges = this.scope === 'samples' ? [lagRecords, lagSeconds, watermark] : [electorLagSeconds];
      for (const gauge of gauges) gauge.remove({ partition: String(this.partition) });
    }
  }

  /** Fails the claim, because another instance has one of its leases and therefore the partition. */
  lost({ cluster: clusterId, owner }: Lease): void {
    const { partition, scope, logger, loop } = this.#context;
    const what = scope === 'samples' ? 'partition' : 'heartbeats partition';
    logger.warn({ partition, cluster: clusterId, owner }, `lease lost, releasing the ${what}`);
    loop.fail(new LogError('fenced', `cannot keep ${what} ${partition}: a lease went to "${owner}"`));
  }

  /** Updates the lag gauges before a scrape. */
  async collectLag(): Promise<void> {
    const { lagRecords, lagSeconds, electorLagSeconds } = this.#context.metrics;
    const { records, seconds } = await this.#lag.measure();
    if (this.#hasEnded) return;
    const labels = { partition: String(this.partition) };
    if (this.scope === 'samples') lagRecords.set(labels, records);
    (this.scope === 'samples' ? lagSeconds : electorLagSeconds).set(labels, seconds);
  }

  /** Publishes this instance's configuration if the partition's active settings are older. */
  offerSettings(): void {
    const active = this.#processor?.keeper.state.activeSettings.newest;
    if (active !== undefined) this.#publisher.offer(this.#context.configured(), active);
  }

  #committed(transaction: Transaction, durationMs: number): void {
    const { leases, observer, metrics, now } = this.#context;
    this.#position = transaction.next;
    if (transaction.inputRecords > 0) this.#endOffset = transaction.end;
    this.#lag.advance(transaction);
    // Counting comes first, so that the callbacks can remove all metric series of a cluster that became vacant.
    observer.counted(transaction.tally.rows);
    transaction.committed();
    for (const [clusterId, lease] of transaction.leases) {
      if (lease === undefined) leases.withdraw(clusterId, this);
      else leases.announce(lease, this);
    }
    metrics.commitDuration.observe(durationMs / 1000);
    metrics.datedBytes.inc(transaction.datedBytes);
    metrics.ageByteSeconds.inc((transaction.datedBytes * (now() - transaction.meanSampleMs)) / 1000);
    // The transaction may have applied settings that were still in flight at the last offer.
    if (this.scope === 'samples') this.offerSettings();
    this.#restartIdleClock?.();
  }

  #reportRetentionLoss({ topic, partition, from, to }: LostRange): void {
    const { metrics, logger } = this.#context;
    const fields = { topic, partition, from, to };
    if (this.scope === 'heartbeats') {
      // This is only a warning, because the samples themselves are still in `samples`.
      logger.warn(fields, 'retention or damage removed heartbeats before they were read');
      return;
    }
    metrics.lostToRetention.inc(to - from);
    logger.error(fields, 'retention or damage removed records before they were read');
  }
}
