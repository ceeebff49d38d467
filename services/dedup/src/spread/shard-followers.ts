import type { LogRecord } from '@tandem/log';
import { type SamplesHeaders, shardId } from '@tandem/records';

import type { GuestKeeper } from '../guests/guest-keeper.ts';
import { type OffsetRange, readStream } from '../input/read-again.ts';
import { hearShard, type Stream } from '../merge/stream.ts';
import type { Trackers } from '../merge/trackers.ts';
import type { OutputOptions } from '../output/deduped-output.ts';
import type { RecordFilter } from '../output/record-filter.ts';
import { writeReject } from '../output/rejects.ts';
import type { SupplyingReplica } from '../output/sources.ts';
import { tallyKeyOf } from '../output/tally.ts';
import type { Transaction } from '../output/transaction.ts';
import { keyText, type ReplicaRecord } from '../replica-record.ts';
import { encodeShard, readBarrier, type ShardName, shardStream, type StoredShard } from './shard-records.ts';
import { decideShard, NEW_SHARD, type ShardState } from './shard-state.ts';

/** A longer wait for an election is reported as degraded. Heartbeats are sent every second. */
const LONG_WAIT_MS = 30_000;

interface FollowedShard {
  readonly name: ShardName;
  readonly stream: Stream;
  state: ShardState;
  /** The log time at which it was last stored, Unix ms, or `-Infinity`. */
  writtenAtMs: number;
  /** The log time at which this owner first saw it waiting, Unix ms. */
  waitingSinceMs?: number | undefined;
}

interface ShardFollowersOptions extends OutputOptions {
  readonly trackers: Trackers;
  readonly filter: RecordFilter;
  readonly guests: GuestKeeper;
  /** Commits the output so far without the current record, and returns the transaction that follows. */
  readonly commitEarly: () => Promise<Transaction>;
}

/** Returns the id of the shard that a record of `samples` belongs to, if any. */
export function shardIdOf({ tenant, pair, shard }: SamplesHeaders): string | undefined {
  return pair === undefined || shard === undefined ? undefined : shardId(tenant, pair.cluster, shard);
}

/**
 * Processes the shards of spread clusters in one partition. Shards hold no elections. They follow the elector's
 * barriers, and each merges its own targets (README.md).
 */
export class ShardFollowers {
  /** By stream id. */
  readonly all = new Map<string, FollowedShard>();
  readonly #options: ShardFollowersOptions;
  #nowMs = 0;

  constructor(options: ShardFollowersOptions, stored: readonly StoredShard[]) {
    this.#options = options;
    for (const { tenant, cluster, shard, state, atMs, merge } of stored) {
      const followed = Object.assign(this.#open({ tenant, cluster, shard }), { state, writtenAtMs: atMs });
      // Unlike clusters, shards are waited for however long ago they last sent, unless no target falls to them. A change
      // of layout does not know that.
      const hasSent = merge.historyMs !== Infinity || atMs === -Infinity;
      if (hasSent) options.state.watermark.expect(keyText(followed.stream.key));
    }
  }

  /** Counts the shards that wait for an election, and those that have done so for longer than it should take. */
  get waiting(): { readonly all: number; readonly long: number } {
    const timesMs = [...this.all.values()].flatMap(({ waitingSinceMs }) => waitingSinceMs ?? []);
    return { all: timesMs.length, long: timesMs.filter((sinceMs) => this.#nowMs - sinceMs >= LONG_WAIT_MS).length };
  }

  /** Processes a record of a shard. Returns a promise only if it has to read the log. */
  process(entry: ReplicaRecord, transaction: Transaction): Promise<void> | undefined {
    const { trackers, guests, state } = this.#options;
    const { record, headers } = entry;
    const { tenant, pair, shard = 0 } = headers;
    const { cluster = '', replica = '' } = pair ?? {};
    const followed = this.#open({ tenant, cluster, shard });
    const { stream, state: before, writtenAtMs } = followed;
    const tracker = trackers.open(stream.id, () => stream);
    const { nowMs } = state.elections;
    hearShard(tracker.state, headers, nowMs);
    const decision = decideShard(before, { kind: 'record', replica, offset: record.offset });
    followed.state = decision.state;
    this.#nowMs = record.timestampMs;
    // Records wait from here on, and the partition's next owner has to know this offset.
    if (decision.state !== before) state.watermark.expect(keyText(record.key));
    // A shard is stored every update timeout, which bounds how much a takeover has to replay.
    const isDue = nowMs - writtenAtMs >= state.activeSettings.current.elections.updateTimeoutMs;
    if (decision.state !== before || isDue) this.store(stream.id, record.offset, transaction);
    const position = { transaction, offset: record.offset, nowMs };
    if (decision.verdict !== 'drop') {
      guests.hearElected(tracker, entry);
      return tracker.accept(entry, position);
    }
    tracker.drop(entry, position);
    if (decision.reason === 'standby' && guests.mayLack(tracker, entry))
      return guests.pass(entry, transaction, decision.state.epoch);
    transaction.tally.dropped(tallyKeyOf(record, headers), decision.reason, headers.samples);
    if (decision.reason !== 'standby') followed.waitingSinceMs ??= record.timestampMs;
    return undefined;
  }

  /** Applies a barrier, which starts or ends an epoch. It may commit on the way. */
  async barrier(record: LogRecord, first: Transaction): Promise<void> {
    const barrier = readBarrier(record);
    if (typeof barrier === 'string') {
      writeReject(this.#options, record, first, 'bad-barrier', barrier);
      return;
    }
    const { trackers } = this.#options;
    const followed = this.#open(barrier.name);
    const { stream } = followed;
    const decision = decideShard(followed.state, barrier.input);
    if (decision.verdict === 'void') return;
    let transaction = first;
    if (decision.verdict === 'follow' && decision.fromOffset !== undefined) {
      const waited = { from: decision.fromOffset, until: record.offset };
      transaction = await this.#emitWaited(stream, decision.state, waited, first);
    }
    followed.state = decision.state;
    followed.waitingSinceMs = undefined;
    const tracker = trackers.open(stream.id, () => stream);
    if (decision.verdict === 'follow') trackers.elect(tracker, decision.state, { transaction });
    else tracker.follow(undefined);
    this.store(stream.id, record.offset, transaction);
  }

  /**
   * Emits the elected replica's records that have waited for its election. There may be hours of
   * them, so it commits on the way. After a crash the barrier is read again, and the filter drops the repeats.
   *
   * @returns the transaction that is filling by then
   */
  async #emitWaited(
    stream: Stream,
    elected: SupplyingReplica,
    waited: OffsetRange,
    first: Transaction,
  ): Promise<Transaction> {
    const { settings, filter, commitEarly } = this.#options;
    let transaction = first;
    for await (const entries of readStream(this.#options, stream.id, waited)) {
      for (const { record, headers } of entries) {
        if (headers.pair?.replica !== elected.replica) continue;
        await filter.pass({ record, headers, transaction, epoch: elected.epoch, readAgain: true });
      }
      if (transaction.outputBytes >= settings.commitBytes) transaction = await commitEarly();
    }
    return transaction;
  }

  /** Stores a shard's state as of an offset, or deletes a forgotten one. It ignores the ids of other streams. */
  store(streamId: string, sourceOffset: number, transaction: Transaction): void {
    const { topics, partition, trackers } = this.#options;
    const { elections, watermark } = this.#options.state;
    const followed = this.all.get(streamId);
    if (followed === undefined) return;
    const { name, state } = followed;
    const { key } = followed.stream;
    if (state.kind === 'waiting' && state.epoch === NEW_SHARD.epoch && state.fromOffset === undefined) {
      this.all.delete(streamId);
      trackers.forget(streamId);
      transaction.writeCluster({ topic: topics.clusters, partition, key, value: null });
      return;
    }
    followed.writtenAtMs = elections.nowMs;
    const stored = { ...name, state, atMs: elections.nowMs, sourceOffset };
    const record = encodeShard(stored, trackers.get(streamId)?.state, watermark.behindMs(keyText(key)));
    transaction.writeCluster({ topic: topics.clusters, partition, key, ...record });
  }

  storeAll(offset: number, transaction: Transaction): void {
    for (const streamId of this.all.keys()) this.store(streamId, offset, transaction);
  }

  #open(name: ShardName): FollowedShard {
    const streamId = shardId(name.tenant, name.cluster, name.shard);
    const followed = this.all.get(streamId) ?? {
      name,
      stream: shardStream(name),
      state: NEW_SHARD,
      writtenAtMs: -Infinity,
    };
    this.all.set(streamId, followed);
    return followed;
  }
}
