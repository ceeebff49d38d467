import type { LogRecord } from '@tandem/log';
import { barrierRecord, decodeSamplesHeaders, readHeader, senderRecord } from '@tandem/records';

import { ClusterLife } from '../senders/cluster-life.ts';
import { fillStatus, type ShardStatus } from '../clusters/cluster-status.ts';
import type { JudgedRecord } from '../election/election-table.ts';
import { PartitionMerges } from '../merge/partition-merges.ts';
import type { StreamMerge } from '../merge/stream-merge.ts';
import { clusterStream, type StreamState } from '../merge/stream.ts';
import { type ClusterWait, UnpairedOrder } from '../order/unpaired-order.ts';
import {
  type FilterState,
  type OutputOptions,
  writeClusterEnd,
  writeLoss,
  writeWatermark,
} from '../output/deduped-output.ts';
import { type OpenLedger, PartitionLedger } from '../output/ledger.ts';
import { RecordFilter } from '../output/record-filter.ts';
import { writeReject } from '../output/rejects.ts';
import { tallyKeyOf } from '../output/tally.ts';
import type { Transaction } from '../output/transaction.ts';
import { type ClusterName, judgedRecord, keyText, type ReplicaRecord } from '../replica-record.ts';
import { afterSamples, agentNoteIn, beforeSamples } from '../senders/agent-clocks.ts';
import { AgentKeeper } from '../senders/agent-keeper.ts';
import type { StoredAgent } from '../senders/agent-records.ts';
import { checkTargets } from '../senders/standby-targets.ts';
import type { UnpairedSenders } from '../senders/unpaired-senders.ts';
import { UnpairedWatch } from '../senders/unpaired-watch.ts';
import { ShardFollowers, shardIdOf } from '../spread/shard-followers.ts';
import type { StoredShard } from '../spread/shard-records.ts';
import type { ClaimContext, ClaimState } from './claim-state.ts';
import { ElectionKeeper } from './election-keeper.ts';
import { FutureSamples } from './future-samples.ts';
import { isClockRecord } from './idle.ts';

/** The state of a `samples` partition, derived from the log up to the committed position. */
interface PartitionState extends ClaimState, FilterState {
  readonly senders: UnpairedSenders;
}

/** What a takeover has found for the parts that keep their own state. */
interface Restored {
  readonly ledger: OpenLedger;
  readonly shards: readonly StoredShard[];
  readonly streams: Iterable<StreamState>;
  readonly agents: readonly StoredAgent[];
  /** The partition count of `samples`. */
  readonly partitions: number;
}

/** Processes the records of one `samples` partition in order and writes the results into transactions. */
export class PartitionProcessor {
  readonly state: PartitionState;
  readonly keeper: ElectionKeeper;
  readonly merges: PartitionMerges;
  readonly order: UnpairedOrder;
  readonly shards: ShardFollowers;
  readonly #options: ClaimContext & OutputOptions & Pick<ClaimState, 'watches'>;
  readonly #ledger: PartitionLedger;
  readonly #unpaired: UnpairedWatch;
  readonly #agents: AgentKeeper;
  readonly #future: FutureSamples;
  /** The stored state of a stream includes the records up to this offset. */
  #processedOffset = 0;

  constructor(context: ClaimContext, state: PartitionState, { ledger, shards, streams, agents, partitions }: Restored) {
    const { loop } = context;
    const options = { ...context, state, watches: state.watches, unwritten: () => loop.unwritten };
    const filter = new RecordFilter(options);
    this.state = state;
    this.#options = options;
    this.order = new UnpairedOrder(options, filter);
    this.#unpaired = new UnpairedWatch(options, state.senders);
    const { elections, silences, activeSettings } = state;
    const life = new ClusterLife(state, context.settings);
    this.#agents = new AgentKeeper({ ...context, partitions, elections, silences, life, activeSettings }, agents);
    this.#ledger = new PartitionLedger(context, ledger);
    const store = (streamId: string, transaction: Transaction): void => {
      this.shards.store(streamId, this.#processedOffset, transaction);
      this.keeper.store(streamId, this.#processedOffset, transaction);
    };
    this.merges = new PartitionMerges({ ...options, filter, store }, streams);
    this.#future = new FutureSamples(options, this.merges);
    const commitEarly = (): Promise<Transaction> => loop.commitEarly();
    this.shards = new ShardFollowers({ ...options, filter, merges: this.merges, commitEarly }, shards);
    let windowMs = activeSettings.current.seamWindowMs;
    this.keeper = new ElectionKeeper(context, state, {
      elected: ({ clusterId, name }, { replica, epoch, previous }) =>
        this.merges.elect(this.#mergeOf(clusterId, name), { replica, epoch }, { isSeam: previous !== undefined }),
      vacated: ({ clusterId }) => this.merges.get(clusterId)?.follow(undefined),
      forgotten: ({ clusterId, transaction }, _epoch, why) => {
        this.merges.forget(clusterId);
        writeClusterEnd(options, transaction, clusterId, why === 'retired' ? 'retired' : 'noSender');
      },
      departureOf: (name, pair, isSilent) =>
        life.departureOfPair(name, pair, isSilent, this.#agents.stateOf(name), state.index),
      left: ({ clusterId, transaction }) => writeClusterEnd(options, transaction, clusterId, 'noSender'),
      agents: this.#agents,
      configured: (record, transaction) => {
        this.shards.storeAll(record.offset, transaction);
        for (const merge of this.merges.all) merge.reset();
        if (activeSettings.current.seamWindowMs === 0 && windowMs > 0) this.merges.drain();
        windowMs = activeSettings.current.seamWindowMs;
      },
      restarted: (record, transaction) => {
        state.index.restart(record.timestampMs);
        this.merges.restart(record.timestampMs);
        this.order.restart();
        this.shards.storeAll(record.offset - 1, transaction);
      },
      stateOf: (clusterId) => {
        const merge = this.merges.get(clusterId)?.state;
        return { merge, behindMs: merge && state.watermark.behindMs(keyText(merge.stream.key)) };
      },
    });
  }

  /** A tenant whose samples wait for log time to pass. */
  get waitingTenant(): string | undefined {
    return this.order.waitingTenant ?? this.merges.awaitingTime()?.name.tenant;
  }

  /** The number of samples that are behind the committed position and have yet to be emitted. */
  get waitingSamples(): number {
    return this.waits.reduce((sum, { samples }) => sum + samples, 0);
  }

  /** The same by cluster. A cluster can occur several times. */
  get waits(): readonly ClusterWait[] {
    const merges = this.merges.all.filter(({ heldSamples }) => heldSamples > 0);
    return [
      ...merges.map(({ state, heldSamples }) => ({ ...state.stream.name, samples: heldSamples })),
      ...this.order.waits,
    ];
  }

  get shardStatuses(): readonly ShardStatus[] {
    return Array.from(this.shards.all, ([streamId, { name, state }]) => ({
      ...name,
      partition: this.#options.partition,
      epoch: state.epoch,
      ...(state.kind === 'following' ? { elected: state.replica } : {}),
      ...fillStatus(this.merges.get(streamId)?.state),
    }));
  }

  skipped(next: LogRecord | undefined, transaction: Transaction): void {
    writeLoss(this.#options, transaction, next?.timestampMs ?? this.#options.now());
  }

  /** Processes the next record. Returns a promise only if it has to access the log. */
  process(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    this.#processedOffset = record.offset - 1;
    const guarding = this.merges.guard(record, transaction);
    return guarding === undefined
      ? this.#begin(record, transaction)
      : guarding.then(() => this.#begin(record, transaction));
  }

  #begin(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    this.keeper.begin(record, transaction);
    const before = this.merges.beforeRecord(record, transaction);
    return before === undefined
      ? this.#process(record, transaction)
      : before.then(() => this.#process(record, transaction));
  }

  #process(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    const beforeMs = this.state.elections.nowMs;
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
    if (barrierRecord.is(record.headers)) {
      const retired = readHeader(record.headers, 'retired');
      if (retired !== undefined) writeClusterEnd(this.#options, transaction, retired, 'retired');
      const label = readHeader(record.headers, 'noSender');
      if (label !== undefined) writeClusterEnd(this.#options, transaction, label, 'noSender');
      return this.shards.barrier(record, transaction);
    }
    const decoded = decodeSamplesHeaders(record.headers);
    if (!decoded.ok) {
      writeReject(this.#options, record, transaction, 'bad-headers', decoded.problem);
      return undefined;
    }
    const { headers } = decoded;
    const note = agentNoteIn(headers);
    if (note === undefined) return this.#handleSamples({ record, headers }, transaction);
    this.#agents.hear(note, transaction);
    this.#unpaired.hear(note, transaction);
    beforeSamples(this.#options, record, note, transaction);
    const handling = this.#handleSamples({ record, headers }, transaction);
    if (handling === undefined) afterSamples(this.#options, record, note, transaction);
    return handling?.then(() => afterSamples(this.#options, record, note, transaction));
  }

  #handleSamples({ record, headers }: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { overLimit = 0 } = headers;
    if (overLimit === 0 && isClockRecord(headers, record.value)) return undefined;
    const judged = judgedRecord(headers, record.timestampMs);
    const tallyKey = tallyKeyOf(record, headers);
    transaction.tally.received(tallyKey, headers.samples + overLimit);
    transaction.tally.dropped(tallyKey, 'series-limit', overLimit);
    if (headers.isFuture === true) {
      this.#future.process({ record, headers }, transaction);
      return undefined;
    }
    if (judged === undefined) return this.order.accept({ record, headers }, transaction);
    if (shardIdOf(headers) !== undefined) return this.shards.process({ record, headers }, transaction);
    const reserving = this.keeper.reserve(judged);
    if (reserving === undefined) return this.#processPaired(judged, { record, headers }, transaction);
    return reserving.then(() => this.#processPaired(judged, { record, headers }, transaction));
  }

  /** Adds a transaction's counts to it just before the commit. */
  settle(transaction: Transaction): void {
    const { nowMs } = this.state.elections;
    for (const output of this.#ledger.settle(transaction.tally, transaction.next, nowMs)) {
      transaction.write(output);
    }
  }

  /** Advances log time and the watermark, and expires idle clusters and keys. */
  #advance(record: LogRecord, transaction: Transaction): void {
    const { state } = this;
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
    const decision = this.keeper.judge(judged, record, headers.receivedAtMs);
    const merge = decision.state?.replicas.inSlot(judged.replica) && this.#mergeOf(clusterId, name);
    // The stored state has to include how far this record's replica has come.
    if (merge !== undefined) this.merges.observe(merge, headers, transaction);
    if (decision.effect !== undefined) {
      this.keeper.apply({ clusterId, name, offset: record.offset, transaction }, decision);
    }
    const position = this.merges.positionOf(record, transaction);
    if (decision.verdict !== 'drop') return this.#mergeOf(clusterId, name).accept(entry, position);
    const { reason } = decision;
    transaction.tally.dropped(tallyKeyOf(record, headers), reason, headers.samples);
    if (reason === 'too-many-clusters') transaction.afterCommit(() => this.#options.observer.refusedByLimit(name));
    if (reason === 'standby' && decision.state?.kind === 'elected')
      checkTargets(this.#options, entry, decision.state.replica);
    if (merge === undefined) this.merges.list(clusterId, entry);
    else merge.keep(entry);
    return undefined;
  }

  #mergeOf(clusterId: string, name: ClusterName): StreamMerge {
    return this.merges.open(clusterId, () => clusterStream(name), this.state.elections.get(clusterId)?.replicas);
  }
}
