import type { SamplesHeaders } from '@tandem/records';

import type { ClusterName, ReplicaRecord } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import { targetRecordOf } from '../fill/cluster-fills.ts';
import type { FillStep } from '../fill/fill-plan.ts';
import type { RecordFilter } from '../filter/record-filter.ts';
import type { CatchUpScheduler } from './catch-up-scheduler.ts';
import type { ProcessorOptions } from './partition-state.ts';

/** A record of the elected replica. */
export interface AcceptedRecord {
  readonly name: ClusterName;
  /** The stream id. */
  readonly cluster: string;
  readonly epoch: number;
  readonly elected: string;
  /** Whether the replica was already elected before this record. */
  readonly wasElected: boolean;
  /** Log time of the elected replica's previous record, Unix ms. */
  readonly lastSeenMs: number;
  /** Stores the stream's state with its open seams and fills. */
  readonly store: () => void;
}

/** Sends each record to its stream's catch-up or straight to the filter, and opens and closes fills on the way. */
export class RecordRouter {
  readonly #options: ProcessorOptions;
  readonly #catchUps: CatchUpScheduler;
  readonly #filter: RecordFilter;

  constructor(options: ProcessorOptions, catchUps: CatchUpScheduler, filter: RecordFilter) {
    this.#options = options;
    this.#catchUps = catchUps;
    this.#filter = filter;
  }

  /** Routes a record of the elected replica. The first record after a catch-up has ended closes it. */
  routeAccepted(accepted: AcceptedRecord, entry: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { cluster, epoch, wasElected, store } = accepted;
    if (this.#catchUps.get(cluster)?.isOver() === true) {
      this.#catchUps.close(cluster);
      store();
    }
    if (wasElected && this.#decideFill(accepted, entry, transaction)) store();
    const catchUp = this.#catchUps.get(cluster);
    if (catchUp === undefined) return this.#filter.pass(entry.record, transaction, { headers: entry.headers, epoch });
    // A catch-up that has not joined yet will read the record from the log.
    return catchUp.joined ? catchUp.process(entry, transaction) : undefined;
  }

  /** Hands a dropped record to its stream's fill, if that fill takes samples from this replica. */
  routeDropped(
    cluster: string,
    replica: string,
    entry: ReplicaRecord,
    transaction: Transaction,
  ): Promise<void> | undefined {
    const catchUp = this.#catchUps.get(cluster);
    return catchUp?.joined === true && catchUp.needsStandby(replica) ? catchUp.process(entry, transaction) : undefined;
  }

  /** Notes which targets are down for a replica. */
  observe(name: ClusterName, cluster: string, headers: SamplesHeaders, transaction: Transaction): void {
    const { state, metrics } = this.#options;
    const overlooked = state.fills.observe(name, cluster, targetRecordOf(headers, state.elections.nowMs));
    if (overlooked > 0) transaction.afterCommit(() => metrics.fillReportsOverlooked.inc(overlooked));
  }

  /** Updates the fill plan at a record of the elected replica and returns whether it changed. */
  #decideFill(accepted: AcceptedRecord, { record, headers }: ReplicaRecord, transaction: Transaction): boolean {
    const { state } = this.#options;
    const { name, cluster, epoch, elected, lastSeenMs } = accepted;
    const { offset, timestampMs } = record;
    // The seam still judges the first record after its window.
    const seamIsOver = this.#catchUps.seamIsOver(cluster, lastSeenMs);
    const reportsDown = headers.downTargets.length > 0;
    const at = { offset, timestampMs, epoch, elected, reportsDown, seamIsOver };
    const step = state.fills.decide({ name, cluster, ...at });
    if (step === undefined) return false;
    this.#catchUps.fill(cluster, step);
    transaction.afterCommit(() => this.#reportFill(name, step));
    return true;
  }

  #reportFill({ tenant, cluster }: ClusterName, { kind, elected, standby, targets, offset }: FillStep): void {
    const { metrics, logger } = this.#options;
    metrics.fills.inc({ step: kind });
    const fields = { tenant, cluster, elected, standby, targets: targets.length, offset };
    if (kind === 'close') logger.info(fields, 'fill closed');
    else logger.info(fields, 'targets the elected replica cannot scrape are filled from a standby');
  }
}
