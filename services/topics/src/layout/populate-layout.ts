import {
  LayoutMap,
  type LogLayout,
  type LogRecord,
  type OutgoingRecord,
  partitionOf,
  readToBarrier,
  type RecordAppender,
  type RecordReader,
  topicName,
} from '@tandem/log';
import {
  type Cluster,
  clusterKey,
  clusterRecord,
  agentRecord,
  forgottenRecord,
  isSettings,
  senderRecord,
  shardKey,
  shardRecord,
} from '@tandem/records';

import { carryCluster, keysOf, type MovedCluster } from './carry-shards.ts';
import { type LayoutOptions, physicalName, retryWhileUnavailable } from './layout.ts';
import { keyText } from './read-keys.ts';

interface PopulateOptions extends LayoutOptions {
  /** The log in the active layout. */
  readonly from: RecordReader;
  readonly next: LogLayout;
  readonly moved: readonly MovedCluster[];
}

/** Maps keys in `clusters` to the clusters whose elections move to another topic. Null marks an obsolete shard. */
type MovedElections = ReadonlyMap<string, MovedElection | null>;

/** Writes the state that the next layout's topics must contain before it is activated. */
export async function populateLayout(options: PopulateOptions): Promise<void> {
  const { log, config, report, signal, from, next } = options;
  const elections = await carryAll(options);
  const copy: ClustersCopy = {
    from,
    topic: topicName(config.stream.kafka.topic_prefix, 'clusters'),
    to: log,
    copy: physicalName(config, next, 'clusters'),
    partitions: next.partitions,
    signal,
    replace: createReplacer(elections, options),
  };
  // The copy is idempotent, so it can be retried.
  const copied = await retryWhileUnavailable(signal, () => copyClusters(copy));
  report(`${copied} cluster records were copied to the new partitions`);
}

/** Copies the recent samples of every cluster whose shards change. */
async function carryAll({
  log: to,
  config,
  report,
  signal,
  from,
  next,
  moved,
  unsealedMs = 0,
}: PopulateOptions): Promise<MovedElections> {
  const elections = new Map<string, MovedElection | null>();
  const nameOf = (id: 'samples' | 'deduped'): string => physicalName(config, next, id);
  const options = { from, to, nameOf, config, partitions: next.partitions, unsealedMs, signal };
  for (const move of moved) {
    report(`moving the recent samples of ${move.cluster} from ${move.before} to ${move.after} shards, by ${move.by}`);
    // A retry is safe because dedup drops samples that were copied twice.
    const highs = await retryWhileUnavailable(signal, () => carryCluster(move, options));
    if (!changesElectionTopic(move)) continue;
    for (const key of keysOf(move, move.before)) elections.set(keyText(key), null);
    elections.set(keyText(clusterKey(move.tenant, move.cluster)), { ...move, highs });
  }
  return elections;
}

function createReplacer(elections: MovedElections, { config, next }: PopulateOptions): ClustersCopy['replace'] {
  const prefix = config.stream.kafka.topic_prefix;
  const map = new LayoutMap(next, prefix);
  const destination: ElectionDestination = {
    topic: physicalName(config, next, 'clusters'),
    partitions: next.partitions,
    beginOf: (id, partition) => map.baseOf(topicName(prefix, id), partition),
  };
  return (record) => {
    const moved = record.key === null ? undefined : elections.get(keyText(record.key));
    if (moved === undefined) return undefined;
    return moved === null ? [] : movedElection(record, moved, destination);
  };
}

interface ClustersCopy {
  /** The log in the active layout. */
  readonly from: Pick<RecordReader, 'read' | 'bounds' | 'partitions'>;
  readonly topic: string;
  /** The raw driver. `copy` is the physical name of the destination topic. */
  readonly to: RecordAppender;
  readonly copy: string;
  /** The destination's partition count, a multiple of the source's. */
  readonly partitions: number;
  readonly signal: AbortSignal;
  /** Returns the replacement for a record, or undefined to copy it unchanged. */
  readonly replace: (record: LogRecord) => readonly OutgoingRecord[] | undefined;
}

const BATCH_RECORDS = 500;
const SLASH = '/'.charCodeAt(0);

/** Copies the `clusters` topic into the new partitions and returns the number of records written. */
async function copyClusters({ from, topic, to, copy, partitions, signal, replace }: ClustersCopy): Promise<number> {
  const before = await from.partitions(topic);
  let count = 0;
  for (let partition = 0; partition < before; partition++) {
    // A compacted topic may still contain older records for a key.
    const newest = new Map<string, LogRecord>();
    const { start } = await from.bounds(topic, partition);
    await readToBarrier(from, { topic, partition, signal }, start, (record) => {
      if (record.key === null) return;
      const key = Buffer.from(record.key).toString('latin1');
      if (record.value === null) newest.delete(key);
      else newest.set(key, record);
    });
    signal.throwIfAborted();
    const parts = Array.from({ length: partitions / before }, (_, index) => partition + index * before);
    const records = [...newest.values()].flatMap((record) => {
      const { key, value, headers } = record;
      const targets = targetPartitions(record, parts, partitions);
      return (
        replace(record) ??
        targets.map((targetPartition) => ({ topic: copy, partition: targetPartition, key, value, headers }))
      );
    });
    for (let at = 0; at < records.length; at += BATCH_RECORDS) await to.append(records.slice(at, at + BATCH_RECORDS));
    count += records.length;
  }
  return count;
}

/** A record about a whole partition is copied to every partition that it splits into. */
function targetPartitions(
  record: Pick<LogRecord, 'key' | 'value' | 'headers'>,
  parts: readonly number[],
  partitions: number,
): readonly number[] {
  const { key, headers } = record;
  if (key === null || isSettings(headers) || forgottenRecord.is(headers)) return parts;
  if (senderRecord.is(headers)) return [partitionOf(tenantPrefix(key), partitions)];
  const agent = agentRecord.is(headers) ? agentRecord.decode(record) : undefined;
  return [partitionOf(agent?.ok === true ? clusterKey(agent.value.tenant, agent.value.cluster) : key, partitions)];
}

/** Unpaired senders are partitioned like their tenant's metadata, whose key is a prefix of theirs. */
function tenantPrefix(key: Uint8Array): Uint8Array {
  return key.subarray(0, key.indexOf(SLASH));
}

/** A cluster whose elections move between `samples` and `heartbeats` because it starts or stops being spread. */
interface MovedElection extends MovedCluster {
  /** Each replica's newest sample timestamp, Unix ms. Without it, the next request would look like missed scrapes. */
  readonly highs: ReadonlyMap<string, number>;
}

interface ElectionDestination {
  /** The physical name of the new `clusters` topic. */
  readonly topic: string;
  readonly partitions: number;
  /** Returns a partition's first offset in the new layout. */
  readonly beginOf: (topic: 'samples' | 'heartbeats', partition: number) => number;
}

function changesElectionTopic({ before, after }: MovedCluster): boolean {
  return before > 1 !== after > 1;
}

/**
 * Rewrites a cluster's record in `clusters` so that its election stays valid and its new shards follow it. Returns
 * undefined if the record is unreadable.
 */
export function movedElection(
  record: LogRecord,
  { after, highs }: MovedElection,
  { topic, partitions, beginOf }: ElectionDestination,
): readonly OutgoingRecord[] | undefined {
  const decoded = clusterRecord.decode(record);
  if (!decoded.ok) return undefined;
  const { tenant, cluster, epoch, replica, replicas } = decoded.value;
  const key = clusterKey(tenant, cluster);
  const partition = partitionOf(key, partitions);
  const moved: Cluster = {
    ...decoded.value,
    shards: after,
    sourceOffset: beginOf(after > 1 ? 'heartbeats' : 'samples', partition) - 1,
    behindMs: null,
    merge: null,
    replicas: replicas.map((entry) => ({
      ...entry,
      highTimestampMs: highs.get(entry.replica) ?? entry.highTimestampMs,
    })),
  };
  const shards = replica === null || after === 1 ? [] : Array.from({ length: after }, (_, shard) => shard);
  return [
    { topic, partition, key, ...clusterRecord.encode(moved) },
    ...shards.map((shard): OutgoingRecord => {
      const recordKey = shardKey(tenant, cluster, shard);
      const targetPartition = partitionOf(recordKey, partitions);
      const sourceOffset = beginOf('samples', targetPartition) - 1;
      const following = { tenant, cluster, shard, epoch, replica, sourceOffset };
      return {
        topic,
        partition: targetPartition,
        key: recordKey,
        ...shardRecord.encode({ ...following, waitingFromOffset: null, atMs: null, behindMs: null, merge: null }),
      };
    }),
  ];
}
