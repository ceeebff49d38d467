import { hash } from 'node:crypto';
import { performance } from 'node:perf_hooks';
import { Readable } from 'node:stream';

import { targetGroup } from '@tandem/admin/log/target-registry';
import type { Claim, ConsumerGroups, LogRecord, Membership, OutgoingRecord, RecordReader } from '@tandem/log';
import type { KafkaAccess } from '@tandem/runtime/connection-config';
import type { Supervisor } from '@tandem/runtime/lifecycle';
import { neverBack } from '@tandem/runtime/time';

import type { AggregatesContext, AggregationSettings } from './aggregates/context.ts';
import { TargetAggregates } from './aggregates/target-aggregates.ts';
import type { Target } from './config/target.ts';
import { isSent, needsLabel } from './config/tenants.ts';
import { LagWatch, type PartitionLag, type Retention } from './lag-watch.ts';
import { type LaneOptions, Lanes } from './lanes/lanes.ts';
import type { Reporting } from './metrics.ts';
import { PartitionObserver, TargetOutage, type WriteClient } from './observer.ts';
import { PartitionForwarder, type Selection } from './partition-forwarder.ts';
import { AgeClock } from './prepare/age-limit.ts';
import { ClassicOrigins } from './prepare/classic-origins.ts';
import { FamilyCache } from './prepare/family-cache.ts';
import { Preparer } from './prepare/preparer.ts';
import { GroupPositions, type PositionReader } from './queue/group-positions.ts';
import { Negotiator } from './queue/negotiator.ts';
import { Pace } from './queue/pace.ts';
import { type BookSending, RateLimit, sendingSchedule } from './queue/rate-limit.ts';
import { RoundGate } from './queue/round-gate.ts';
import { SetAside } from './queue/set-aside.ts';
import { TargetLimits } from './queue/target-limits.ts';
import { RetentionLoss } from './retention-loss.ts';
import { Admission } from './routing/admission.ts';
import { partsBy, type PartsOf } from './routing/parts.ts';

type Reader = Pick<RecordReader, 'read' | 'bounds'>;

/** What forwarding needs of the log. */
export type ForwardLog = ConsumerGroups & PositionReader & Pick<RecordReader, 'read' | 'bounds' | 'offsetAt'>;

/** Settings resolved from the configuration. */
export interface ForwardSettings {
  readonly targets: readonly Target[];
  /** Full names of the topics. */
  readonly topics: {
    /** The topics that every target gets: `deduped`, plus `rollups` if rules are configured. */
    readonly sources: readonly string[];
    /** `rollups`, if it is among them. */
    readonly rollups?: string | undefined;
    readonly rejects: string;
  };
  /** Its results need no label that names it. Without it, those of no tenant get one. */
  readonly defaultTenant?: string;
  /** How the log gets to its brokers, if it is on Kafka. */
  readonly logAccess?: KafkaAccess | undefined;
  /** Without it, no target gets aggregates. */
  readonly aggregation?: AggregationSettings;
  /** Interval between commits while there is nothing to send. */
  readonly commitIntervalMs: number;
  readonly retention: Retention;
  /** Largest record of `rejects`, bytes. */
  readonly maxRecordBytes: number;
  /** Maximum decompressed body size. */
  readonly maxDecodedBytes: number;
}

export interface TargetForwarderOptions extends Omit<Reporting, 'target'>, Pick<AggregatesContext, 'memory'> {
  readonly target: Omit<Target, 'transport'>;
  /** The ID by which the log knows the target. */
  readonly id: string;
  /** Partitions without a position begin at this append time, Unix ms. By default, and with 0, at their oldest record. */
  readonly startMs?: number;
  readonly sender: WriteClient;
  /** By default the target has a schedule of its own. */
  readonly book?: BookSending | undefined;
  readonly log: ForwardLog;
  readonly supervisor: Supervisor;
  /** Takes the log's place for joining the group. */
  readonly groups?: Pick<ConsumerGroups, 'join'> | undefined;
  /** Prefix of the consumer group's name. */
  readonly groupPrefix: string;
  /** Returns the share of the embedded log's room that a group's backlog takes. */
  readonly roomUsedBy?: ((group: string) => number) | undefined;
  readonly settings: ForwardSettings;
  /** Returns the total time in which the event loop has had work. By default it is measured. */
  readonly busyMs?: () => number;
}

/** Grace period for in-flight requests on shutdown, short enough to exit within 10 s. */
const SHUTDOWN_GRACE_MS = 4000;

function logOfTarget(log: ForwardLog, aggregates: TargetAggregates): ForwardLog {
  return {
    read: (request) => aggregates.read(request),
    join: (options) => log.join(options),
    bounds: (...at) => log.bounds(...at),
    offsetAt: (...at) => log.offsetAt(...at),
    partitions: (...at) => log.partitions(...at),
    layoutStarts: (...at) => log.layoutStarts(...at),
    committed: (...at) => log.committed(...at),
    committedProgress: (...at) => log.committedProgress(...at),
  };
}

/** Returns the target's settings for Tandem's own results, which must not become one series with another tenant's. */
function forResults(target: Omit<Target, 'transport'>, defaultTenant: string | undefined): Omit<Target, 'transport'> {
  if (defaultTenant === undefined) return target;
  const { tenancy, relabelingOf, labellingOf, relabelingDigest } = target;
  const { isInRequest, only = [], ids } = tenancy;
  // The label changes the hashes by which progress names series.
  const decisive = JSON.stringify([relabelingDigest, defaultTenant, isInRequest, [...only], [...ids]]);
  return {
    ...target,
    relabelingOf: (tenant) => (needsLabel(tenancy, tenant, defaultTenant) ? labellingOf(tenant) : relabelingOf(tenant)),
    relabelingDigest: hash('sha256', decisive).slice(0, 16),
  };
}

function rateLimitOf(options: TargetForwarderOptions, now: () => number): RateLimit | undefined {
  const { target, metrics, book = sendingSchedule(now) } = options;
  const { maxSamplesPerSecond } = target.queue;
  if (maxSamplesPerSecond === 0) return undefined;
  return new RateLimit(
    (samples) => book(target.name, samples, maxSamplesPerSecond),
    (waitMs) => metrics.rateLimited.inc({ target: target.name }, waitMs / 1000),
  );
}

/** Forwards to one target. Each target has its own consumer group, so a slow one does not delay the others. */
export class TargetForwarder {
  /** Its `now` is for durations, and `#wallNow` for comparisons with append times. */
  readonly #options: TargetForwarderOptions;
  readonly #wallNow: () => number;
  readonly #ageClock: AgeClock;
  readonly #families = new FamilyCache();
  readonly #origins: ClassicOrigins;
  readonly #limits: TargetLimits;
  readonly #rate: RateLimit | undefined;
  readonly #stopping = new AbortController();
  readonly #gate = new RoundGate(this.#stopping.signal);
  readonly #abandon = new AbortController();
  readonly #running = new Set<Promise<void>>();
  readonly #observers = new Map<PartitionObserver, SetAside>();
  readonly #outage: TargetOutage;
  readonly #loss: RetentionLoss;
  readonly #aggregates: TargetAggregates | undefined;
  readonly #partsOf: PartsOf | undefined;
  readonly #admission: Admission | undefined;
  #joined: { readonly topics: readonly string[]; readonly membership: Membership } | undefined;

  constructor(options: TargetForwarderOptions) {
    const now = neverBack(options.now);
    this.#limits = new TargetLimits(options.target, options.logger, now);
    this.#rate = rateLimitOf(options, now);
    const { routing } = options.target.tenancy;
    this.#partsOf = partsBy(options.target.tenancy, options.settings.maxDecodedBytes);
    this.#origins = new ClassicOrigins(now);
    this.#admission = routing && new Admission(routing, now);
    const client = options.target.negotiates ? new Negotiator(options.sender, this.#limits, now) : options.sender;
    const send: WriteClient['send'] = (request) => {
      this.#admission?.used(request.tenant);
      return client.send(request);
    };
    const { aggregation } = options.settings;
    const aggregates =
      aggregation && new TargetAggregates({ ...options, ...aggregation, stopping: this.#stopping.signal });
    this.#aggregates = aggregates;
    const log = aggregates === undefined ? options.log : logOfTarget(options.log, aggregates);
    this.#options = { ...options, now, sender: { send }, log };
    this.#wallNow = options.now;
    this.#ageClock = new AgeClock(options.now);
    this.#outage = new TargetOutage(options.target.name, options.logger, options.metrics);
    this.#loss = new RetentionLoss({
      ...this.#options,
      target: options.target.name,
      isWanted: (tenant) => isSent(options.target.tenancy, tenant),
      partsOf: this.#partsOf,
    });
  }

  /** Joins the target's group. */
  async start(): Promise<void> {
    const { target, id, groupPrefix, settings, supervisor, roomUsedBy } = this.#options;
    await this.#aggregates?.refresh();
    await this.#join();
    this.#aggregates?.start(() => this.#join());
    const backlogs = (): PartitionLag[] => [...this.#observers.keys()].flatMap((observer) => observer.backlogs);
    const { retention } = settings;
    const roomUsed = (): number => roomUsedBy?.(targetGroup(groupPrefix, id)) ?? 0;
    const watch = new LagWatch({
      ...this.#options,
      target: target.name,
      retention,
      roomUsed,
      backlogs,
      loss: this.#loss,
    });
    void watch.run(supervisor, this.#stopping.signal);
  }

  /** Joins with the topics that the target has now, unless it has done so. */
  async #join(): Promise<void> {
    const { log, groups = log, target, id, groupPrefix, settings, supervisor } = this.#options;
    const topics = [...settings.topics.sources, ...(this.#aggregates?.sources ?? [])];
    if (this.#joined?.topics.length === topics.length) return;
    await this.#joined?.membership.leave();
    this.#joined = undefined;
    const { name } = target;
    const group = targetGroup(groupPrefix, id);
    const positions = new GroupPositions(log, group, topics, target.tenancy);
    const pace = new Pace({
      ...this.#options,
      now: this.#wallNow,
      positions: (tenant) => positions.read(tenant),
      unwritten: () => this.#aggregates?.head(),
      signal: this.#stopping.signal,
    });
    const membership = await groups.join({
      group,
      topics,
      onClaim: async (claim) => {
        const isNew = (await log.committed(group, claim.topic, claim.partition)) === undefined;
        await this.forwardClaim(positions.follow(isNew ? await this.#begin(claim) : claim), { pace });
      },
      beforeRebalance: (over) => this.#gate.pause(over),
      onError: supervisor.watch({
        name: `forward to ${name}`,
        problem: 'forwarding interrupted; resuming from the committed position',
        fields: { target: name },
        signal: this.#stopping.signal,
      }),
    });
    this.#joined = { topics, membership };
  }

  /** Commits where a partition begins. A target that is down from its first day would otherwise never learn of a loss. */
  async #begin(claim: Claim): Promise<Claim> {
    const { log, startMs = 0 } = this.#options;
    const { topic, partition, signal } = claim;
    const position = startMs === 0 ? claim.position : await log.offsetAt(topic, partition, startMs);
    await claim.commit(position);
    return { topic, partition, position, signal, commit: (...commit) => claim.commit(...commit) };
  }

  /** Waits for in-flight requests, commits and leaves the group. */
  async stop(): Promise<void> {
    this.#stopping.abort();
    this.#loss.close();
    const abandoning = setTimeout(() => {
      this.#abandon.abort();
    }, SHUTDOWN_GRACE_MS);
    await Promise.allSettled([...this.#running, this.#aggregates?.stop()]);
    clearTimeout(abandoning);
    this.#outage.nameAside([]);
    this.#options.metrics.labelTenants.remove({ target: this.#options.target.name });
    await this.#joined?.membership.leave();
  }

  /** Updates the lag gauges of all claimed partitions. */
  collect(): void {
    for (const observer of this.#observers.keys()) observer.collect();
    this.#outage.nameAside([...this.#observers.values()].flatMap(({ causes }) => causes));
    this.#aggregates?.collect();
    const { metrics, target } = this.#options;
    if (this.#admission !== undefined) metrics.labelTenants.set({ target: target.name }, this.#admission.size);
  }

  /**
   * Forwards a claim of any group, without {@link start}. It resolves after the last commit, when the selection is
   * delivered, the claim ends or {@link stop} is called.
   */
  forwardClaim(claim: Claim, selection: Selection = {}): Promise<void> {
    return this.#track(claim, selection, this.#options.log);
  }

  /**
   * Delivers one record outside any group, with the usual retries.
   *
   * @returns the records for `rejects`, which the caller must store, or `undefined` if {@link stop} interrupted it
   */
  async deliverRecord(
    record: LogRecord,
    { topic, partition }: Pick<Claim, 'topic' | 'partition'>,
  ): Promise<readonly OutgoingRecord[] | undefined> {
    await this.#aggregates?.refresh();
    const end = record.offset + 1;
    let rejects: readonly OutgoingRecord[] | undefined;
    const commit: Claim['commit'] = (next, outputs = []) => {
      if (next === end) rejects = outputs;
      return Promise.resolve();
    };
    const claim = { topic, partition, position: record.offset, signal: new AbortController().signal, commit };
    const records = [this.#aggregates?.asBody(record) ?? record];
    const reader: Reader = {
      read: () => Readable.from([{ topic, partition, records, nextOffset: end, end }]),
      bounds: () => Promise.resolve({ start: record.offset, end }),
    };
    await this.#track(claim, { until: end }, reader);
    return rejects;
  }

  async #track(claim: Claim, selection: Selection, reader: Reader): Promise<void> {
    if (this.#stopping.signal.aborted) return;
    const running = this.#run(claim, selection, reader);
    this.#running.add(running);
    try {
      await running;
    } finally {
      this.#running.delete(running);
    }
  }

  async #run(claim: Claim, selection: Selection, reader: Reader): Promise<void> {
    const { target, metrics, logger, now } = this.#options;
    const { name } = target;
    const { topic, partition } = claim;
    const reporting = { target: name, metrics, logger, now: this.#wallNow };
    const observer = new PartitionObserver({ ...reporting, topic, partition, outage: this.#outage });
    const aside = new SetAside(now);
    this.#observers.set(observer, aside);
    metrics.claims.inc({ target: name });
    try {
      const whole = { claim, selection, reader, observer, gate: this.#gate, stopping: this.#stopping.signal };
      const forward = (lane: LaneOptions): Promise<void> => this.#forward(lane, observer, aside);
      const routed = { partsOf: this.#partsOf, routing: target.tenancy.routing?.digest };
      // A range is done only when all its tenants are, so lanes would gain nothing.
      if (!target.tenancy.isInRequest || selection.until !== undefined) await forward(whole);
      else await new Lanes({ whole, forward, target: name, logger, now, ...routed }).run();
    } finally {
      metrics.claims.dec({ target: name });
      this.#observers.delete(observer);
      observer.released();
      if (this.#observers.size === 0) this.#outage.released();
    }
  }

  async #forward(lane: LaneOptions, partition: PartitionObserver, aside: SetAside): Promise<void> {
    const { settings, sender } = this.#options;
    const hasResults = [settings.topics.rollups, settings.aggregation?.topics.aggregates].includes(lane.claim.topic);
    const target = hasResults ? forResults(this.#options.target, settings.defaultTenant) : this.#options.target;
    const preparing = {
      target,
      hasResults,
      families: this.#families,
      origins: this.#origins,
      admission: this.#admission,
      maxDecodedBytes: settings.maxDecodedBytes,
      aggregated: this.#aggregates?.filterOf(lane.claim.topic),
      now: this.#ageClock.now,
    };
    await new PartitionForwarder({
      ...this.#options,
      ...lane,
      target,
      sender: { send: (request) => sender.send({ ...request, sourcePartition: lane.claim.partition }) },
      pace: lane.selection.pace,
      partsOf: this.#partsOf,
      aside,
      limits: this.#limits,
      rate: this.#rate,
      abandon: this.#abandon.signal,
      preparer: new Preparer(preparing),
      sparePreparer: () => new Preparer(preparing),
      wallNow: this.#wallNow,
      busyMs: this.#options.busyMs ?? (() => performance.eventLoopUtilization().active),
      onLost: (lost) =>
        void this.#loss.reached({ ...lost, tenants: partition.scopeOf(lane.observer) }, this.#stopping.signal),
    }).run();
  }
}
