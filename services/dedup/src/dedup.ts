import type { LeaseStore } from '@tandem/leases';
import type { Claim, ConsumerGroups, JoinRequest, Log, Membership } from '@tandem/log';
import { outwait, outwaitingReader, WarmUps } from '@tandem/log/state';
import { type SettingsScope, unescapeSegment } from '@tandem/records';
import { classify } from '@tandem/runtime/errors';
import { type Component, Supervisor } from '@tandem/runtime/lifecycle';
import type { MemoryBudget } from '@tandem/runtime/memory';
import { type Metrics, throttleLogger } from '@tandem/runtime/telemetry';

import { ClusterLimit } from './clusters/cluster-limit.ts';
import { ClusterSlots } from './clusters/cluster-slots.ts';
import { type ClusterStatus, clusterStatus, type ShardStatus, silentPins } from './clusters/cluster-status.ts';
import { LeaseKeeper } from './clusters/lease-keeper.ts';
import { purgeLeases } from './clusters/lease-purge.ts';
import type { InstanceContext } from './context.ts';
import { keptUnmissedMs } from './election/settings.ts';
import { DEDUP_METRICS } from './metrics.ts';
import { suddenGains } from './output/series-growth.ts';
import { countTables } from './output/tables-memory.ts';
import { type ClaimStatus, ClaimWorker, type WorkerContext } from './partition/claim-worker.ts';
import { CommitBeat } from './partition/commit-beat.ts';
import { afterLastOutput } from './partition/lost-position.ts';
import type { PartitionProcessor } from './partition/partition-processor.ts';
import { type WarmPartition, warmUp } from './partition/warm-up.ts';
import { retryWhileUnavailable } from './retry.ts';
import { type UnpairedStatus, unpairedStatuses } from './senders/unpaired-watch.ts';
import type { ConfiguredSettings } from './settings/partition-settings.ts';
import { settingsDocument } from './settings/settings-document.ts';
import { type DecisionSettings, type DedupSettings, electorGroup, electsSpread } from './settings/settings.ts';
import { withdrawAbandoned } from './settings/withdrawal.ts';
import { timedReader } from './timed-reader.ts';
import { WaitingClusters } from './waiting-clusters.ts';

export interface DedupOptions extends Omit<InstanceContext, 'reader' | 'appender' | 'metrics'> {
  readonly log: Log;
  /** Takes the log's place for joining groups. */
  readonly groups?: Pick<ConsumerGroups, 'join'> | undefined;
  readonly leases: LeaseStore;
  /** The budget of the process, in which the tables of series and the lists of records count. */
  readonly memory?: MemoryBudget | undefined;
  readonly settings: DedupSettings;
  /** By default the settings count as read now, and thus as newer than those of other instances. */
  readonly settingsRead?: SettingsRead | undefined;
  /** Resolves to whether no running instance has the settings with a hash any more. Without it, none are withdrawn. */
  readonly isAbandoned?: ((hash: string) => Promise<boolean>) | undefined;
  readonly metrics: Metrics;
}

/** When and how an instance has read its settings. */
export type SettingsRead = Pick<ConfiguredSettings, 'readAtMs' | 'isReload'>;

export interface DedupStatus {
  readonly instance: string;
  readonly partitions: readonly ClaimStatus[];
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

/** Returns the status of an instance whose threads each run the service. */
export function joinStatuses(own: DedupStatus, others: readonly DedupStatus[]): DedupStatus {
  const all = [own, ...others];
  const byPartition = <Item extends { readonly partition: number }>(
    items: (status: DedupStatus) => readonly Item[],
  ): Item[] => all.flatMap(items).sort((a, b) => a.partition - b.partition);
  return {
    instance: own.instance,
    partitions: byPartition(({ partitions }) => partitions),
    electors: byPartition(({ electors }) => electors),
    clusters: all.flatMap(({ clusters }) => clusters),
    shards: all.flatMap(({ shards }) => shards),
    senders: all.flatMap(({ senders }) => senders),
    degraded: [...new Set(all.flatMap(({ degraded }) => degraded))],
  };
}

/** Creates the service that elects one replica per cluster and writes its samples to `deduped` exactly once. */
export function createDedup(options: DedupOptions): DedupService {
  return new DedupService(options);
}

/** The service as a component of a process. */
export class DedupService implements Component {
  readonly name = 'dedup';
  readonly #options: DedupOptions;
  readonly #context: WorkerContext;
  readonly #supervisor: Supervisor;
  readonly #workers = new Set<ClaimWorker>();
  readonly #warmUps: WarmUps<WarmPartition>;
  readonly #waiting = new WaitingClusters();
  readonly #stopped = new AbortController();
  /** The loops that end with `#stopped`. */
  readonly #background: Promise<void>[] = [];
  readonly #memberships: Membership[] = [];
  #configured: ConfiguredSettings;
  #isRunning = false;

  constructor(options: DedupOptions) {
    this.#options = options;
    this.#configured = { ...this.#toConfigured(options.settings, false), ...options.settingsRead };
    const { settings, log, topics, clock } = options;
    const logger = throttleLogger(options.logger, { now: options.now });
    const metrics = options.metrics.instruments(DEDUP_METRICS);
    const { updateTimeoutMs, updateTimeoutJitterMs } = settings.elections;
    const reader = timedReader(log, [topics.samples, topics.heartbeats], (bytes) => metrics.reread.inc(bytes));
    const context = {
      ...options,
      reader,
      appender: log,
      logger,
      metrics,
    };
    const renewAfterMs = updateTimeoutMs + updateTimeoutJitterMs;
    const lease = { store: options.leases, owner: options.instance, ttlMs: settings.leaseTtlMs, renewAfterMs };
    this.#context = {
      ...context,
      configured: () => this.#configured,
      beat: new CommitBeat(settings, clock),
      leases: new LeaseKeeper({ ...context, ...lease }),
      limit: new ClusterLimit(context),
      slots: new ClusterSlots(context, () => [...this.#workers], updateTimeoutMs),
    };
    this.#warmUps = new WarmUps((upcoming) => {
      const { topic, partition, signal } = upcoming;
      const committed = (): Promise<number | undefined> =>
        outwait(() => log.committed(settings.group, topic, partition), signal);
      return warmUp(this.#contextUntil(signal), upcoming, committed);
    }, logger);
    const keptMs = (): number => keptUnmissedMs(this.#configured.settings.elections);
    const supervisor = (this.#supervisor = new Supervisor(options));
    this.#background.push(purgeLeases({ supervisor, logger }, options.leases, keptMs, this.#stopped.signal));
    options.metrics.beforeRender(() => this.#collect());
    options.metrics.beforeRead(async () => {
      metrics.settingsInfo.reset();
      metrics.settingsInfo.set({ hash: this.#configured.hash }, 1);
      this.#collectGrowth();
      this.#collectWaiting();
      await Promise.all([...this.#workers].map((worker) => worker.collectLag()));
    });
  }

  async start(signal: AbortSignal): Promise<void> {
    const { slots, settings } = this.#context;
    await slots.start(AbortSignal.any([signal, this.#stopped.signal]));
    this.#background.push(slots.follow(this.#supervisor, this.#stopped.signal));
    const { memory, clock, isAbandoned } = this.#options;
    if (isAbandoned !== undefined) this.#background.push(this.#withdrawAbandoned(isAbandoned));
    if (memory !== undefined) countTables(memory, () => this.#seriesBytes, clock, this.#stopped.signal);
    await this.#join('samples', settings.group, signal);
    if (electsSpread(settings)) await this.#join('heartbeats', electorGroup(settings), signal);
    // A `stop` call during startup found no groups to leave.
    if (this.#stopped.signal.aborted) await this.#leave();
    this.#isRunning = true;
  }

  /** Returns a context in which an outage of the log ends no partition. */
  #contextUntil(signal: AbortSignal): WorkerContext {
    return { ...this.#context, reader: outwaitingReader(this.#context.reader, signal) };
  }

  async #join(scope: SettingsScope, group: string, signal: AbortSignal): Promise<void> {
    const { topics, metrics, logger, clock } = this.#context;
    const onClaim = async (given: Claim): Promise<void> => {
      const claim = scope === 'samples' ? await afterLastOutput(this.#context, given) : given;
      const worker = new ClaimWorker(this.#contextUntil(claim.signal), claim, scope);
      this.#workers.add(worker);
      const warm = this.#warmUps.take(claim).then((state) => state?.past);
      return worker.run(warm).finally(() => this.#workers.delete(worker));
    };
    const problem = 'partition or membership interrupted';
    const onFailure = this.#supervisor.watch({ name: `dedup of ${scope}`, problem, signal: this.#stopped.signal });
    const onError = (error: unknown): void => {
      metrics.claimsEnded.inc({ error: classify(error) });
      onFailure(error);
    };
    const request: JoinRequest = {
      group,
      topics: [topics[scope]],
      onClaim,
      onError,
      keepsState: true,
      // Elections are read back in a moment.
      warmUp: scope === 'samples' ? (upcoming) => this.#warmUps.warmUp(upcoming) : undefined,
    };
    const { log, groups = log } = this.#options;
    this.#memberships.push(await retryWhileUnavailable(() => groups.join(request), { clock, logger, signal }));
  }

  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#leave();
    await this.#context.leases.stop();
    await Promise.all(this.#background);
  }

  /**
   * Publishes new decision settings to the log, where they apply from their offset on. All other settings keep their
   * initial values.
   */
  reload(settings: DecisionSettings): void {
    this.#configured = this.#toConfigured(settings, true);
    for (const worker of this.#workers) worker.offerSettings();
  }

  #withdrawAbandoned(isAbandoned: (hash: string) => Promise<boolean>): Promise<void> {
    const options = {
      isAbandoned,
      supervisor: this.#supervisor,
      logger: this.#context.logger,
      foreignHashes: () => [...this.#workers].flatMap(({ foreignHash }) => foreignHash ?? []),
      renew: () => this.reload(this.#configured.settings),
    };
    return withdrawAbandoned(options, this.#stopped.signal);
  }

  get settingsRead(): SettingsRead {
    const { readAtMs, isReload } = this.#configured;
    return { readAtMs, isReload };
  }

  #toConfigured(settings: DecisionSettings, isReload: boolean): ConfiguredSettings {
    const { instance, now } = this.#options;
    return { settings, ...settingsDocument(settings), instance, readAtMs: now(), isReload };
  }

  async #leave(): Promise<void> {
    await Promise.all(this.#memberships.splice(0).map((membership) => membership.leave()));
  }

  /** Returns the workers of one input topic, by partition. */
  #workersOf(scope: SettingsScope): readonly ClaimWorker[] {
    return [...this.#workers].filter((worker) => worker.scope === scope).sort((a, b) => a.partition - b.partition);
  }

  get #processors(): readonly PartitionProcessor[] {
    return this.#workersOf('samples').flatMap(({ samples }) => samples ?? []);
  }

  /** Whether this instance holds a partition of `samples`. */
  holds(partition: number): boolean {
    return this.#workersOf('samples').some((worker) => worker.partition === partition);
  }

  /** Whether the state of any partition is still being rebuilt. */
  get isTakingOver(): boolean {
    return [...this.#workers].some(({ status }) => status.phase === 'taking-over');
  }

  /** The number of series that this instance keeps track of. */
  seriesCount(): number {
    return sum(this.#processors.map(({ state }) => state.index.size));
  }

  status(): DedupStatus {
    const workers = this.#workersOf('samples');
    const electors = this.#workersOf('heartbeats');
    const clusters = [...workers, ...electors].flatMap((worker) =>
      worker.clusters.map((cluster) => clusterStatus(worker.partition, cluster)),
    );
    return {
      instance: this.#options.instance,
      partitions: workers.map(({ status }) => status),
      electors: electors.map(({ status }) => status),
      clusters,
      shards: this.#processors.flatMap(({ shardStatuses }) => shardStatuses),
      senders: workers.flatMap(({ partition, samples }) =>
        samples ? unpairedStatuses(partition, samples.state.senders) : [],
      ),
      degraded: [
        ...this.#context.leases.degraded,
        ...this.#context.limit.degraded,
        ...silentPins(clusters),
        ...this.#processors.flatMap(({ trackers }) => trackers.degraded),
        ...foreignNote(workers, ''),
        ...foreignNote(electors, ' of heartbeats'),
        ...waitingNote(sum(this.#processors.map(({ shards }) => shards.waiting.long))),
      ],
    };
  }

  /** Returns the reason why the service is not ready, if any. A degraded instance is ready. */
  readiness(): string | undefined {
    if (this.#stopped.signal.aborted) return 'dedup has stopped';
    return this.#isRunning ? undefined : 'dedup has not joined its group yet';
  }

  #collect(): void {
    const { metrics, leases } = this.#context;
    const processors = this.#processors;
    const trackers = processors.flatMap((processor) => processor.trackers.all);
    metrics.claims.set(this.#workersOf('samples').length);
    metrics.settingsForeign.set([...this.#workers].filter(({ hasForeignSettings }) => hasForeignSettings).length);
    metrics.series.set(this.seriesCount());
    metrics.seriesBytes.set(this.#seriesBytes);
    metrics.fillsOpen.set(trackers.filter(({ filler }) => filler?.isFilling === true).length);
    this.#collectClusters();
    this.#collectSilences();
    metrics.waitingShards.set(sum(processors.map(({ shards }) => shards.waiting.all)));
    metrics.leasesHeld.set(leases.counts.held);
    metrics.leaseQueue.set(leases.counts.queued);
  }

  #collectWaiting(): void {
    const { waiting, waitingByCluster } = this.#context.metrics;
    const waits = this.#processors.flatMap(({ order }) => order.waits);
    waiting.set(sum(waits.map(({ samples }) => samples)));
    waitingByCluster.reset();
    for (const { tenant: user, cluster, samples } of this.#waiting.update(waits, this.#context.clock.now())) {
      waitingByCluster.set({ user, cluster }, samples);
    }
  }

  #collectGrowth(): void {
    const { suddenGrowth } = this.#context.metrics;
    suddenGrowth.reset();
    const streams = this.#processors.flatMap(({ state }) => [...state.index.growths()]);
    for (const [clusterId, gain] of suddenGains(streams)) {
      const [user = '', cluster = ''] = clusterId.split('/').map(unescapeSegment);
      suddenGrowth.set({ user, cluster }, gain);
    }
  }

  /** The memory of the tables of series, and of the fillers' lists of records. */
  get #seriesBytes(): number {
    const lists = this.#processors.flatMap(({ trackers }) =>
      trackers.all.flatMap(({ filler }) => filler?.recent ?? []),
    );
    return sum([...this.#processors.map(({ state }) => state.index), ...lists].map(({ memoryBytes }) => memoryBytes));
  }

  #collectSilences(): void {
    const { silentSeconds } = this.#context.metrics;
    silentSeconds.reset();
    for (const { tenant: user, cluster, unheardMs } of [...this.#workers].flatMap((worker) => worker.silences()))
      if (unheardMs !== undefined) silentSeconds.set({ user, cluster }, unheardMs / 1000);
  }

  #collectClusters(): void {
    const { senderVerdict, replicaScore, failoverTimeout } = this.#context.metrics;
    for (const gauge of [senderVerdict, replicaScore, failoverTimeout]) gauge.reset();
    const { clusters, senders } = this.status();
    for (const { tenant: user, cluster, replica, verdict } of senders) {
      senderVerdict.set({ user, cluster: cluster ?? '', replica: replica ?? '', verdict }, 1);
    }
    for (const { tenant: user, cluster, elected, replicas, hasOnlyGuests } of clusters) {
      if (hasOnlyGuests === true) continue;
      if (elected !== undefined) failoverTimeout.set({ user, cluster }, elected.failoverTimeoutMs / 1000);
      for (const { replica, verdict, score } of replicas) {
        replicaScore.set({ user, cluster, replica }, score);
        if (verdict !== undefined) senderVerdict.set({ user, cluster, replica, verdict }, 1);
      }
    }
  }
}

function sum(counts: readonly number[]): number {
  return counts.reduce((a, b) => a + b, 0);
}

function foreignNote(workers: readonly ClaimWorker[], ofTopic: string): readonly string[] {
  const partitions = workers.filter(({ hasForeignSettings }) => hasForeignSettings).map(({ partition }) => partition);
  if (partitions.length === 0) return [];
  return [`partitions ${partitions.join(', ')}${ofTopic} use settings that differ from this instance's configuration`];
}

function waitingNote(shards: number): readonly string[] {
  if (shards === 0) return [];
  return [
    `samples of ${shards} shards of spread clusters wait for an election: check that their replicas have heartbeats`,
  ];
}
