import type { LogRecord } from '@tandem/log';
import { type SamplesHeaders, shardId, shardKey, shardRecord } from '@tandem/records';

import { fillStatus, type FillStatus } from '../claim/cluster-status.ts';
import type { Checkpoint } from '../claim/restore-elections.ts';
import { keyText } from '../core/records.ts';
import { type ClusterFills, targetRecordOf } from '../fill/cluster-fills.ts';
import type { Watermark } from '../filter/watermark.ts';
import type { CatchUpScheduler } from '../partition/catch-up-scheduler.ts';
import type { ExternalProcessor, ExternalStreams } from '../partition/external-streams.ts';
import type { ProcessorOptions, RestoredStreams } from '../partition/partition-state.ts';
import type { RecordRouter } from '../partition/record-router.ts';
import { ScrapeSteps } from './scrape-steps.ts';
import { type FollowedShard, ShardFollowers } from './shard-followers.ts';
import { readShard, type ShardName, type StoredShard } from './shard-records.ts';

/** A shard of a spread cluster, in a partition this instance holds. */
export interface ShardStatus extends ShardName {
  /** The partition of `samples`. */
  readonly partition: number;
  /** The epoch of the latest election that has reached the shard, or 0. */
  readonly epoch: number;
  /** The elected replica. Without one, records wait for an election. */
  readonly elected?: string;
  readonly fill?: FillStatus;
}

/** Holds the shards that lie in one `samples` partition, and restores them at a takeover. */
export class PartitionShards implements ExternalStreams {
  /** The loaded shards by record key, until `restore` has run. */
  readonly #stored = new Map<string, StoredShard>();
  readonly #shards = new Map<string, FollowedShard>();
  #followers: ShardFollowers | undefined;

  owns({ shard }: SamplesHeaders): boolean {
    return shard !== undefined;
  }

  load(record: LogRecord, onProblem: (problem: string) => void): boolean {
    if (record.value === null) this.#stored.delete(keyText(record.key));
    if (record.value === null || !shardRecord.is(record.headers)) return false;
    const stored = readShard(record);
    if (typeof stored === 'string') onProblem(stored);
    else this.#stored.set(keyText(record.key), stored);
    return true;
  }

  restore(streams: RestoredStreams): readonly Checkpoint[] {
    const checkpoints: Checkpoint[] = [];
    for (const stored of this.#stored.values()) {
      const { tenant, cluster, shard, state, steps, seams, fills, watch, atMs, sourceOffset } = stored;
      const id = shardId(tenant, cluster, shard);
      const name = { tenant, cluster, shard };
      this.#shards.set(id, { name, state, steps: ScrapeSteps.restore(steps), writtenAtMs: atMs });
      if (seams.length > 0) streams.seams.set(id, seams);
      if (fills.length > 0) streams.fillSteps.set(id, fills);
      const current = state.kind === 'following' ? fills.filter(({ epoch }) => epoch === state.epoch) : [];
      streams.fills.restore(id, { watch, fills: current });
      if (Number.isFinite(atMs)) checkpoints.push({ cluster: id, sourceOffset, atMs });
    }
    this.#stored.clear();
    return checkpoints;
  }

  replay(headers: SamplesHeaders, clockMs: number, isOpen: (id: string) => boolean, fills: ClusterFills): void {
    const { tenant, pair, shard, span } = headers;
    if (pair === undefined || shard === undefined) return;
    const id = shardId(tenant, pair.cluster, shard);
    if (!isOpen(id)) return;
    this.#shards.get(id)?.steps.observe({ replica: pair.replica, timestampMs: clockMs, ...span });
    fills.observe({ tenant, cluster: pair.cluster }, id, targetRecordOf(headers, clockMs));
  }

  /** Unlike clusters, shards are waited for however long ago they last sent. */
  expectKeys(watermark: Watermark): void {
    for (const { name, state } of this.#shards.values()) {
      watermark.expect(keyText(shardKey(name.tenant, name.cluster, name.shard)), state.epoch);
    }
  }

  start(options: ProcessorOptions, catchUps: CatchUpScheduler, router: RecordRouter): ExternalProcessor {
    this.#followers = new ShardFollowers(options, this.#shards, catchUps, router);
    return this.#followers;
  }

  get waiting(): number {
    return this.#followers?.waiting ?? 0;
  }

  get waitingLong(): number {
    return this.#followers?.waitingLong ?? 0;
  }

  statuses(partition: number, fills: ClusterFills): readonly ShardStatus[] {
    return Array.from(this.#shards, ([id, { name, state }]) => ({
      ...name,
      partition,
      epoch: state.epoch,
      ...(state.kind === 'following' ? { elected: state.replica } : {}),
      ...fillStatus(fills, id),
    }));
  }
}
