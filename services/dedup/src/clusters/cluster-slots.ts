import { type LogRecord, partitionOf } from '@tandem/log';
import { PartitionCursor } from '@tandem/log/follow';
import { clusterIdOf, HEADER, reservationKey, reservedClusterId, type SettingsScope, tenantKey } from '@tandem/records';
import type { Supervisor } from '@tandem/runtime/lifecycle';

import type { InstanceContext } from '../context.ts';
import { isCluster } from '../election/cluster-state.ts';
import type { ElectionTable, JudgedRecord } from '../election/election-table.ts';
import { retryWhileUnavailable } from '../retry.ts';
import { electsSpread } from '../settings/settings.ts';
import { readCluster } from './cluster-records.ts';

/** A partition of one of the input topics. */
interface Input {
  readonly scope: SettingsScope;
  readonly partition: number;
}

/** The elections of a partition that this instance holds. They are absent while it is being taken over. */
export interface HeldElections extends Input {
  readonly elections: ElectionTable | undefined;
}

/** What has been read of a partition of `clusters`. */
interface Counted {
  readonly cursor: PartitionCursor;
  reading: Promise<unknown>;
  /** By cluster id, the counts that each elected cluster is part of. */
  readonly elected: Map<string, readonly string[]>;
}

/** A reservation lasts this many rounds of counting, by which time the cluster itself is counted. */
const RESERVED_ROUNDS = 4;
const MIN_RESERVED_MS = 60_000;

/**
 * Enforces `max_clusters` for a tenant whose clusters lie in many partitions. This instance's partitions are counted
 * directly. Other instances' elections are polled from `clusters` and known only seconds later, so a new cluster first
 * reserves a slot in one partition of that topic, whose order all instances agree on. A reservation is a tombstone, so
 * other readers skip it and compaction removes it.
 */
export class ClusterSlots {
  readonly #context: InstanceContext;
  readonly #held: () => readonly HeldElections[];
  readonly #intervalMs: number;
  #partitions: readonly Counted[] = [];
  /** The numbers of elected clusters, by `countKey`. */
  readonly #counts = new Map<string, number>();
  /** The log time of each reservation by cluster id, oldest first. */
  readonly #queue = new Map<string, number>();

  constructor(context: InstanceContext, held: () => readonly HeldElections[], intervalMs: number) {
    this.#context = context;
    this.#held = held;
    this.#intervalMs = intervalMs;
  }

  /** Counts once, waiting for the log if necessary. */
  async start(signal: AbortSignal): Promise<void> {
    await retryWhileUnavailable(() => this.#count(signal), { ...this.#context, signal });
    signal.throwIfAborted();
  }

  /** Keeps counting until the signal aborts. Never rejects. */
  follow(supervisor: Supervisor, signal: AbortSignal): Promise<void> {
    const task = { name: 'count clusters', problem: 'cannot count the clusters of other partitions', signal };
    return supervisor.repeat(task, { intervalMs: this.#intervalMs }, () => this.#count(signal));
  }

  /** Counts the slots taken in other partitions than the local one, and the reservations ahead of this cluster. */
  takenElsewhere(tenant: string, clusterId: string, local: Input): number {
    const held = this.#held();
    let occupied = this.#counts.get(countKey(tenant)) ?? 0;
    for (const input of held) {
      const { partition, scope, elections } = input;
      if (elections === undefined) continue;
      const isOwn = partition === local.partition && scope === local.scope;
      occupied += (isOwn ? 0 : elections.occupied(tenant)) - (this.#counts.get(countKey(tenant, input)) ?? 0);
      if (isOwn) this.#expire(elections.nowMs);
    }
    if (!this.#queue.has(clusterId)) return occupied;
    const isCounted = (otherId: string): boolean =>
      this.#partitions.some(({ elected }) => elected.has(otherId)) ||
      held.some(({ elections }) => isCluster(elections?.get(otherId)));
    const queued = [...this.#queue.keys()];
    const prefix = clusterIdOf(tenant, '');
    const ahead = queued.slice(0, queued.indexOf(clusterId));
    return occupied + ahead.filter((otherId) => otherId.startsWith(prefix) && !isCounted(otherId)).length;
  }

  /** Reserves a slot if the record's cluster needs one. Returns a promise only if it has to write to the log. */
  reserve(elections: ElectionTable, record: JudgedRecord, signal: AbortSignal): Promise<void> | undefined {
    if (!elections.wouldTakeSlot(record) || this.#queue.has(record.clusterId)) return undefined;
    const inputs = this.#partitions.length * (electsSpread(this.#context.settings) ? 2 : 1);
    return this.#held().length >= inputs ? undefined : this.#append(record, signal);
  }

  async #append({ tenant, clusterId }: JudgedRecord, signal: AbortSignal): Promise<void> {
    const { appender, topics } = this.#context;
    const partition = partitionOf(tenantKey(tenant), this.#partitions.length);
    await appender.append([{ topic: topics.clusters, partition, key: reservationKey(clusterId), value: null }]);
    await this.#catchUp(partition, signal);
    signal.throwIfAborted();
  }

  async #count(signal: AbortSignal): Promise<void> {
    const { reader, topics } = this.#context;
    const length = await reader.partitions(topics.clusters);
    this.#partitions = Array.from({ length }, (_, partition) => this.#partitions[partition] ?? this.#open(partition));
    await Promise.all(this.#partitions.map((_, partition) => this.#catchUp(partition, signal)));
  }

  #open(partition: number): Counted {
    const { reader, topics } = this.#context;
    const elected: Counted['elected'] = new Map();
    const cursor = new PartitionCursor({
      log: reader,
      topic: topics.clusters,
      partition,
      take: ({ records }) => {
        for (const record of records) this.#apply(record, partition, elected);
      },
      onRestart: () => {
        for (const counts of elected.values()) this.#add(counts, -1);
        elected.clear();
      },
    });
    return { cursor, reading: Promise.resolve(), elected };
  }

  /** Reads one partition to its end, after any reads that are in progress. */
  async #catchUp(partition: number, signal: AbortSignal): Promise<void> {
    const counted = this.#partitions[partition];
    if (counted === undefined) return;
    const reading = counted.reading.then(() => counted.cursor.catchUp(signal));
    counted.reading = reading.catch(() => undefined);
    await reading;
  }

  #apply(record: LogRecord, partition: number, elected: Counted['elected']): void {
    if (HEADER.kind in record.headers) return;
    const key = Buffer.from(record.key ?? []).toString();
    const reserved = reservedClusterId(key);
    if (reserved !== undefined) {
      this.#expire(record.timestampMs);
      if (!this.#queue.has(reserved)) this.#queue.set(reserved, record.timestampMs);
      return;
    }
    this.#add(elected.get(key) ?? [], -1);
    elected.delete(key);
    const stored = record.value === null ? undefined : readCluster(record);
    if (typeof stored !== 'object' || !isCluster(stored.state)) return;
    const scope = stored.shards > 1 ? 'heartbeats' : 'samples';
    const counts = [countKey(stored.tenant), countKey(stored.tenant, { scope, partition })];
    elected.set(key, counts);
    this.#add(counts, 1);
  }

  #add(keys: readonly string[], difference: number): void {
    for (const key of keys) {
      const count = (this.#counts.get(key) ?? 0) + difference;
      if (count === 0) this.#counts.delete(key);
      else this.#counts.set(key, count);
    }
  }

  #expire(nowMs: number): void {
    const sinceMs = nowMs - Math.max(MIN_RESERVED_MS, RESERVED_ROUNDS * this.#intervalMs);
    for (const [clusterId, atMs] of this.#queue) if (atMs < sinceMs) this.#queue.delete(clusterId);
  }
}

/** Names the count of a tenant's clusters that are elected from one input, or from all. */
function countKey(tenant: string, input?: Input): string {
  return `${input?.scope} ${input?.partition} ${tenant}`;
}
