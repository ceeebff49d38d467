import type { LogRecord } from '@tandem/log';
import { decodeSamplesHeaders, senderRecord } from '@tandem/records';

import { isLimit } from '../clusters/observer.ts';
import type { DropReason } from '../election/decide.ts';
import type { JudgedRecord } from '../election/election-table.ts';
import { PartitionMerges } from '../merge/partition-merges.ts';
import type { StreamMerge } from '../merge/stream-merge.ts';
import { clusterStream } from '../merge/stream.ts';
import { UnpairedOrder } from '../order/unpaired-order.ts';
import { writeWatermark } from '../output/deduped-output.ts';
import { PartitionLedger } from '../output/partition-ledger.ts';
import { RecordFilter } from '../output/record-filter.ts';
import { writeReject } from '../output/rejects.ts';
import { tallyKeyOf } from '../output/tally.ts';
import type { Transaction } from '../output/transaction.ts';
import { type ClusterName, judgedRecord, keyText, type ReplicaRecord } from '../replica-record.ts';
import { checkTargets } from '../senders/standby-targets.ts';
import { UnpairedWatch } from '../senders/unpaired-watch.ts';
import { ElectionKeeper } from './election-keeper.ts';
import type { ExternalProcessor, ExternalStreams } from './external-streams.ts';
import { isClockRecord } from './idle-clock.ts';
import type { ProcessorOptions } from './partition-state.ts';

/** Processes the records of one `samples` partition in order and writes the results into transactions. */
export class PartitionProcessor {
  readonly #options: ProcessorOptions;
  readonly #filter: RecordFilter;
  readonly keeper: ElectionKeeper;
  readonly #ledger: PartitionLedger;
  readonly #unpaired: UnpairedWatch;
  readonly merges: PartitionMerges;
  readonly order: UnpairedOrder;
  readonly #externalStreams: ExternalStreams;
  readonly #external: ExternalProcessor;
  /** The stored state of a stream includes the records up to this offset. */
  #processedOffset = 0;

  constructor(options: ProcessorOptions, externalStreams: ExternalStreams) {
    this.#options = options;
    this.#filter = new RecordFilter(options);
    this.order = new UnpairedOrder(options, this.#filter);
    this.#unpaired = new UnpairedWatch(options, options.state.senders);
    this.#ledger = new PartitionLedger({ ...options, open: options.state.ledger });
    const store = (streamId: string, transaction: Transaction): void => this.#store(streamId, transaction);
    this.merges = new PartitionMerges({ ...options, filter: this.#filter, store }, options.state.streams);
    this.#externalStreams = externalStreams;
    this.#external = externalStreams.start(options, this.merges, this.#filter);
    this.keeper = new ElectionKeeper(options, {
      elected: ({ clusterId, name }, { replica, epoch, previous }) =>
        this.merges.elect(this.#mergeOf(clusterId, name), { replica, epoch }, { isSeam: previous !== undefined }),
      vacated: ({ clusterId }) => this.merges.get(clusterId)?.follow(undefined),
      forgotten: ({ clusterId }) => this.merges.forget(clusterId),
      configured: (record, transaction) => {
        this.#external.writeAll(record, transaction);
        for (const merge of this.merges.all) merge.reset();
      },
      setBack: (record, transaction) => {
        options.state.index.setBack(record.timestampMs);
        for (const merge of this.merges.all) merge.setBack(record.timestampMs);
        this.#external.writeAll({ ...record, offset: record.offset - 1 }, transaction);
      },
      stateOf: (clusterId) => {
        const merge = options.state.streams.get(clusterId);
        return { merge, behindMs: merge && options.state.watermark.behindMs(keyText(merge.stream.key)) };
      },
    });
  }

  /** Processes the next record. Returns a promise only if it has to access the log. */
  process(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    this.keeper.settings.storeInitial(transaction);
    this.#processedOffset = record.offset - 1;
    this.keeper.followBack(record, transaction);
    const before = this.merges.beforeRecord(record, transaction);
    return before === undefined
      ? this.#process(record, transaction)
      : before.then(() => this.#process(record, transaction));
  }

  #process(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    const beforeMs = this.#options.state.elections.nowMs;
    this.#processedOffset = record.offset;
    this.#advance(record, transaction);
    const handling = this.#handle(record, transaction);
    if (handling === undefined) return this.#after(record, beforeMs, transaction);
    // The record may have caused a commit.
    return handling.then(() => this.#after(record, beforeMs, this.#options.unwritten().at(-1) ?? transaction));
  }

  /** Emits the waiting samples that are due after a record. */
  #after(record: LogRecord, beforeMs: number, transaction: Transaction): Promise<void> | undefined {
    const releasing = this.order.afterRecord(record, beforeMs, transaction);
    if (releasing === undefined) return this.merges.afterRecord(record, beforeMs, transaction);
    return releasing.then(() => this.merges.afterRecord(record, beforeMs, transaction));
  }

  #handle(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    if (this.keeper.control(record, transaction)) return undefined;
    if (senderRecord.is(record.headers)) {
      this.#unpaired.handleReport(record, transaction);
      return undefined;
    }
    if (this.#external.isControl(record)) return this.#external.control(record, transaction);
    const decoded = decodeSamplesHeaders(record.headers);
    if (!decoded.ok) {
      writeReject(this.#options, record, transaction, 'bad-headers', decoded.problem);
      return undefined;
    }
    const { headers } = decoded;
    const { overLimit = 0 } = headers;
    if (overLimit === 0 && isClockRecord(headers, record.value)) return undefined;
    const judged = judgedRecord(record, headers, record.timestampMs);
    const tallyKey = tallyKeyOf(record, headers);
    transaction.tally.received(tallyKey, headers.samples + overLimit);
    transaction.tally.dropped(tallyKey, 'series-limit', overLimit);
    if (judged === undefined) return this.order.accept({ record, headers }, transaction);
    if (this.#externalStreams.idOf(headers) !== undefined)
      return this.#external.process({ record, headers }, transaction);
    const reserving = this.keeper.reserve(judged);
    if (reserving === undefined) return this.#processPaired(judged, { record, headers }, transaction);
    return reserving.then(() => this.#processPaired(judged, { record, headers }, transaction));
  }

  /** Adds a transaction's counts to it just before the commit. */
  settle(transaction: Transaction): void {
    const { nowMs } = this.#options.state.elections;
    for (const output of this.#ledger.settle(transaction.tally, transaction.next, nowMs)) {
      transaction.write(output);
    }
  }

  /** Advances log time and the watermark, and expires idle clusters and keys. */
  #advance(record: LogRecord, transaction: Transaction): void {
    const { state } = this.#options;
    state.index.sweep(record.timestampMs, state.activeSettings.current.elections.idleTimeoutMs);
    this.keeper.advance(record, transaction);
    const { nowMs } = state.elections;
    state.emitted.advance(nowMs);
    this.#unpaired.advance(nowMs, transaction);
    const watermarkMs = state.watermark.advance(nowMs, () => [...this.merges.holds(), ...this.order.holds()]);
    if (watermarkMs !== undefined) writeWatermark(this.#options, transaction, watermarkMs);
  }

  /** Runs a record through its cluster's election, and hands it to the merge unless it is over a limit. */
  #processPaired(judged: JudgedRecord, entry: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { record, headers } = entry;
    const name = { tenant: headers.tenant, cluster: headers.pair?.cluster ?? '' };
    const { clusterId } = judged;
    const decision = this.keeper.judge(judged, record, headers);
    const merge = decision.state?.replicas.inSlot(judged.replica) && this.#mergeOf(clusterId, name);
    // The stored state has to include how far this record's replica has come.
    if (merge !== undefined) this.merges.observe(merge, headers, transaction);
    if (decision.effect !== undefined) {
      this.keeper.apply({ clusterId, name, offset: record.offset, transaction }, decision);
    }
    const position = this.merges.positionOf(record, transaction);
    if (decision.verdict !== 'drop') return this.#mergeOf(clusterId, name).accept(entry, position);
    this.#drop(name, decision.reason, entry, transaction);
    if (decision.reason === 'standby' && decision.state?.kind === 'elected')
      checkTargets(this.#options, entry, decision.state.replica);
    return merge?.keep(entry, position);
  }

  #mergeOf(clusterId: string, name: ClusterName): StreamMerge {
    return this.merges.open(
      clusterId,
      () => clusterStream(name),
      this.#options.state.elections.get(clusterId)?.replicas,
    );
  }

  #drop(name: ClusterName, reason: DropReason, { record, headers }: ReplicaRecord, transaction: Transaction): void {
    transaction.tally.dropped(tallyKeyOf(record, headers), reason, headers.samples);
    if (isLimit(reason)) transaction.afterCommit(() => this.#options.observer.refusedByLimit(name, reason));
  }

  /** Stores a stream outside an election's own schedule. */
  #store(streamId: string, transaction: Transaction): void {
    this.#external.write(streamId, { offset: this.#processedOffset }, transaction);
    this.keeper.store(streamId, this.#processedOffset, transaction);
  }
}
