import type { LeaseStore } from '@tandem/leases';
import type { Claim, Log, Membership } from '@tandem/log';
import { type SettingsScope, unescapeSegment } from '@tandem/records';
import { classify } from '@tandem/runtime/errors';
import type { Component } from '@tandem/runtime/lifecycle';
import { type Logger, type Metrics, throttleLogger } from '@tandem/runtime/telemetry';
import type { Clock } from '@tandem/runtime/time';

import { ClusterLimit, ClusterSlots } from './clusters/cluster-limit.ts';
import { type ClusterStatus, silentPins } from './clusters/cluster-status.ts';
import { LeaseKeeper } from './clusters/lease-keeper.ts';
import { LeasePurge } from './clusters/lease-purge.ts';
import type { ClaimState } from './clusters/restore-elections.ts';
import { DEDUP_METRICS } from './metrics.ts';
import { suddenGains } from './output/series-growth.ts';
import type { ClaimStatus, ClaimWorker, WorkerContext } from './partition/claim-worker.ts';
import { CommitBeat } from './partition/commit-beat.ts';
import { type PartitionStatus, PartitionWorker } from './partition/partition-worker.ts';
import { retryWhileUnavailable } from './retry.ts';
import { type UnpairedStatus, unpairedStatuses } from './senders/unpaired-watch.ts';
import type { ConfiguredSettings, PartitionSettings } from './settings/partition-settings.ts';
import { settingsDocument } from './settings/settings-document.ts';
import { type DecisionSettings, type DedupSettings, type DedupTopics, electorGroup } from './settings/settings.ts';
import { ElectorWorker } from './spread/elector-worker.ts';
import { PartitionShards, type ShardStatus } from './spread/partition-shards.ts';
import { timedReader } from './timed-reader.ts';

export interface DedupOptions {
  readonly log: Log;
  readonly leases: LeaseStore;
  readonly topics: DedupTopics;
  readonly settings: DedupSettings;
  /** The unique name of this instance, which is also the owner of its leases. */
  readonly instance: string;
  readonly logger: Logger;
  readonly metrics: Metrics;
  readonly clock: Clock;
  /** Wall clock, Unix ms. */
  readonly now: () => number;
  /** Resolves to whether senders can deliver samples. Without it, only records make time pass. */
  readonly isReceiving?: () => Promise<boolean>;
}

/** The service as a component of a process. */
export interface DedupService extends Component {
  readonly name: 'dedup';
  /**
   * Publishes new decision settings to the log, where they apply from their offset on. All other settings keep their
   * initial values.
   */
  reload(settings: DecisionSettings): void;
  status(): DedupStatus;
  /** The number of series that this instance keeps track of. */
  seriesCount(): number;
  /** Whether this instance holds a partition of `samples`. */
  holds(partition: number): boolean;
  /** Returns the reason why the service is not ready, if any. A degraded instance is ready. */
  readiness(): string | undefined;
}

export interface DedupStatus {
  readonly instance: string;
  readonly partitions: readonly PartitionStatus[];
  /** The `heartbeats` partitions held here, if any cluster is spread. */
  readonly electors: readonly ClaimStatus[];
  readonly clusters: readonly ClusterStatus[];
  /** The shards held here. Other instances may hold other shards of the same cluster. */
  readonly shards: readonly ShardStatus[];
  /** The senders that lack the cluster or the replica label. Times are log times, Unix ms. */
  readonly senders: readonly UnpairedStatus[];
  /** One message for each problem that does not stop processing. */
  readonly degraded: readonly string[];
}

/** Creates the service that elects one replica per cluster and writes its samples to `deduped` exactly once. */
export function createDedup(options: DedupOptions): DedupService {
  return new Dedup(options);
}

class Dedup implements DedupService {
  readonly name = 'dedup';
  readonly #options: DedupOptions;
  readonly #context: WorkerContext;
  readonly #leasePurge: LeasePurge;
  readonly #workers = new Set<PartitionWorker<PartitionShards>>();
  #configured: ConfiguredSettings;
  readonly #electors = new Set<ElectorWorker>();
  #memberships: readonly Membership[] = [];
  #phase: 'new' | 'running' | 'stopped' = 'new';

  constructor(options: DedupOptions) {
    this.#options = options;
    this.#configured = this.#toConfigured(options.settings, false);
    const { settings, log, topics, clock } = options;
    const logger = throttleLogger(options.logger, { now: options.now });
    const metrics = options.metrics.instruments(DEDUP_METRICS);
    const { updateTimeoutMs, updateTimeoutJitterMs } = settings.elections;
    const slots = new ClusterSlots({
      reader: log,
      appender: log,
      held: () => [...this.#workers, ...this.#electors].map((worker) => worker.held),
      electsSpread: () => this.#electsSpread,
      topic: topics.clusters,
      intervalMs: updateTimeoutMs,
      clock,
      logger,
    });
    const leases = new LeaseKeeper({
      store: options.leases,
      owner: options.instance,
      ttlMs: settings.leaseTtlMs,
      renewAfterMs: updateTimeoutMs + updateTimeoutJitterMs,
      clock,
      logger,
      metrics,
    });
    this.#leasePurge = new LeasePurge({
      store: options.leases,
      afterMs: () => this.#configured.settings.elections.forgetAfterMs,
      clock,
      logger,
    });
    this.#context = {
      ...options,
      reader: timedReader(log, [topics.samples, topics.heartbeats]),
      appender: log,
      configured: () => this.#configured,
      beat: new CommitBeat(settings, clock),
      leases,
      limit: new ClusterLimit({ clock, logger }),
      logger,
      metrics,
      slots,
    };
    options.metrics.beforeRender(() => this.#collect());
    options.metrics.beforeRead(async () => {
      this.#collectGrowth();
      await Promise.all([...this.#workers, ...this.#electors].map((worker) => worker.collectLag()));
    });
  }

  async start(signal: AbortSignal): Promise<void> {
    const { clock } = this.#options;
    const { logger } = this.#context;
    await this.#context.slots.census.start(signal);
    const samples = await retryWhileUnavailable(() => this.#joinSamples(), { clock, logger, signal });
    this.#memberships = [samples];
    if (this.#electsSpread) {
      const heartbeats = await retryWhileUnavailable(() => this.#joinHeartbeats(), { clock, logger, signal });
      this.#memberships = [samples, heartbeats];
    }
    // A `stop` call during startup found no groups to leave.
    if (this.#phase === 'stopped') await this.#leave();
    else this.#phase = 'running';
  }

  get #electsSpread(): boolean {
    return this.#options.settings.spread?.some(({ shards }) => shards > 1) === true;
  }

  #joinSamples(): Promise<Membership> {
    const { topics, settings } = this.#options;
    return this.#join(settings.group, topics.samples, (claim) =>
      runTracked(this.#workers, new PartitionWorker(this.#context, claim, new PartitionShards())),
    );
  }

  #joinHeartbeats(): Promise<Membership> {
    const { topics, settings } = this.#options;
    return this.#join(electorGroup(settings), topics.heartbeats, (claim) =>
      runTracked(this.#electors, new ElectorWorker(this.#context, claim)),
    );
  }

  #join(group: string, topic: string, onClaim: (claim: Claim) => Promise<void>): Promise<Membership> {
    return this.#options.log.join({
      group,
      topics: [topic],
      onClaim,
      onError: (error) => {
        this.#context.metrics.claimsEnded.inc({ error: classify(error) });
        this.#context.logger.warn({ error }, 'partition or membership interrupted');
      },
    });
  }

  async stop(): Promise<void> {
    this.#phase = 'stopped';
    await this.#leave();
    await this.#context.leases.stop();
    await this.#leasePurge.stop();
    await this.#context.slots.census.stop();
  }

  reload(settings: DecisionSettings): void {
    this.#configured = this.#toConfigured(settings, true);
    for (const worker of [...this.#workers, ...this.#electors]) worker.offerSettings();
  }

  #toConfigured(settings: DecisionSettings, isReload: boolean): ConfiguredSettings {
    const { instance, now } = this.#options;
    return { settings, ...settingsDocument(settings), instance, readAtMs: now(), isReload };
  }

  async #leave(): Promise<void> {
    const memberships = this.#memberships;
    this.#memberships = [];
    await Promise.all(memberships.map((membership) => membership.leave()));
  }

  holds(partition: number): boolean {
    return [...this.#workers].some(({ status }) => status.partition === partition);
  }

  seriesCount(): number {
    return [...this.#workers].reduce((sum, { state }) => sum + (state?.index.size ?? 0), 0);
  }

  status(): DedupStatus {
    const workers = [...this.#workers].sort((a, b) => a.status.partition - b.status.partition);
    const clusters = [...workers, ...this.#electors].flatMap((worker) => worker.clusters);
    return {
      instance: this.#options.instance,
      partitions: workers.map(({ status }) => status),
      electors: Array.from(this.#electors, ({ status }) => status).sort((a, b) => a.partition - b.partition),
      clusters,
      shards: workers.flatMap(({ state, status, external }) =>
        state === undefined ? [] : external.statuses(status.partition, state.streams),
      ),
      senders: workers.flatMap(({ state, status }) =>
        state === undefined ? [] : unpairedStatuses(status.partition, state.senders),
      ),
      degraded: [
        ...this.#context.leases.degraded,
        ...this.#context.limit.degraded,
        ...silentPins(clusters),
        ...this.#foreignSettings(),
        ...waitingNote(workers.reduce((sum, worker) => sum + worker.external.waitingLong, 0)),
      ],
    };
  }

  /** Describes the partitions whose active settings differ from this instance's configuration. */
  #foreignSettings(): readonly string[] {
    const { samples, heartbeats } = this.#foreignPartitions();
    const message = "use settings that differ from this instance's configuration";
    return [
      ...(samples.length === 0 ? [] : [`partitions ${samples.join(', ')} ${message}`]),
      ...(heartbeats.length === 0 ? [] : [`partitions ${heartbeats.join(', ')} of heartbeats ${message}`]),
    ];
  }

  #foreignPartitions(): Readonly<Record<SettingsScope, readonly number[]>> {
    const { hash } = this.#configured;
    const isForeign = (activeSettings: PartitionSettings | undefined): boolean =>
      activeSettings !== undefined && activeSettings.newest.hash !== hash;
    const samples = [...this.#workers].filter(({ state }) => isForeign(state?.activeSettings));
    const heartbeats = [...this.#electors].filter(({ state }) => isForeign(state?.activeSettings));
    const partitionOf = ({ status }: ClaimWorker<ClaimState>): number => status.partition;
    return { samples: samples.map(partitionOf), heartbeats: heartbeats.map(partitionOf) };
  }

  readiness(): string | undefined {
    if (this.#phase === 'running') return undefined;
    return this.#phase === 'new' ? 'dedup has not joined its group yet' : 'dedup has stopped';
  }

  #collect(): void {
    const { metrics, leases } = this.#context;
    const indexes = Array.from(this.#workers, ({ state }) => state?.index);
    metrics.claims.set(this.#workers.size);
    const foreign = this.#foreignPartitions();
    metrics.settingsForeign.set(foreign.samples.length + foreign.heartbeats.length);
    metrics.series.set(this.seriesCount());
    const merges = [...this.#workers].flatMap((worker) => worker.merges);
    metrics.seriesBytes.set([...indexes, ...merges].reduce((sum, part) => sum + (part?.memoryBytes ?? 0), 0));
    metrics.seamsOpen.set(merges.filter(({ isReading }) => isReading).length);
    metrics.fillsOpen.set(merges.filter(({ state }) => state.fill !== undefined).length);
    metrics.standbysRead.set(merges.filter(({ readsStandbys }) => readsStandbys).length);
    this.#collectClusters();
    metrics.waitingShards.set(Array.from(this.#workers).reduce((sum, worker) => sum + worker.external.waiting, 0));
    metrics.leasesHeld.set(leases.counts.held);
    metrics.leaseQueue.set(leases.counts.queued);
  }

  #collectGrowth(): void {
    const { suddenGrowth } = this.#context.metrics;
    suddenGrowth.reset();
    const streams = [...this.#workers].flatMap(({ state }) => [...(state?.index.growths() ?? [])]);
    for (const [clusterId, gain] of suddenGains(streams)) {
      const [user = '', cluster = ''] = clusterId.split('/').map(unescapeSegment);
      suddenGrowth.set({ user, cluster }, gain);
    }
  }

  #collectClusters(): void {
    const { senderVerdict, replicaScore, failoverTimeout } = this.#context.metrics;
    for (const gauge of [senderVerdict, replicaScore, failoverTimeout]) gauge.reset();
    const { clusters, senders } = this.status();
    for (const { tenant: user, cluster, replica, verdict } of senders) {
      senderVerdict.set({ user, cluster: cluster ?? '', replica: replica ?? '', verdict }, 1);
    }
    for (const { tenant: user, cluster, elected, replicas } of clusters) {
      if (elected !== undefined) failoverTimeout.set({ user, cluster }, elected.failoverTimeoutMs / 1000);
      for (const { replica, verdict, score } of replicas) {
        replicaScore.set({ user, cluster, replica }, score);
        if (verdict !== undefined) senderVerdict.set({ user, cluster, replica, verdict }, 1);
      }
    }
  }
}

/** Runs a worker and keeps it in the set until it ends. */
async function runTracked<W extends { run(): Promise<void> }>(workers: Set<W>, worker: W): Promise<void> {
  workers.add(worker);
  try {
    await worker.run();
  } finally {
    workers.delete(worker);
  }
}

function waitingNote(shards: number): readonly string[] {
  if (shards === 0) return [];
  return [
    `samples of ${shards} shards of spread clusters wait for an election: check that their replicas have heartbeats`,
  ];
}
