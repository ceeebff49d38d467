import type { Lease } from '@tandem/leases';
import { type Claim, LogError, type LostRange, type RecordAppender, type RecordReader } from '@tandem/log';
import { type Lag, LagTracker } from '@tandem/log/lag';
import type { SettingsScope } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import type { ClusterLimit, ClusterSlots, HeldElections } from '../clusters/cluster-limit.ts';
import { leaseOf } from '../clusters/cluster-records.ts';
import { type ClusterStatus, clusterStatuses } from '../clusters/cluster-status.ts';
import type { LeaseHolder, LeaseKeeper } from '../clusters/lease-keeper.ts';
import { DedupObserver } from '../clusters/observer.ts';
import type { ClaimState, TakeOverOptions } from '../clusters/restore-elections.ts';
import type { ElectedState } from '../election/cluster-state.ts';
import type { DedupMetrics } from '../metrics.ts';
import type { Transaction } from '../output/transaction.ts';
import type { ClusterName } from '../replica-record.ts';
import type { SenderWatch } from '../senders/sender-watch.ts';
import type { ConfiguredSettings } from '../settings/partition-settings.ts';
import type { DedupTopics, WorkSettings } from '../settings/settings.ts';
import type { CommitBeat } from './commit-beat.ts';
import { CommitLoop, type RecordProcessor } from './commit-loop.ts';
import type { ClaimContext, ElectionKeeper } from './election-keeper.ts';
import { watchIdle } from './idle-watch.ts';
import { SettingsPublisher } from './settings-sync.ts';

/** The dependencies that all partitions of an instance share. */
export interface WorkerContext {
  readonly reader: RecordReader;
  readonly appender: RecordAppender;
  readonly topics: DedupTopics;
  readonly settings: WorkSettings;
  /** Returns the most recently loaded decision settings. */
  readonly configured: () => ConfiguredSettings;
  readonly instance: string;
  readonly beat: CommitBeat;
  readonly leases: LeaseKeeper;
  readonly limit: ClusterLimit;
  readonly slots: ClusterSlots;
  readonly logger: Logger;
  readonly metrics: DedupMetrics;
  readonly clock: Clock;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  readonly isReceiving?: () => Promise<boolean>;
}

/** The messages that tell the claims of the two input topics apart. */
const WORDING = {
  samples: { claim: 'partition', released: 'lease lost, releasing the partition', rejected: 'record rejected' },
  heartbeats: {
    claim: 'heartbeats',
    released: 'lease lost, releasing the heartbeats partition',
    rejected: 'heartbeat record rejected',
  },
};

export interface ClaimStatus {
  readonly partition: number;
  readonly phase: 'taking-over' | 'running';
  /** The committed position. */
  readonly position: number;
  /** The end of the partition when it was last read. */
  readonly end: number;
}

/** Owns one claimed partition. It rebuilds the state, runs the commit loop and keeps the clusters' leases current. */
export abstract class ClaimWorker<State extends ClaimState> implements LeaseHolder {
  protected readonly context: WorkerContext;
  protected readonly claim: Claim;
  protected readonly observer: DedupObserver;
  protected readonly runner: CommitLoop;
  readonly #scope: SettingsScope;
  readonly #watches = new Map<string, SenderWatch>();
  readonly #publisher: SettingsPublisher;
  readonly #lag: LagTracker;
  #hasEnded = false;
  #state: State | undefined;
  #position: number;
  #endOffset = 0;

  constructor(context: WorkerContext, claim: Claim, scope: SettingsScope) {
    this.context = context;
    this.claim = claim;
    this.#scope = scope;
    this.#position = claim.position;
    this.#lag = new LagTracker(context.reader, claim, context.now);
    this.observer = new DedupObserver(context.metrics, context.logger, context.limit);
    this.runner = new CommitLoop({
      ...context,
      claim,
      // The shards of a spread cluster wait for its elections, so those never rest.
      beat: scope === 'samples' ? context.beat : undefined,
      onCommit: (transaction) => this.beforeCommit?.(transaction),
      onCommitted: (transaction, durationMs) => this.committed(transaction, durationMs),
      onLost: (lost) => this.reportRetentionLoss(lost),
    });
    this.#publisher = new SettingsPublisher({
      ...context,
      source: { of: scope, partition: claim.partition },
      signal: this.runner.signal,
    });
  }

  protected abstract takeOver(options: TakeOverOptions): Promise<State>;
  protected abstract process(context: WorkerContext & ClaimContext<State>): Promise<void>;
  protected abstract reportRetentionLoss(lost: LostRange): void;
  protected abstract reportLag(lag: Lag): void;
  protected abstract removeMetrics(): void;
  protected beforeCommit?(transaction: Transaction): void;

  /** The state is `undefined` during the takeover. */
  get state(): State | undefined {
    return this.#state;
  }

  get held(): HeldElections {
    return { partition: this.claim.partition, from: this.#scope, elections: this.#state?.elections };
  }

  get status(): ClaimStatus {
    const phase = this.#state === undefined ? 'taking-over' : 'running';
    return { partition: this.claim.partition, phase, position: this.#position, end: this.#endOffset };
  }

  get clusters(): readonly ClusterStatus[] {
    return this.#state === undefined ? [] : clusterStatuses(this.claim.partition, this.#state, this.#watches);
  }

  /** Rebuilds the partition's state, then processes its records until the claim ends. */
  async run(): Promise<void> {
    const { context, claim, observer } = this;
    const { leases, slots, logger } = context;
    const { partition } = claim;
    try {
      this.#state = await this.takeOver({
        ...context,
        claim,
        configured: context.configured(),
        clustersElsewhere: (tenant, clusterId) => slots.takenElsewhere({ tenant, clusterId }, this.held),
        onUnreadable: (topic, offset, problem) =>
          logger.error({ topic, partition, offset, problem }, 'skipping an unreadable internal record'),
      });
      for (const [name, state] of this.#electedClusters()) {
        leases.announce(leaseOf(name, state, context.instance), this);
        observer.updateElected(name, state);
      }
      this.offerSettings();
      await this.process({
        ...context,
        state: this.#state,
        sourceTopic: context.topics[this.#scope],
        partition,
        observer,
        watches: this.#watches,
        onReject: ({ offset }, reason, detail) =>
          logger.warn({ partition, offset, reason, detail }, WORDING[this.#scope].rejected),
        signal: this.runner.signal,
      });
    } catch (error) {
      // The end of a claim aborts everything in flight, which is not a failure.
      if (!claim.signal.aborted) throw error;
    } finally {
      leases.release(this);
      for (const [name, { replica }] of this.#electedClusters()) observer.removeElected(name, replica);
      this.#hasEnded = true;
      this.removeMetrics();
    }
  }

  /** Fails the claim, because another instance has one of its leases and therefore the partition. */
  lost({ cluster: clusterId, owner }: Lease): void {
    const { partition } = this.claim;
    const { claim, released } = WORDING[this.#scope];
    this.context.logger.warn({ partition, cluster: clusterId, owner }, released);
    this.runner.fail(new LogError('fenced', `cannot keep ${claim} ${partition}: a lease went to "${owner}"`));
  }

  /** Updates the lag gauges before a scrape. */
  async collectLag(): Promise<void> {
    const lag = await this.#lag.measure();
    if (!this.#hasEnded) this.reportLag(lag);
  }

  /** Publishes this instance's configuration if the partition's active settings are older. */
  offerSettings(): void {
    if (this.#state === undefined) return;
    const { configured, logger } = this.context;
    this.#publisher.offer(configured(), this.#state.activeSettings.newest).catch((error: unknown) => {
      if (!this.runner.signal.aborted) logger.error({ error }, 'cannot publish settings to the log');
    });
  }

  /** Processes the partition's records until the claim ends. */
  protected async consume(state: State, processor: RecordProcessor & { keeper: ElectionKeeper }): Promise<void> {
    const { context, claim, runner: loop } = this;
    watchIdle({ ...context, claim, loop, state }, processor.keeper).catch((error: unknown) => loop.fail(error));
    await loop.run(processor);
  }

  protected committed(transaction: Transaction, durationMs: number): void {
    const { leases, metrics } = this.context;
    this.#position = transaction.next;
    if (transaction.inputRecords > 0) this.#endOffset = transaction.end;
    this.#lag.advance(transaction);
    transaction.committed();
    for (const lease of transaction.leases) leases.announce(lease, this);
    for (const clusterId of transaction.withdrawn) leases.withdraw(clusterId, this);
    metrics.commitDuration.observe(durationMs / 1000);
  }

  protected get metricLabels(): { readonly partition: string } {
    return { partition: String(this.claim.partition) };
  }

  *#electedClusters(): Generator<[ClusterName, ElectedState]> {
    for (const { clusterId, state } of this.#state?.elections.entries() ?? []) {
      const name = this.#state?.names.get(clusterId);
      if (name !== undefined && state.kind === 'elected') yield [name, state];
    }
  }
}
