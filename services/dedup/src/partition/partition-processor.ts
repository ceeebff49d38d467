import type { LogRecord } from '@tandem/log';
import { barrierRecord, decodeSamplesHeaders, readHeader, senderRecord } from '@tandem/records';

import { ClusterLife } from '../senders/cluster-life.ts';
import type { ShardStatus } from '../clusters/cluster-status.ts';
import type { JudgedRecord } from '../election/election-table.ts';
import { GuestKeeper } from '../guests/guest-keeper.ts';
import { Sites } from '../guests/sites.ts';
import type { SkimmedSamples } from '../input/skimmed-samples.ts';
import { clusterStream, type StreamState } from '../merge/stream.ts';
import type { Tracker } from '../merge/tracker.ts';
import { Trackers } from '../merge/trackers.ts';
import { OrderKeeper } from '../order/order-keeper.ts';
import {
  type FilterState,
  type OutputOptions,
  type Position,
  writeClusterEnd,
  writeLoss,
  writeWatermark,
} from '../output/deduped-output.ts';
import { type OpenLedger, PartitionLedger } from '../output/ledger.ts';
import type { PassedRecords } from '../output/passed-records.ts';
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
import { type DueWork, isClockRecord } from './idle.ts';
import { recallInput } from './recall-input.ts';

/** The state of a `samples` partition, derived from the log up to the committed position. */
interface PartitionState extends ClaimState, FilterState {
  readonly senders: UnpairedSenders;
}

/** What a takeover has found for the parts that keep their own state. */
interface Restored {
  readonly ledger: OpenLedger;
  readonly shards: readonly StoredShard[];
  readonly streams: Iterable<StreamState>;
  readonly sites: Map<string, Sites>;
  readonly agents: readonly StoredAgent[];
  /** The partition count of `samples`. */
  readonly partitions: number;
}

/** Processes the records of one `samples` partition in order and writes the results into transactions. */
export class PartitionProcessor {
  readonly state: PartitionState;
  readonly keeper: ElectionKeeper;
  readonly trackers: Trackers;
  readonly order: OrderKeeper;
  readonly shards: ShardFollowers;
  readonly #options: ClaimContext & OutputOptions & Pick<ClaimState, 'watches'>;
  readonly #ledger: PartitionLedger;
  readonly #unpaired: UnpairedWatch;
  readonly #agents: AgentKeeper;
  readonly #future: FutureSamples;
  readonly #guests: GuestKeeper;
  /** By cluster id. Only the names of the Prometheus Operator's pairs have any. */
  readonly #sites: Map<string, Sites>;

  constructor(context: ClaimContext, state: PartitionState, restored: Restored) {
    const { ledger, shards, streams, sites, agents, partitions } = restored;
    const { loop } = context;
    const options = { ...context, state, watches: state.watches, unwritten: () => loop.unwritten };
    const filter = new RecordFilter(options);
    this.state = state;
    this.#options = options;
    this.#sites = sites;
    this.order = new OrderKeeper(options, filter);
    this.#unpaired = new UnpairedWatch(options, state.senders);
    const { elections, silences, activeSettings } = state;
    const life = new ClusterLife(state, context.settings);
    this.#agents = new AgentKeeper({ ...context, partitions, elections, silences, life, activeSettings }, agents);
    this.#ledger = new PartitionLedger(context, ledger);
    const store = (streamId: string, { offset, transaction }: Position): void => {
      this.shards.store(streamId, offset, transaction);
      this.keeper.store(streamId, offset, transaction);
    };
    this.trackers = new Trackers({ ...options, order: this.order, store }, streams);
    this.#future = new FutureSamples(options, this.trackers);
    const guests = (this.#guests = new GuestKeeper(options, filter));
    const commitEarly = (): Promise<Transaction> => loop.commitEarly();
    this.shards = new ShardFollowers({ ...options, filter, trackers: this.trackers, guests, commitEarly }, shards);
    this.keeper = new ElectionKeeper(context, state, {
      elected: (change, { replica, epoch }) =>
        this.trackers.elect(this.#trackerOf(change.clusterId, change.name), { replica, epoch }, change),
      vacated: ({ clusterId }) => this.trackers.get(clusterId)?.follow(undefined),
      forgotten: ({ clusterId, transaction }, _epoch, why) => {
        this.trackers.forget(clusterId);
        sites.delete(clusterId);
        writeClusterEnd(options, transaction, clusterId, why === 'retired' ? 'retired' : 'noSender');
      },
      departureOf: (name, pair, isSilent) =>
        life.departureOfPair(name, pair, isSilent, this.#agents.stateOf(name), state.index),
      left: ({ clusterId, name, transaction }) => {
        this.order.stopWaiting(keyText(clusterStream(name).key));
        writeClusterEnd(options, transaction, clusterId, 'noSender');
      },
      agents: this.#agents,
      configured: (record, transaction) => {
        this.shards.storeAll(record.offset, transaction);
        for (const tracker of this.trackers.all) tracker.configure();
      },
      restarted: (record, transaction) => {
        state.index.restart(record.timestampMs);
        for (const tracker of this.trackers.all) tracker.restart(record.timestampMs);
        this.order.restart();
        this.shards.storeAll(record.offset - 1, transaction);
      },
      stateOf: (clusterId) => {
        const merge = this.trackers.get(clusterId)?.state;
        const behindMs = merge && state.watermark.behindMs(keyText(merge.stream.key));
        return { merge, behindMs, sites: sites.get(clusterId)?.stored };
      },
    });
  }

  /** Restores what follows from the last minutes of `samples`. */
  recall(skimmed: SkimmedSamples, passed: PassedRecords): Promise<void> {
    const { order, trackers } = this;
    return recallInput({ options: this.#options, order, trackers, sites: this.#sites }, skimmed, passed);
  }

  /** The first work that becomes due as log time passes, even without a record. */
  get dueWork(): DueWork | undefined {
    const [waiting] = this.order.waits;
    return waiting === undefined ? this.trackers.nextDue() : { tenant: waiting.tenant, atMs: -Infinity };
  }

  get shardStatuses(): readonly ShardStatus[] {
    return Array.from(this.shards.all, ([, { name, state }]) => ({
      ...name,
      partition: this.#options.partition,
      epoch: state.epoch,
      ...(state.kind === 'following' ? { elected: state.replica } : {}),
    }));
  }

  skipped(next: LogRecord | undefined, transaction: Transaction): void {
    writeLoss(this.#options, transaction, next?.timestampMs ?? this.#options.now());
  }

  /** Processes the next record. Returns a promise only if it has to access the log. */
  process(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    this.keeper.begin(record, transaction);
    const beforeMs = this.state.elections.nowMs;
    this.#advance(record, transaction);
    const handling = this.#handle(record, transaction);
    if (handling === undefined) return this.#after(record, beforeMs, transaction);
    // The record may have caused a commit.
    return handling.then(() => this.#after(record, beforeMs, this.#options.unwritten().at(-1) ?? transaction));
  }

  /** Emits what is due after a record. The first one in each second of log time is followed by a tick. */
  #after({ offset }: LogRecord, beforeMs: number, transaction: Transaction): Promise<void> | undefined {
    const { nowMs } = this.state.elections;
    const position = { transaction, offset, nowMs };
    const isTick = Math.floor(nowMs / 1000) !== Math.floor(beforeMs / 1000);
    const releasing = this.order.afterRecord(position, isTick);
    if (releasing === undefined) return this.trackers.afterRecord(position, isTick);
    return releasing.then(() => this.trackers.afterRecord(position, isTick));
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
    const unelected = judged && this.#guests.unelected({ record, headers }, judged);
    const counted = unelected ?? { record, headers };
    const tallyKey = tallyKeyOf(counted.record, counted.headers);
    transaction.tally.received(tallyKey, headers.samples + overLimit);
    transaction.tally.dropped(tallyKey, 'series-limit', overLimit);
    if (headers.isFuture === true) {
      this.#future.process({ record, headers }, transaction);
      return undefined;
    }
    if (judged === undefined) return this.order.accept({ record, headers, transaction });
    if (unelected !== undefined) return this.#guests.pass(unelected, transaction);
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
    const watermarkMs = state.watermark.advance(nowMs, () => this.order.holds());
    if (watermarkMs !== undefined) writeWatermark(this.#options, transaction, watermarkMs);
  }

  /** Runs a record through its cluster's election, and hands it to the tracker unless it is over a limit. */
  #processPaired(judged: JudgedRecord, entry: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { record, headers } = entry;
    const name = { tenant: headers.tenant, cluster: headers.pair?.cluster ?? '' };
    const { clusterId } = judged;
    const decision = this.keeper.judge(judged, record, headers.receivedAtMs);
    if (decision.effect !== undefined) {
      this.keeper.apply({ clusterId, name, offset: record.offset, transaction }, decision);
    }
    const position = { transaction, offset: record.offset, nowMs: this.state.elections.nowMs };
    if (decision.verdict !== 'drop') {
      const tracker = this.#trackerOf(clusterId, name);
      this.#guests.hearElected(tracker, entry);
      this.#hearSite(clusterId, entry, position);
      return tracker.accept(entry, position);
    }
    const { reason, state } = decision;
    if (reason === 'standby' && state?.kind === 'elected') {
      const tracker = this.#trackerOf(clusterId, name);
      checkTargets(this.#options, entry, state);
      tracker.drop(entry, position);
      this.#hearSite(clusterId, entry, position);
      const mayLackSite = this.#sites.get(clusterId)?.mayLack(state.replica, judged.replica, headers.upLabels) === true;
      if (mayLackSite || this.#guests.mayLack(tracker, entry))
        return this.#guests.pass(entry, transaction, state.epoch);
    }
    transaction.tally.dropped(tallyKeyOf(record, headers), reason, headers.samples);
    if (reason === 'too-many-clusters') transaction.afterCommit(() => this.#options.observer.refusedByLimit(name));
    return undefined;
  }

  #hearSite(clusterId: string, { headers: { pair, upLabels } }: ReplicaRecord, position: Position): void {
    if (pair === undefined || upLabels === undefined) return;
    const sites = this.#sites.getOrInsertComputed(clusterId, () => new Sites());
    if (sites.hear(pair.replica, upLabels, position.nowMs))
      this.keeper.store(clusterId, position.offset, position.transaction);
  }

  #trackerOf(clusterId: string, name: ClusterName): Tracker {
    return this.trackers.open(clusterId, () => clusterStream(name));
  }
}
