import {
  decideShard,
  UNHEARD_SHARD,
  withoutDoubt,
  type ShardDecision,
  type ShardDropReason,
  type ShardState,
} from '../election/shard-state.ts';
import { ScrapeSteps } from '../election/scrape-steps.ts';
import { settingsResolver } from '../election/settings.ts';
import { clusterId, shardId, shardKey, type SamplesHeaders } from '@tandem/records';
import { type LogRecord } from '@tandem/log';

import { keyText } from '../bytes.ts';
import { type LaneChooser, type LetThrough } from '../fill/lane-chooser.ts';
import { placeOf } from '../ledger/place-of.ts';
import { type ProcessorOptions } from '../processor-options.ts';
import { writeReject } from '../reject.ts';
import { type LaneOptions } from '../seam/cluster-lane.ts';
import { type ClusterLanes } from '../seam/cluster-lanes.ts';
import { type Lane } from '../seam/lane.ts';
import { type OpenSeam } from '../seam/open-seam.ts';
import { type ReplicaRecord } from '../seam/seam-reader.ts';
import { type Transaction } from '../transaction.ts';
import { readBarrier, shardOutput, type ShardName } from './shard-records.ts';

/** A longer wait for an election is reported as degraded. Heartbeats are sent every second. */
const LONG_WAIT_MS = 30_000;

export interface FollowedShard {
  readonly name: ShardName;
  state: ShardState;
  steps: ScrapeSteps;
  /** The log time at which it was last stored with its fill state, Unix ms, or `-Infinity`. */
  writtenAtMs: number;
}

/** What becomes of a record of a shard. */
export interface ShardVerdict {
  /** Absent: it goes no further for now. */
  readonly passed?: LetThrough;
  /** The lane it has to take. */
  readonly lane?: Lane | undefined;
}

export interface ShardMeans {
  readonly lanes: ClusterLanes;
  readonly choose: LaneChooser;
}

/**
 * Processes the shards of spread clusters in one partition. Shards hold no elections. They follow the elector's
 * barriers, and a catch-up continues their series at each barrier (SPEC.md, "Spread clusters").
 */
export class ShardFollowers {
  readonly #options: ProcessorOptions;
  readonly #lanes: ClusterLanes;
  readonly #choose: LaneChooser;
  /** The log time at which this owner first saw each shard waiting, Unix ms. */
  readonly #waitingSinceMs = new Map<string, number>();
  #nowMs = 0;

  constructor(options: ProcessorOptions, { lanes, choose }: ShardMeans) {
    this.#options = options;
    this.#lanes = lanes;
    this.#choose = choose;
  }

  /** The number of shards that are waiting for an election. */
  get waiting(): number {
    return this.#waitingSinceMs.size;
  }

  /** The number of shards that have waited longer than an election should take. */
  get waitingLong(): number {
    let count = 0;
    for (const sinceMs of this.#waitingSinceMs.values()) if (this.#nowMs - sinceMs >= LONG_WAIT_MS) count++;
    return count;
  }

  laneOf(id: string): Pick<LaneOptions, 'name' | 'cluster' | 'shard' | 'key'> | undefined {
    const followed = this.#options.state.shards.get(id);
    if (followed === undefined) return undefined;
    const { tenant, cluster, shard } = followed.name;
    return { name: { tenant, cluster }, cluster: id, shard, key: shardKey(tenant, cluster, shard) };
  }

  judge({ record, headers }: ReplicaRecord, transaction: Transaction): ShardVerdict {
    const { tenant, pair, shard = 0 } = headers;
    const { cluster = '', replica = '' } = pair ?? {};
    const { id, followed } = this.#of({ tenant, cluster, shard });
    const heardBeforeMs = followed.steps.heardAtMs(replica);
    this.#choose.heard({ name: followed.name, cluster: id }, headers, transaction);
    const isBehindHole = this.#isBehindHole(id, followed, headers);
    this.#endDoubt(id, record, transaction);
    const before = followed.state;
    const { nowMs: timestampMs } = this.#options.state.elections;
    const heard = { kind: 'record', replica, offset: record.offset, timestampMs, isBehindHole } as const;
    const decision = decideShard(before, heard);
    followed.state = decision.state;
    this.#nowMs = record.timestampMs;
    // Records wait from here on, and the partition's next owner has to know this offset.
    if (decision.state !== before) this.#wait(id, record, before);
    const write = (): void => this.write(id, record, transaction);
    if (decision.state !== before || this.#isDue(followed)) write();
    if (decision.verdict === 'drop') {
      this.#drop(id, { record, headers }, { transaction, reason: decision.reason });
      return { lane: this.#choose.laneOfStandby(id, replica) };
    }
    if (decision.verdict !== 'accept') return {};
    const { epoch } = decision.state;
    const { name } = followed;
    const passed = { name, cluster: id, epoch, elected: replica, isElected: true, heardBeforeMs, write };
    return { passed, lane: this.#choose.laneOf(passed, { record, headers }, transaction) };
  }

  #drop(
    id: string,
    { record, headers }: ReplicaRecord,
    { transaction, reason }: { readonly transaction: Transaction; readonly reason: ShardDropReason },
  ): void {
    transaction.tally.dropped(placeOf(record, headers), reason, headers.samples);
    if (reason === 'unelected' && !this.#waitingSinceMs.has(id)) this.#waitingSinceMs.set(id, record.timestampMs);
  }

  /** A shard is stored every update timeout, which bounds how much a takeover has to replay. */
  #isDue({ writtenAtMs }: FollowedShard): boolean {
    const { elections, inForce } = this.#options.state;
    return elections.nowMs - writtenAtMs >= inForce.current.elections.updateTimeoutMs;
  }

  /** Observes a record and returns whether its replica lost scrapes that another replica may have. */
  #isBehindHole(id: string, { name, steps }: FollowedShard, { pair, span }: SamplesHeaders): boolean {
    const { fills, inForce, elections } = this.#options.state;
    const { replica = '' } = pair ?? {};
    const heardBeforeMs = steps.heardAtMs(replica);
    const isBehind = steps.heard({ replica, timestampMs: elections.nowMs, ...span });
    if (!isBehind || !steps.isAnotherHeard(replica, heardBeforeMs)) return false;
    // An open seam or fill must not be interrupted.
    if (fills.open(id) !== undefined || !this.#lanes.seamIsOver(id, heardBeforeMs)) return false;
    const { elections: settings, overrides = [] } = inForce.current;
    return settingsResolver(settings, overrides)(name.tenant, clusterId(name.tenant, name.cluster)).handover.enabled;
  }

  /** Makes a shard's records wait, starting with this one. */
  #wait(id: string, { key, offset }: LogRecord, { kind, epoch }: ShardState): void {
    const { watermark, elections } = this.#options.state;
    watermark.expect(keyText(key), epoch);
    // A running catch-up must stop at this offset.
    if (kind === 'following') this.#lanes.vacate(id, { offset, electedAtMs: elections.nowMs, epoch });
  }

  /** Ends a doubt that expired without an election. The waiting records are re-read under their own epoch. */
  #endDoubt(id: string, record: LogRecord, transaction: Transaction): void {
    const followed = this.#options.state.shards.get(id);
    if (followed?.state.kind !== 'following') return;
    const { doubt } = followed.state;
    const follows = withoutDoubt(followed.state, this.#options.state.elections.nowMs);
    if (follows === undefined || doubt === undefined) return;
    followed.state = follows;
    this.#waitingSinceMs.delete(id);
    const { epoch, replica } = follows;
    this.#lanes.open(id, {
      ...this.#placeOf(record),
      epoch,
      replica,
      ...endOf(undefined),
      fromOffset: doubt.fromOffset,
    });
    this.write(id, record, transaction);
  }

  /** Applies a barrier, which starts or ends an epoch. */
  turn(record: LogRecord, transaction: Transaction): void {
    const barrier = readBarrier(record);
    if (typeof barrier === 'string') {
      const cause = { reason: 'bad-barrier', detail: barrier, samples: 0 };
      writeReject(this.#options, { record, transaction, cause });
      return;
    }
    const { input, tenant, cluster, shard } = barrier;
    const { id, followed } = this.#of({ tenant, cluster, shard });
    const decision = decideShard(followed.state, input);
    followed.state = decision.state;
    if (decision.verdict === 'void') return;
    this.#waitingSinceMs.delete(id);
    // Later records wait, even if a catch-up has not reached this offset yet.
    if (decision.verdict === 'wait') {
      this.#options.state.fills.forget(id);
      this.#lanes.vacate(id, { ...this.#placeOf(record), epoch: decision.state.epoch });
    }
    // The steps are reset here so that it does not matter whether a catch-up keeps the shard stored.
    if (decision.verdict === 'forget') followed.steps = new ScrapeSteps();
    if (decision.verdict === 'follow') {
      this.#options.state.fills.ended(id);
      const { state, forerunner, fromOffset = null } = decision;
      const { epoch, replica } = state;
      const seam: OpenSeam = { ...this.#placeOf(record), epoch, replica, ...endOf(forerunner), fromOffset };
      // There may be nothing to re-read, but the epoch still has to queue after a running catch-up.
      const isPlain = forerunner === undefined && fromOffset === null;
      if (!isPlain || this.#lanes.get(id) !== undefined) this.#lanes.open(id, seam);
    }
    this.write(id, record, transaction);
  }

  write(id: string, { offset }: Pick<LogRecord, 'offset'>, transaction: Transaction): void {
    const { state, topics, partition } = this.#options;
    const followed = state.shards.get(id);
    if (followed === undefined) return;
    const { seams, fills } = this.#lanes.openOf(id);
    if (isUnheard(followed.state) && seams.length + fills.length === 0) {
      this.#erase(id, followed, transaction);
      return;
    }
    const atMs = state.elections.nowMs;
    followed.writtenAtMs = atMs;
    const open = { seams, fills, watch: state.fills.snapshot(id), steps: followed.steps.snapshot(), atMs };
    const stored = { ...followed.name, state: followed.state, ...open };
    transaction.writeCluster(shardOutput(topics.clusters, stored, { partition, offset }));
  }

  writeAll(record: Pick<LogRecord, 'offset'>, transaction: Transaction): void {
    for (const id of this.#options.state.shards.keys()) this.write(id, record, transaction);
  }

  /** Returns a record's offset and its time on the partition's clock, which never runs backwards. */
  #placeOf({ offset }: LogRecord): Pick<OpenSeam, 'offset' | 'electedAtMs'> {
    return { offset, electedAtMs: this.#options.state.elections.nowMs };
  }

  /** Deletes a forgotten shard from `clusters`. */
  #erase(id: string, { name }: FollowedShard, transaction: Transaction): void {
    const { state, topics, partition } = this.#options;
    state.shards.delete(id);
    const key = shardKey(name.tenant, name.cluster, name.shard);
    transaction.writeCluster({ topic: topics.clusters, partition, key, value: null });
  }

  #of(name: ShardName): { readonly id: string; readonly followed: FollowedShard } {
    const { shards } = this.#options.state;
    const id = shardId(name.tenant, name.cluster, name.shard);
    let followed = shards.get(id);
    if (followed === undefined)
      shards.set(id, (followed = { name, state: UNHEARD_SHARD, steps: new ScrapeSteps(), writtenAtMs: -Infinity }));
    return { id, followed };
  }
}

function isUnheard(state: ShardState): boolean {
  return state.kind === 'waiting' && state.epoch === UNHEARD_SHARD.epoch && state.fromOffset === undefined;
}

function endOf(
  forerunner: (ShardDecision & { readonly verdict: 'follow' })['forerunner'],
): Pick<OpenSeam, 'forerunnerHeardAtMs' | 'forerunnerHighMs'> {
  return { forerunnerHeardAtMs: forerunner?.heardAtMs ?? null, forerunnerHighMs: forerunner?.highMs ?? null };
}
