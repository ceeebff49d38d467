import { type LogRecord, partitionOf, type RecordHeaders } from '@tandem/log';
import { MAX_SHARDS } from '@tandem/prometheus/series';
import {
  barrierRecord,
  type Barrier,
  headersOf,
  type Heartbeat,
  heartbeatRecord,
  isCommand,
  isSettings,
  shardCountLookup,
  shardKey,
  type ShardsOf,
} from '@tandem/records';

import { causeFields } from '../clusters/cluster-records.ts';
import { readClusters } from '../clusters/stored-clusters.ts';
import { isElectable } from '../election/cluster-state.ts';
import type { Election } from '../election/decide.ts';
import type { JudgedRecord } from '../election/election-table.ts';
import { writeReject } from '../output/rejects.ts';
import type { Transaction } from '../output/transaction.ts';
import { judgedHeartbeat } from '../replica-record.ts';
import { ClusterLife } from '../senders/cluster-life.ts';
import { FORGOTTEN_REASON } from '../spread/shard-records.ts';
import { checkpointsOf, type ClaimContext, type ClaimState, replayHeaders, restoreElections } from './claim-state.ts';
import { type ClusterChange, ElectionKeeper } from './election-keeper.ts';

/** The election that barriers announce to a cluster's shards. Its replica is `null` if the cluster is vacant. */
type BarrierContent = Pick<Barrier, 'epoch' | 'replica' | 'reason' | 'electedAtMs'> & Pick<Election, 'previous'>;

/** Rebuilds the elections of a partition of `heartbeats` as of its committed position. */
export async function takeOverHeartbeats(context: ClaimContext): Promise<Elector> {
  const { reader, topics, partition, position, logger } = context;
  const stored = await readClusters(context);
  const state = restoreElections(context, stored);
  await replayHeaders(context, state, checkpointsOf(stored), (record, clockMs, open) => {
    const decoded =
      isCommand(record.headers) || isSettings(record.headers) ? undefined : heartbeatRecord.decode(record);
    if (decoded?.ok !== true || !isElectable(decoded.value.replica)) return;
    const judged = judgedHeartbeat(record, decoded.value, clockMs);
    if (open.has(judged.clusterId)) state.elections.recall(judged);
  });
  logger.info({ partition, position, clusters: state.names.size }, 'elections of spread clusters taken over');
  const shards = new Map(Array.from(stored.clusters, ([clusterId, cluster]) => [clusterId, cluster.shards]));
  return new Elector(context, state, shards, await reader.partitions(topics.samples));
}

/**
 * Runs the elections of spread clusters from their heartbeats. One transaction writes each result to `elections`, to
 * `clusters`, and as a barrier to every shard's partition. Heartbeats carry no samples, so it keeps no ledger.
 */
export class Elector {
  readonly keeper: ElectionKeeper;
  readonly #context: ClaimContext;
  /** The number of shards of each cluster. */
  readonly #shards: Map<string, number>;
  readonly #shardsOf: ShardsOf;
  readonly #samplesPartitions: number;

  constructor(context: ClaimContext, state: ClaimState, shards: Map<string, number>, samplesPartitions: number) {
    this.#context = context;
    this.#shards = shards;
    this.#shardsOf = shardCountLookup(context.settings.spread ?? []);
    this.#samplesPartitions = samplesPartitions;
    const life = new ClusterLife(state, context.settings);
    this.keeper = new ElectionKeeper(context, state, {
      elected: (change, election) => this.#writeBarriers(change, election),
      vacated: (change, epoch) => this.#endEpoch(change, epoch, 'idle'),
      forgotten: (change, epoch, why) => {
        const retired = why === 'retired' ? change.clusterId : undefined;
        this.#endEpoch(change, epoch, FORGOTTEN_REASON, headersOf({ retired }));
        shards.delete(change.clusterId);
      },
      departureOf: (name, pair, isSilent) => (life.isQuietLabel(name, pair, isSilent) ? 'label' : undefined),
      left: (change) => this.#tellRules(change),
      stateOf: (clusterId) => ({ shards: shards.get(clusterId) ?? 1 }),
    });
  }

  /** Processes the next heartbeat, command or settings. */
  process(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    this.keeper.begin(record, transaction);
    this.keeper.advance(record, transaction);
    if (this.keeper.control(record, transaction)) return undefined;
    const heartbeat = readHeartbeat(record);
    if (typeof heartbeat === 'string') writeReject(this.#context, record, transaction, 'bad-heartbeat', heartbeat);
    if (typeof heartbeat === 'string' || !isElectable(heartbeat.replica)) return undefined;
    const judged = judgedHeartbeat(record, heartbeat, record.timestampMs);
    const reserving = this.keeper.reserve(judged);
    if (reserving === undefined) this.#judge(judged, heartbeat, record, transaction);
    return reserving?.then(() => this.#judge(judged, heartbeat, record, transaction));
  }

  #judge(judged: JudgedRecord, heartbeat: Heartbeat, record: LogRecord, transaction: Transaction): void {
    const { observer, metrics, logger } = this.#context;
    const { tenant, cluster, receivedUntilMs } = heartbeat;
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
    const decision = this.keeper.judge(judged, record, receivedUntilMs);
    if (decision.verdict === 'drop' && decision.reason === 'too-many-clusters') {
      transaction.afterCommit(() => observer.refusedByLimit(name));
    }
    if (decision.state === undefined) this.#shards.delete(clusterId);
    if (decision.effect !== undefined) this.keeper.apply(change, decision);
    else if (hasGrown && decision.state?.kind === 'elected') this.keeper.store(clusterId, record.offset, transaction);
  }

  /**
   * Tracks the shard count and announces the current election to new shards. The count never shrinks while a replica
   * is elected, because ingest instances may still disagree on it.
   */
  #grow(change: ClusterChange, shards: number): boolean {
    const current = this.keeper.state.elections.get(change.clusterId);
    const currentShards = current?.kind === 'elected' ? (this.#shards.get(change.clusterId) ?? 1) : 0;
    if (shards <= currentShards) return false;
    this.#shards.set(change.clusterId, shards);
    if (current?.kind === 'elected') this.#writeBarriers(change, { ...current, reason: 'shards' });
    return true;
  }

  /** Says that nobody misses a pair. The barriers repeat its epoch, so they change no shard. */
  #tellRules(change: ClusterChange): void {
    const current = this.keeper.state.elections.get(change.clusterId);
    const news = headersOf({ noSender: change.clusterId });
    if (current?.kind === 'elected') this.#writeBarriers(change, { ...current, reason: 'no-sender' }, news);
    else if (current !== undefined) this.#endEpoch(change, current.epoch, 'no-sender', news);
  }

  #endEpoch(change: ClusterChange, epoch: number, reason: string, more?: RecordHeaders): void {
    const electedAtMs = this.keeper.state.elections.nowMs;
    this.#writeBarriers(change, { epoch, replica: null, reason, electedAtMs }, more);
  }

  /** Puts a barrier into the partition of every shard. */
  #writeBarriers(
    { clusterId, name, offset, transaction }: ClusterChange,
    content: BarrierContent,
    more?: RecordHeaders,
  ): void {
    const { topics, partition } = this.#context;
    const fields = { ...name, ...content, ...causeFields(content.previous, { partition, offset }) };
    for (let shard = 0; shard < (this.#shards.get(clusterId) ?? 1); shard++) {
      const key = shardKey(name.tenant, name.cluster, shard);
      const barrier = barrierRecord.encode({ ...fields, shard });
      transaction.write({
        topic: topics.samples,
        partition: partitionOf(key, this.#samplesPartitions),
        key,
        value: barrier.value,
        headers: { ...barrier.headers, ...more },
      });
    }
  }
}

/** Decodes a heartbeat, or returns an error message. */
function readHeartbeat(record: LogRecord): Heartbeat | string {
  const decoded = heartbeatRecord.decode(record);
  if (!decoded.ok) return decoded.problem;
  const { shards } = decoded.value;
  return shards >= 1 && shards <= MAX_SHARDS ? decoded.value : `a cluster cannot have ${shards} shards`;
}
