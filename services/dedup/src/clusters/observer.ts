import { clusterIdOf, type Command } from '@tandem/records';
import type { Logger } from '@tandem/runtime/telemetry';

import type { ElectedState } from '../election/cluster-state.ts';
import type { CommandOutcome, Election } from '../election/decide.ts';
import type { DedupMetrics } from '../metrics.ts';
import type { TallyRow } from '../output/tally.ts';
import type { ClusterName } from '../replica-record.ts';
import type { ClusterLimit } from './cluster-limit.ts';

const FORGET_TENANT_MS = 3_600_000;
const ELECTION_REASONS = ['first-seen', 'failover', 'score', 'operator'];

/** Reports committed counts and elections as metrics and log lines. */
export class DedupObserver {
  readonly #metrics: DedupMetrics;
  readonly #logger: Logger;
  readonly #limit: ClusterLimit;
  /** The monotonic time at which each tenant with its own counters was last counted. */
  readonly #countedAtMs = new Map<string, number>();
  /** The ids of the clusters that have only guests. Metrics about them would come back as further guests. */
  readonly #unreported = new Set<string>();
  #sweptAtMs = 0;

  constructor(metrics: DedupMetrics, logger: Logger, limit: ClusterLimit) {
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

  clockSetBack(partition: number, byMs: number): void {
    this.#logger.warn({ partition, seconds: Math.round(byMs / 1000) }, 'the clock of the log has been set back');
  }

  #forgetSilentTenants(nowMs: number): void {
    for (const [user, atMs] of this.#countedAtMs) {
      if (atMs >= this.#sweptAtMs) continue;
      this.#countedAtMs.delete(user);
      this.#metrics.nonHaSamples.remove({ user });
      this.#metrics.overLimit.remove({ user, reason: 'too-many-clusters' });
    }
    this.#sweptAtMs = nowMs;
  }

  #dropped({ tenant: user, cluster }: TallyRow, reason: string, samples: number): void {
    this.#metrics.dropped.inc({ reason }, samples);
    const isReported = !this.#unreported.has(clusterIdOf(user, cluster ?? ''));
    if (reason === 'standby' && isReported) this.#metrics.dedupedSamples.inc({ user, cluster: cluster ?? '' }, samples);
    if (reason === 'too-many-clusters') this.#metrics.overLimit.inc({ user, reason }, samples);
  }

  refusedByLimit(name: ClusterName): void {
    this.#limit.refused(name);
  }

  elected({ tenant, cluster }: ClusterName, { epoch, replica, reason, detail, previous }: Election): void {
    const labels = { user: tenant, cluster };
    this.#metrics.elections.inc({ ...labels, reason });
    if (previous === undefined) {
      this.#logger.info({ tenant, cluster, replica, epoch }, 'first replica elected');
      return;
    }
    if (detail === 'clock-ahead') {
      const message = 'the timestamps of this replica are ahead: check its clock';
      this.#logger.warn({ tenant, cluster, replica: previous.replica }, message);
    }
    const why = detail === undefined ? { reason } : { reason, detail };
    this.#logger.info(
      { tenant, cluster, replica, epoch, previous: previous.replica, ...why },
      'another replica elected',
    );
    this.#metrics.electedChanges.inc(labels);
    this.#metrics.electedStatus.remove({ ...labels, replica: previous.replica });
  }

  commandApplied({ tenant, cluster, command, replica, by, why }: Command, outcome: CommandOutcome): void {
    this.#metrics.commands.inc({ command, outcome });
    this.#logger.info({ tenant, cluster, command, replica: replica ?? '', by, why, outcome }, 'operator command');
  }

  /** Updates the gauges of a cluster's elected replica. */
  updateElected({ tenant, cluster }: ClusterName, state: ElectedState): void {
    if (state.own === null) {
      this.vacated({ tenant, cluster }, state.replica);
      this.#unreported.add(clusterIdOf(tenant, cluster));
      return;
    }
    this.#unreported.delete(clusterIdOf(tenant, cluster));
    const labels = { user: tenant, cluster };
    this.#metrics.electedStatus.set({ ...labels, replica: state.replica }, 1);
    this.#metrics.electedTimestamp.set(labels, Math.min(state.receivedAtMs, state.own?.heardAtMs ?? Infinity) / 1000);
    this.#metrics.lastElection.set(labels, state.electedAtMs / 1000);
    // The counters have to exist at 0 for increase() to see the first failover.
    this.#metrics.electedChanges.inc(labels, 0);
    for (const reason of ELECTION_REASONS) this.#metrics.elections.inc({ ...labels, reason }, 0);
  }

  /** Removes the gauges of a cluster that this instance no longer holds. */
  removeElected({ tenant, cluster }: ClusterName, replica: string): void {
    const labels = { user: tenant, cluster };
    this.#unreported.delete(clusterIdOf(tenant, cluster));
    this.#metrics.electedStatus.remove({ ...labels, replica });
    this.#metrics.electedTimestamp.remove(labels);
    this.#metrics.lastElection.remove(labels);
  }

  /** Removes all series of a vacant cluster, so that short-lived clusters do not leak metrics. */
  vacated(name: ClusterName, replica: string): void {
    const labels = { user: name.tenant, cluster: name.cluster };
    this.removeElected(name, replica);
    this.#metrics.dedupedSamples.remove(labels);
    this.#metrics.electedChanges.remove(labels);
    for (const reason of ELECTION_REASONS) this.#metrics.elections.remove({ ...labels, reason });
  }

  forgotten({ tenant, cluster }: ClusterName, epoch: number): void {
    this.#metrics.clustersForgotten.inc();
    this.#logger.info({ tenant, cluster, epoch }, 'silent cluster forgotten');
  }
}
