import type { LogRecord } from '@tandem/log';
import { barrierRecord, clusterId, type SamplesHeaders, shardId, shardKey } from '@tandem/records';

import type { Stream } from '../catch-up/replica-reader.ts';
import { writeReject } from '../core/partition-context.ts';
import { keyText, type ReplicaRecord } from '../core/records.ts';
import type { Transaction } from '../core/transaction.ts';
import { settingsResolver } from '../election/settings.ts';
import type { OpenSeam } from '../failover/open-seam.ts';
import { tallyKeyOf } from '../ledger/tally.ts';
import type { CatchUpScheduler } from '../partition/catch-up-scheduler.ts';
import type { ExternalProcessor } from '../partition/external-streams.ts';
import type { ProcessorOptions } from '../partition/partition-state.ts';
import type { RecordRouter } from '../partition/record-router.ts';
import { ScrapeSteps } from './scrape-steps.ts';
import { readBarrier, type ShardName, shardOutput } from './shard-records.ts';
import {
  decideShard,
  NEW_SHARD,
  type ShardDecision,
  type ShardDropReason,
  type ShardState,
  withoutDoubt,
} from './shard-state.ts';

/** A longer wait for an election is reported as degraded. Heartbeats are sent every second. */
const LONG_WAIT_MS = 30_000;

export interface FollowedShard {
  readonly name: ShardName;
  state: ShardState;
  steps: ScrapeSteps;
  /** The log time at which it was last stored with its fill state, Unix ms, or `-Infinity`. */
  writtenAtMs: number;
}

/**
 * Processes the shards of spread clusters in one partition. Shards hold no elections. They follow the elector's
 * barriers, and a catch-up continues their series at each barrier (SPEC.md, "Spread clusters").
 */
export class ShardFollowers implements ExternalProcessor {
  readonly #shards: Map<string, FollowedShard>;
  readonly #options: ProcessorOptions;
  readonly #catchUps: CatchUpScheduler;
  readonly #router: RecordRouter;
  /** The log time at which this owner first saw each shard waiting, Unix ms. */
  readonly #waitingSinceMs = new Map<string, number>();
  #nowMs = 0;

  constructor(
    options: ProcessorOptions,
    shards: Map<string, FollowedShard>,
    catchUps: CatchUpScheduler,
    router: RecordRouter,
  ) {
    this.#shards = shards;
    this.#options = options;
    this.#catchUps = catchUps;
    this.#router = router;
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

  streamOf(id: string): Stream | undefined {
    const followed = this.#shards.get(id);
    if (followed === undefined) return undefined;
    const { tenant, cluster, shard } = followed.name;
    return {
      name: { tenant, cluster },
      cluster: id,
      key: shardKey(tenant, cluster, shard),
      includes: (headers) => headers.shard === shard,
    };
  }

  process({ record, headers }: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { tenant, pair, shard = 0 } = headers;
    const { cluster = '', replica = '' } = pair ?? {};
    const { id, followed } = this.#getOrCreate({ tenant, cluster, shard });
    const lastSeenMs = followed.steps.heardAtMs(replica);
    this.#router.observe(followed.name, id, headers, transaction);
    const followsHole = this.#followsHole(id, followed, headers);
    this.#endDoubt(id, record, transaction);
    const before = followed.state;
    const { nowMs: timestampMs } = this.#options.state.elections;
    const input = { kind: 'record', replica, offset: record.offset, timestampMs, followsHole } as const;
    const decision = decideShard(before, input);
    followed.state = decision.state;
    this.#nowMs = record.timestampMs;
    // Records wait from here on, and the partition's next owner has to know this offset.
    if (decision.state !== before) this.#wait(id, record, before);
    const store = (): void => this.write(id, record, transaction);
    if (decision.state !== before || this.#isDue(followed)) store();
    if (decision.verdict === 'drop') {
      this.#drop(id, { record, headers }, transaction, decision.reason);
      return this.#router.routeDropped(id, replica, { record, headers }, transaction);
    }
    if (decision.verdict !== 'accept') return undefined;
    const { epoch } = decision.state;
    const { name } = followed;
    const accepted = { name, cluster: id, epoch, elected: replica, wasElected: true, lastSeenMs, store };
    return this.#router.routeAccepted(accepted, { record, headers }, transaction);
  }

  #drop(id: string, { record, headers }: ReplicaRecord, transaction: Transaction, reason: ShardDropReason): void {
    transaction.tally.dropped(tallyKeyOf(record, headers), reason, headers.samples);
    if (reason === 'unelected' && !this.#waitingSinceMs.has(id)) this.#waitingSinceMs.set(id, record.timestampMs);
  }

  /** A shard is stored every update timeout, which bounds how much a takeover has to replay. */
  #isDue({ writtenAtMs }: FollowedShard): boolean {
    const { elections, activeSettings } = this.#options.state;
    return elections.nowMs - writtenAtMs >= activeSettings.current.elections.updateTimeoutMs;
  }

  /** Observes a record and returns whether its replica lost scrapes that another replica may have. */
  #followsHole(id: string, { name, steps }: FollowedShard, { pair, span }: SamplesHeaders): boolean {
    const { fills, activeSettings, elections } = this.#options.state;
    const { replica = '' } = pair ?? {};
    const lastSeenMs = steps.heardAtMs(replica);
    const isBehind = steps.observe({ replica, timestampMs: elections.nowMs, ...span });
    if (!isBehind || !steps.hasSeenAnother(replica, lastSeenMs)) return false;
    // An open seam or fill must not be interrupted.
    if (fills.open(id) !== undefined || !this.#catchUps.seamIsOver(id, lastSeenMs)) return false;
    const { elections: settings, overrides = [] } = activeSettings.current;
    return settingsResolver(settings, overrides)(name.tenant, clusterId(name.tenant, name.cluster)).handover.enabled;
  }

  /** Makes a shard's records wait, starting with this one. */
  #wait(id: string, { key, offset }: LogRecord, { kind, epoch }: ShardState): void {
    const { watermark, elections } = this.#options.state;
    watermark.expect(keyText(key), epoch);
    // A running catch-up must stop at this offset.
    if (kind === 'following') this.#catchUps.vacate(id, { offset, electedAtMs: elections.nowMs, epoch });
  }

  /** Ends a doubt that expired without an election. The waiting records are re-read under their own epoch. */
  #endDoubt(id: string, record: LogRecord, transaction: Transaction): void {
    const followed = this.#shards.get(id);
    if (followed?.state.kind !== 'following') return;
    const { doubt } = followed.state;
    const follows = withoutDoubt(followed.state, this.#options.state.elections.nowMs);
    if (follows === undefined || doubt === undefined) return;
    followed.state = follows;
    this.#waitingSinceMs.delete(id);
    const { epoch, replica } = follows;
    this.#catchUps.open(id, {
      ...this.#positionOf(record),
      epoch,
      replica,
      ...endOf(undefined),
      fromOffset: doubt.fromOffset,
    });
    this.write(id, record, transaction);
  }

  control(record: LogRecord, transaction: Transaction): boolean {
    if (!barrierRecord.is(record.headers)) return false;
    this.#applyBarrier(record, transaction);
    return true;
  }

  /** Applies a barrier, which starts or ends an epoch. */
  #applyBarrier(record: LogRecord, transaction: Transaction): void {
    const barrier = readBarrier(record);
    if (typeof barrier === 'string') {
      writeReject(this.#options, record, transaction, 'bad-barrier', barrier);
      return;
    }
    const { input, tenant, cluster, shard } = barrier;
    const { id, followed } = this.#getOrCreate({ tenant, cluster, shard });
    const decision = decideShard(followed.state, input);
    followed.state = decision.state;
    if (decision.verdict === 'void') return;
    this.#waitingSinceMs.delete(id);
    // Later records wait, even if a catch-up has not reached this offset yet.
    if (decision.verdict === 'wait') {
      this.#options.state.fills.forget(id);
      this.#catchUps.vacate(id, { ...this.#positionOf(record), epoch: decision.state.epoch });
    }
    // The steps are reset here so that it does not matter whether a catch-up keeps the shard stored.
    if (decision.verdict === 'forget') followed.steps = new ScrapeSteps();
    if (decision.verdict === 'follow') {
      this.#options.state.fills.ended(id);
      const { state, previous, fromOffset = null } = decision;
      const { epoch, replica } = state;
      const seam: OpenSeam = { ...this.#positionOf(record), epoch, replica, ...endOf(previous), fromOffset };
      // There may be nothing to re-read, but the epoch still has to queue after a running catch-up.
      const isPlain = previous === undefined && fromOffset === null;
      if (!isPlain || this.#catchUps.get(id) !== undefined) this.#catchUps.open(id, seam);
    }
    this.write(id, record, transaction);
  }

  write(id: string, { offset }: Pick<LogRecord, 'offset'>, transaction: Transaction): void {
    const { state, topics, partition } = this.#options;
    const followed = this.#shards.get(id);
    if (followed === undefined) return;
    const { seams, fills } = this.#catchUps.openOf(id);
    if (isNew(followed.state) && seams.length + fills.length === 0) {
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
    for (const id of this.#shards.keys()) this.write(id, record, transaction);
  }

  /** Returns a record's offset and its time on the partition's clock, which never runs backwards. */
  #positionOf({ offset }: LogRecord): Pick<OpenSeam, 'offset' | 'electedAtMs'> {
    return { offset, electedAtMs: this.#options.state.elections.nowMs };
  }

  /** Deletes a forgotten shard from `clusters`. */
  #erase(id: string, { name }: FollowedShard, transaction: Transaction): void {
    const { topics, partition } = this.#options;
    this.#shards.delete(id);
    const key = shardKey(name.tenant, name.cluster, name.shard);
    transaction.writeCluster({ topic: topics.clusters, partition, key, value: null });
  }

  #getOrCreate(name: ShardName): { readonly id: string; readonly followed: FollowedShard } {
    const shards = this.#shards;
    const id = shardId(name.tenant, name.cluster, name.shard);
    let followed = shards.get(id);
    if (followed === undefined)
      shards.set(id, (followed = { name, state: NEW_SHARD, steps: new ScrapeSteps(), writtenAtMs: -Infinity }));
    return { id, followed };
  }
}

function isNew(state: ShardState): boolean {
  return state.kind === 'waiting' && state.epoch === NEW_SHARD.epoch && state.fromOffset === undefined;
}

function endOf(
  previous: (ShardDecision & { readonly verdict: 'follow' })['previous'],
): Pick<OpenSeam, 'forerunnerHeardAtMs' | 'forerunnerHighMs'> {
  return { forerunnerHeardAtMs: previous?.heardAtMs ?? null, forerunnerHighMs: previous?.highMs ?? null };
}
