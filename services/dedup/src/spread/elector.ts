import type { LogRecord } from '@tandem/log';
import { MAX_SHARDS } from '@tandem/prometheus/series';
import { type Heartbeat, heartbeatRecord, shardCountLookup, type ShardsOf } from '@tandem/records';

import { isElectable } from '../election/cluster-state.ts';
import type { JudgedRecord } from '../election/election-table.ts';
import { writeReject } from '../output/rejects.ts';
import type { Transaction } from '../output/transaction.ts';
import type { RecordProcessor } from '../partition/commit-loop.ts';
import { type ClaimContext, type ClusterChange, ElectionKeeper } from '../partition/election-keeper.ts';
import { type ElectorState, judgedHeartbeat, spanOf } from './elector-state.ts';
import { type BarrierContent, barrierOutputs, currentElection, FORGOTTEN_REASON } from './shard-records.ts';

interface ElectorOptions extends ClaimContext<ElectorState> {
  /** Partitions of `samples`. */
  readonly samplesPartitions: number;
}

/**
 * Runs the elections of spread clusters from their heartbeats. One transaction writes each result to `elections`, to
 * `clusters`, and as a barrier to every shard's partition.
 */
export class Elector implements RecordProcessor {
  readonly #options: ElectorOptions;
  readonly #shardsOf: ShardsOf;
  readonly keeper: ElectionKeeper;

  constructor(options: ElectorOptions) {
    const { shards } = options.state;
    this.#options = options;
    this.#shardsOf = shardCountLookup(options.settings.spread ?? []);
    this.keeper = new ElectionKeeper(options, {
      elected: (change, election) => this.#writeBarriers(change, election),
      vacated: (change, epoch) => this.#endEpoch(change, epoch, 'idle'),
      forgotten: (change, epoch) => {
        this.#endEpoch(change, epoch, FORGOTTEN_REASON);
        shards.delete(change.clusterId);
      },
      stateOf: (clusterId) => ({ shards: shards.get(clusterId) ?? 1 }),
    });
  }

  /** Processes the next heartbeat, command or settings. */
  process(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    this.keeper.settings.storeInitial(transaction);
    this.keeper.followBack(record, transaction);
    this.keeper.advance(record, transaction);
    if (this.keeper.control(record, transaction)) return undefined;
    const heartbeat = readHeartbeat(record);
    if (typeof heartbeat === 'string') writeReject(this.#options, record, transaction, 'bad-heartbeat', heartbeat);
    if (typeof heartbeat === 'string' || !isElectable(heartbeat.replica)) return undefined;
    const judged = judgedHeartbeat(record, heartbeat, record.timestampMs);
    const reserving = this.keeper.reserve(judged);
    if (reserving === undefined) this.#judge(judged, heartbeat, record, transaction);
    return reserving?.then(() => this.#judge(judged, heartbeat, record, transaction));
  }

  #judge(judged: JudgedRecord, heartbeat: Heartbeat, record: LogRecord, transaction: Transaction): void {
    const { state, observer, metrics, logger } = this.#options;
    const { tenant, cluster, replica, samples, receivedUntilMs: receivedAtMs } = heartbeat;
    if (this.#shardsOf(tenant, cluster) === 1) {
      transaction.afterCommit(() => {
        metrics.voidHeartbeats.inc();
        logger.warn({ tenant, cluster }, 'cluster is spread by ingest, but not by stream.spread of this process');
      });
      return;
    }
    const { clusterId } = judged;
    const name = { tenant, cluster };
    const change = { clusterId, name, offset: record.offset, transaction };
    const hasGrown = this.#grow(change, heartbeat.shards);
    const span = spanOf(heartbeat);
    const seen = { receivedAtMs, samples, pair: { cluster, replica }, ...(span === undefined ? {} : { span }) };
    const decision = this.keeper.judge(judged, record, seen);
    // A replica beyond `max_replicas` is not reported, because the shards still treat it as a standby.
    if (decision.verdict === 'drop' && decision.reason === 'too-many-clusters') {
      transaction.afterCommit(() => observer.refusedByLimit(name, 'too-many-clusters'));
    }
    if (decision.state === undefined) state.shards.delete(clusterId);
    if (decision.effect !== undefined) this.keeper.apply(change, decision);
    else if (hasGrown && decision.state?.kind === 'elected') this.keeper.store(clusterId, record.offset, transaction);
  }

  /**
   * Tracks the shard count and announces the current election to new shards. The count never shrinks while a replica
   * is elected, because ingest instances may still disagree on it.
   */
  #grow(change: ClusterChange, shards: number): boolean {
    const { state } = this.#options;
    const current = state.elections.get(change.clusterId);
    const currentShards = current?.kind === 'elected' ? (state.shards.get(change.clusterId) ?? 1) : 0;
    if (shards <= currentShards) return false;
    state.shards.set(change.clusterId, shards);
    if (current?.kind === 'elected') this.#writeBarriers(change, currentElection(current));
    return true;
  }

  #endEpoch(change: ClusterChange, epoch: number, reason: string): void {
    this.#writeBarriers(change, { epoch, replica: null, reason, electedAtMs: this.#options.state.elections.nowMs });
  }

  /** Puts a barrier into the partition of every shard. */
  #writeBarriers({ clusterId, name, offset, transaction }: ClusterChange, content: BarrierContent): void {
    const { state, topics, partition, samplesPartitions } = this.#options;
    const layout = { topic: topics.samples, partitions: samplesPartitions, shards: state.shards.get(clusterId) ?? 1 };
    for (const barrier of barrierOutputs(name, content, layout, { partition, offset })) transaction.write(barrier);
  }
}

/** Decodes a heartbeat, or returns an error message. */
function readHeartbeat(record: LogRecord): Heartbeat | string {
  const decoded = heartbeatRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { shards } = decoded.value;
  return shards >= 1 && shards <= MAX_SHARDS ? decoded.value : `a cluster cannot have ${shards} shards`;
}
