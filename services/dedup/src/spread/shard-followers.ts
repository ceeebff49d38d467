import type { LogRecord } from '@tandem/log';
import { barrierRecord, shardId, shardKey } from '@tandem/records';

import type { PartitionMerges } from '../merge/partition-merges.ts';
import { offsetAt, type OffsetRange, readStream } from '../merge/stream.ts';
import type { RecordFilter } from '../output/record-filter.ts';
import { writeReject } from '../output/rejects.ts';
import type { Source } from '../output/sources.ts';
import { tallyKeyOf } from '../output/tally.ts';
import type { Transaction } from '../output/transaction.ts';
import type { ExternalProcessor } from '../partition/external-streams.ts';
import type { ProcessorOptions } from '../partition/partition-state.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import { readBarrier, type ShardName, shardOutput, shardStream } from './shard-records.ts';
import { decideShard, NEW_SHARD, type ShardDecision, type ShardState } from './shard-state.ts';

/** A longer wait for an election is reported as degraded. Heartbeats are sent every second. */
const LONG_WAIT_MS = 30_000;

export interface FollowedShard {
  readonly name: ShardName;
  state: ShardState;
  /** The log time at which it was last stored, Unix ms, or `-Infinity`. */
  writtenAtMs: number;
}

/**
 * Processes the shards of spread clusters in one partition. Shards hold no elections. They follow the elector's
 * barriers, and each merges its own targets (SPEC.md, "Spread clusters").
 */
export class ShardFollowers implements ExternalProcessor {
  readonly #shards: Map<string, FollowedShard>;
  readonly #options: ProcessorOptions;
  readonly #merges: PartitionMerges;
  readonly #filter: RecordFilter;
  /** The log time at which this owner first saw each shard waiting, Unix ms. */
  readonly #waitingSinceMs = new Map<string, number>();
  #nowMs = 0;

  constructor(
    options: ProcessorOptions,
    shards: Map<string, FollowedShard>,
    merges: PartitionMerges,
    filter: RecordFilter,
  ) {
    this.#shards = shards;
    this.#options = options;
    this.#merges = merges;
    this.#filter = filter;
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

  process(entry: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { record, headers } = entry;
    const { tenant, pair, shard = 0 } = headers;
    const { cluster = '', replica = '' } = pair ?? {};
    const { streamId, followed } = this.#getOrCreate({ tenant, cluster, shard });
    const merge = this.#merges.open(streamId, () => shardStream(followed.name));
    this.#merges.observe(merge, headers, transaction);
    const before = followed.state;
    const decision = decideShard(before, { kind: 'record', replica, offset: record.offset });
    followed.state = decision.state;
    this.#nowMs = record.timestampMs;
    // Records wait from here on, and the partition's next owner has to know this offset.
    if (decision.state !== before) this.#options.state.watermark.expect(keyText(record.key));
    if (decision.state !== before || this.#isDue(followed)) this.write(streamId, record, transaction);
    const position = this.#merges.positionOf(record, transaction);
    if (decision.verdict !== 'drop') return merge.accept(entry, position);
    transaction.tally.dropped(tallyKeyOf(record, headers), decision.reason, headers.samples);
    if (decision.reason === 'standby') return merge.keep(entry, position);
    if (!this.#waitingSinceMs.has(streamId)) this.#waitingSinceMs.set(streamId, record.timestampMs);
    return undefined;
  }

  /** A shard is stored every update timeout, which bounds how much a takeover has to replay. */
  #isDue({ writtenAtMs }: FollowedShard): boolean {
    const { elections, activeSettings } = this.#options.state;
    return elections.nowMs - writtenAtMs >= activeSettings.current.elections.updateTimeoutMs;
  }

  isControl({ headers }: LogRecord): boolean {
    return barrierRecord.is(headers);
  }

  /** Applies a barrier, which starts or ends an epoch. */
  control(record: LogRecord, transaction: Transaction): Promise<void> | undefined {
    const barrier = readBarrier(record);
    if (typeof barrier === 'string') {
      writeReject(this.#options, record, transaction, 'bad-barrier', barrier);
      return undefined;
    }
    const { input, tenant, cluster, shard } = barrier;
    const name = { tenant, cluster, shard };
    const decision = decideShard(this.#getOrCreate(name).followed.state, input);
    if (decision.verdict !== 'follow' || decision.fromOffset === undefined) {
      this.#apply(name, decision, record, transaction);
      return undefined;
    }
    const waited = { from: decision.fromOffset, until: record.offset };
    return this.#emitWaited(name, decision.state, waited, transaction).then((next) =>
      this.#apply(name, decision, record, next),
    );
  }

  #apply(name: ShardName, decision: ShardDecision, record: LogRecord, transaction: Transaction): void {
    const { streamId, followed } = this.#getOrCreate(name);
    followed.state = decision.state;
    if (decision.verdict === 'void') return;
    this.#waitingSinceMs.delete(streamId);
    const merge = this.#merges.open(streamId, () => shardStream(name));
    const isSeam = merge.state.elected !== undefined;
    if (decision.verdict !== 'follow') merge.follow(undefined);
    else this.#merges.elect(merge, decision.state, { isSeam, hasBacklog: decision.fromOffset !== undefined });
    this.write(streamId, record, transaction);
  }

  /**
   * Emits the elected replica's records that have waited for longer than the merge looks back. There may be hours of
   * them, so it commits on the way. After a crash the barrier is read again, and the filter drops the repeats.
   *
   * @returns the transaction that is filling by then
   */
  async #emitWaited(
    name: ShardName,
    elected: Source,
    { from, until }: OffsetRange,
    first: Transaction,
  ): Promise<Transaction> {
    const { state, settings, commitEarly } = this.#options;
    const { seamWindowMs } = state.activeSettings.current;
    const merged = seamWindowMs === 0 ? until : await offsetAt(this.#options, state.elections.nowMs - seamWindowMs);
    let transaction = first;
    for await (const entries of readStream(this.#options, shardStream(name), {
      from,
      until: Math.min(merged, until),
    })) {
      for (const { record, headers } of entries) {
        if (headers.pair?.replica !== elected.replica) continue;
        const seenMs = Math.min(headers.span?.maxTimestampMs ?? Infinity, record.timestampMs);
        await this.#filter.pass(record, transaction, { headers, epoch: elected.epoch, seenMs, readAgain: true });
      }
      if (transaction.outputBytes >= settings.commitBytes) transaction = await commitEarly();
    }
    return transaction;
  }

  write(streamId: string, { offset }: Pick<LogRecord, 'offset'>, transaction: Transaction): void {
    const { state, topics, partition } = this.#options;
    const followed = this.#shards.get(streamId);
    if (followed === undefined) return;
    if (isNew(followed.state)) {
      this.#erase(streamId, followed, transaction);
      return;
    }
    followed.writtenAtMs = state.elections.nowMs;
    const behindMs = state.watermark.behindMs(keyText(shardStream(followed.name).key));
    const stored = { ...followed.name, state: followed.state, atMs: followed.writtenAtMs, behindMs };
    transaction.writeCluster(shardOutput(topics.clusters, stored, state.streams.get(streamId), { partition, offset }));
  }

  writeAll(record: Pick<LogRecord, 'offset'>, transaction: Transaction): void {
    for (const streamId of this.#shards.keys()) this.write(streamId, record, transaction);
  }

  /** Deletes a forgotten shard from `clusters`. */
  #erase(streamId: string, { name }: FollowedShard, transaction: Transaction): void {
    const { topics, partition } = this.#options;
    this.#shards.delete(streamId);
    this.#merges.forget(streamId);
    const key = shardKey(name.tenant, name.cluster, name.shard);
    transaction.writeCluster({ topic: topics.clusters, partition, key, value: null });
  }

  #getOrCreate(name: ShardName): { readonly streamId: string; readonly followed: FollowedShard } {
    const shards = this.#shards;
    const streamId = shardId(name.tenant, name.cluster, name.shard);
    let followed = shards.get(streamId);
    if (followed === undefined) shards.set(streamId, (followed = { name, state: NEW_SHARD, writtenAtMs: -Infinity }));
    return { streamId, followed };
  }
}

function isNew(state: ShardState): boolean {
  return state.kind === 'waiting' && state.epoch === NEW_SHARD.epoch && state.fromOffset === undefined;
}
