import { type CommandOutcome, type Election } from './election/decide.ts';
import { type ElectedState } from './election/cluster-state.ts';
import { type SenderReport, type SenderVerdict } from './election/sender-watch.ts';
import { type SettingsOutcome } from './election/settings-succession.ts';
import { type Command, type DedupedHeaders } from '@tandem/records';
import { type LostRange } from '@tandem/log';
import { type Logger } from '@tandem/runtime/telemetry';

import { type ClusterLimit } from './cluster-limit.ts';
import { type ClusterName } from './cluster-records.ts';
import { FillObserver } from './fill/fill-observer.ts';
import { type SettingsChange } from './in-force/partition-settings.ts';
import { type SettingsPlace } from './in-force/settings-records.ts';
import { type TallyRow } from './ledger/tally.ts';
import { type DedupMetrics } from './metrics.ts';
import { type OpenSeam } from './seam/open-seam.ts';

const FORGET_TENANT_MS = 3_600_000;

/** The drop reasons that are caused by a limit. */
export type LimitReason = 'too-many-clusters' | 'too-many-replicas';

export function isLimit(reason: string): reason is LimitReason {
  return reason === 'too-many-clusters' || reason === 'too-many-replicas';
}

/** The warning logged for each verdict. */
const ADVICE: Readonly<Record<Exclude<SenderVerdict, 'ok'>, string>> = {
  alone: 'no other replica of the cluster is heard: nobody would take over',
  shared: 'two senders seem to have this replica name: its samples come twice, or at uneven distances',
  'other-targets':
    'this standby has targets that the elected replica lacks, and they are dropped: give each shard a cluster label of its own',
  'clock-ahead': 'the samples of this replica are stamped ahead: look at its clock',
};

export interface ObserverOptions {
  readonly metrics: DedupMetrics;
  readonly logger: Logger;
  readonly limit: ClusterLimit;
}

/** Reports committed counts and elections as metrics and log lines. */
export class DedupObserver {
  readonly #metrics: DedupMetrics;
  readonly #logger: Logger;
  readonly #limit: ClusterLimit;
  /** The monotonic time at which each tenant with its own counters was last counted. */
  readonly #countedAtMs = new Map<string, number>();
  #sweptAtMs = 0;
  readonly fills: FillObserver;

  constructor({ metrics, logger, limit }: ObserverOptions) {
    this.fills = new FillObserver({ metrics, logger });
    this.#metrics = metrics;
    this.#logger = logger;
    this.#limit = limit;
  }

  /** Adds a transaction's counts to the metrics. */
  counted(rows: readonly TallyRow[]): void {
    const nowMs = performance.now();
    if (nowMs - this.#sweptAtMs > FORGET_TENANT_MS) this.#forgetSilentTenants(nowMs);
    for (const row of rows) {
      this.#countedAtMs.set(row.tenant, nowMs);
      this.#metrics.received.inc(row.samples);
      this.#metrics.emitted.inc(row.emitted);
      this.#metrics.caughtUp.inc(row.caughtUp);
      this.#metrics.filledSamples.inc(row.filled);
      if (row.cluster === null) this.#metrics.nonHaSamples.inc({ user: row.tenant }, row.samples);
      for (const [reason, samples] of Object.entries(row.dropped)) this.#dropped(row, reason, samples);
    }
  }

  #forgetSilentTenants(nowMs: number): void {
    for (const [user, atMs] of this.#countedAtMs) {
      if (atMs >= this.#sweptAtMs) continue;
      this.#countedAtMs.delete(user);
      this.#metrics.nonHaSamples.remove({ user });
      for (const reason of ['too-many-clusters', 'too-many-replicas']) this.#metrics.overLimit.remove({ user, reason });
    }
    this.#sweptAtMs = nowMs;
  }

  #dropped({ tenant: user, cluster }: TallyRow, reason: string, samples: number): void {
    this.#metrics.dropped.inc({ reason }, samples);
    if (reason === 'standby') this.#metrics.dedupedSamples.inc({ user, cluster: cluster ?? '' }, samples);
    if (isLimit(reason)) this.#metrics.overLimit.inc({ user, reason }, samples);
  }

  /** Series that only the replica before had, ended with stale markers. */
  orphansMarked(series: number): void {
    this.#metrics.orphans.inc(series);
  }

  /** A seam was read again up to the live position. */
  joined({ tenant, cluster }: ClusterName, { replica, epoch, offset }: OpenSeam): void {
    this.#metrics.seams.inc();
    this.#logger.info({ tenant, cluster, replica, epoch, offset }, 'caught up with what the standby had sent');
  }

  /** Samples older than their series' last one that went on. */
  passedOutOfOrder(samples: number): void {
    this.#metrics.outOfOrder.inc(samples);
  }

  /** Samples went on that are stamped far ahead, because no standby could take over. */
  passedFarAhead({ tenant, pair }: DedupedHeaders, samples: number): void {
    this.#metrics.farAhead.inc(samples);
    this.#logger.warn(
      { tenant, ...pair, samples },
      'samples are stamped far ahead of their arrival: look at the clocks',
    );
  }

  watermark(partition: number, watermarkMs: number): void {
    this.#metrics.watermark.set({ partition: String(partition) }, watermarkMs / 1000);
  }

  /** A record was written that holds samples at or before the watermark. */
  late(): void {
    this.#metrics.late.inc();
  }

  refusedByLimit(name: ClusterName, reason: LimitReason): void {
    if (reason === 'too-many-clusters') this.#limit.refused(name);
    else {
      const { tenant, cluster } = name;
      this.#logger.warn({ tenant, cluster }, 'cluster has too many replicas, samples of further ones are dropped');
    }
  }

  /** Retention has overtaken the partition's processing. */
  lost({ topic, partition, from, to }: LostRange): void {
    this.#metrics.lostToRetention.inc(to - from);
    this.#logger.error({ topic, partition, from, to }, 'retention removed records before they were read');
  }

  /** Retention has overtaken the elector: what was sent meanwhile is in `samples` all the same. */
  lostHeartbeats({ topic, partition, from, to }: LostRange): void {
    this.#logger.warn({ topic, partition, from, to }, 'retention removed heartbeats before they were read');
  }

  /** A heartbeat of a cluster that nobody elects in. */
  voidHeartbeat({ tenant, cluster }: ClusterName): void {
    this.#metrics.voidHeartbeats.inc();
    this.#logger.warn({ tenant, cluster }, 'cluster is spread by ingest, but not by stream.spread of this process');
  }

  rejected(reason: string): void {
    this.#metrics.rejects.inc({ reason });
  }

  elected({ tenant, cluster }: ClusterName, { epoch, replica, reason, detail, previous }: Election): void {
    const labels = { user: tenant, cluster };
    this.#metrics.elections.inc({ ...labels, reason });
    if (previous === undefined) {
      this.#logger.info({ tenant, cluster, replica, epoch }, 'first replica elected');
      return;
    }
    if (detail === 'clock-ahead') this.#logger.warn({ tenant, cluster, replica: previous.replica }, ADVICE[detail]);
    const why = detail === undefined ? { reason } : { reason, detail };
    this.#logger.info(
      { tenant, cluster, replica, epoch, previous: previous.replica, ...why },
      'another replica elected',
    );
    this.#metrics.electedChanges.inc(labels);
    this.#metrics.electedStatus.remove({ ...labels, replica: previous.replica });
  }

  obeyed({ tenant, cluster, command, replica, by, why }: Command, outcome: CommandOutcome): void {
    this.#metrics.commands.inc({ command, outcome });
    this.#logger.info({ tenant, cluster, command, replica: replica ?? '', by, why, outcome }, 'operator command');
  }

  /** Settings took their place in the log. */
  offeredSettings(place: SettingsPlace, { instance, hash }: SettingsChange, outcome: SettingsOutcome): void {
    this.#metrics.settings.inc({ outcome });
    this.#logger.info({ ...place, instance, hash, outcome }, 'settings met in the log');
  }

  /** Logs a change in a sender's verdict. */
  judgedSender({ tenant, cluster }: ClusterName, { replica, verdict, aheadMs }: SenderReport): void {
    const fields = { tenant, cluster, replica, verdict };
    if (verdict === 'ok') this.#logger.info(fields, 'sender is in order again');
    else this.#logger.warn(verdict === 'clock-ahead' ? { ...fields, ahead_ms: aheadMs } : fields, ADVICE[verdict]);
  }

  /** A sender of no pair that there is no room to remember. */
  senderOverlooked(tenant: string): void {
    this.#metrics.sendersOverlooked.inc();
    this.#logger.warn({ tenant }, 'too many senders lack the cluster or the replica label, some are not told of');
  }

  /** Updates the gauges of a cluster's elected replica. */
  standing({ tenant, cluster }: ClusterName, state: ElectedState): void {
    const labels = { user: tenant, cluster };
    this.#metrics.electedStatus.set({ ...labels, replica: state.replica }, 1);
    this.#metrics.electedTimestamp.set(labels, state.receivedAtMs / 1000);
    this.#metrics.lastElection.set(labels, state.electedAtMs / 1000);
  }

  /** Removes the gauges of a cluster that this instance no longer holds. */
  gone({ tenant, cluster }: ClusterName, replica: string): void {
    const labels = { user: tenant, cluster };
    this.#metrics.electedStatus.remove({ ...labels, replica });
    this.#metrics.electedTimestamp.remove(labels);
    this.#metrics.lastElection.remove(labels);
  }

  /** Removes all series of a vacant cluster, so that short-lived clusters do not leak metrics. */
  vacated(name: ClusterName, replica: string): void {
    const labels = { user: name.tenant, cluster: name.cluster };
    this.gone(name, replica);
    this.#metrics.dedupedSamples.remove(labels);
    this.#metrics.electedChanges.remove(labels);
    for (const reason of ['first-seen', 'failover', 'score', 'lost-scrapes', 'operator'])
      this.#metrics.elections.remove({ ...labels, reason });
  }

  forgotten({ tenant, cluster }: ClusterName, epoch: number): void {
    this.#metrics.clustersForgotten.inc();
    this.#logger.info({ tenant, cluster, epoch }, 'silent cluster forgotten');
  }
}
