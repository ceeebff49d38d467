import {
  type LogRecord,
  type OutgoingRecord,
  partitionOf,
  type RecordAppender,
  type RecordHeaders,
  type RecordReader,
  type SpreadClusterLayout,
  topicName,
} from '@tandem/log';
import { type ClusterName, readClusters } from '@tandem/pairs';
import {
  CARRIED_KIND,
  clusterKey,
  decodeSamplesHeaders,
  HEADER,
  headersOf,
  shardKey,
  spreadOf,
  withoutWatermark,
} from '@tandem/records';
import { compressAs, type Group, inflate, type Sharding, split } from '@tandem/remote-write';

import type { TopicsConfig } from '../config.ts';
import { readKeys } from './read-keys.ts';

/** A cluster whose series move to other keys in the next layout. */
export interface MovedCluster extends ClusterName {
  /** The old and new shard counts. 1 means that the cluster is not spread. */
  readonly before: number;
  readonly after: number;
  /** What is hashed into the new shards. */
  readonly by: NonNullable<Sharding['by']>;
}

interface CarryOptions {
  /** The log in the active layout. */
  readonly from: RecordReader;
  /** The raw driver. `nameOf` returns the physical topic names of the next layout. */
  readonly to: RecordAppender;
  readonly nameOf: (id: 'samples' | 'deduped') => string;
  readonly config: TopicsConfig;
  /** The partition count of the next layout. */
  readonly partitions: number;
  /** How far back rollup needs the output. */
  readonly unsealedMs: number;
  readonly signal: AbortSignal;
}

/** The lookback to a series' last scrape. */
const MARGIN_MS = 300_000;
/** This much of `samples` covers a failover and that lookback. */
const INPUT_REACH_MS = 120_000 + MARGIN_MS;
const BATCH_BYTES = 4_194_304;

/** Returns the clusters that the next list divides otherwise than they are divided now. */
export async function movedClusters(
  log: RecordReader,
  prefix: string,
  active: readonly SpreadClusterLayout[],
  next: readonly SpreadClusterLayout[],
): Promise<readonly MovedCluster[]> {
  const { clusters } = await readClusters(log, topicName(prefix, 'clusters'));
  return clusters.flatMap(({ tenant, cluster, shards: before }) => {
    const { shards: after, by = 'series' } = spreadOf(next, tenant, cluster);
    const isSame = before === after && (after === 1 || by === (spreadOf(active, tenant, cluster).by ?? 'series'));
    return isSame ? [] : [{ tenant, cluster, before, after, by }];
  });
}

/** Returns a cluster's record keys in `samples` and `deduped` for a shard count. */
export function keysOf({ tenant, cluster }: ClusterName, shards: number): readonly Uint8Array[] {
  if (shards === 1) return [clusterKey(tenant, cluster)];
  return Array.from({ length: shards }, (_, shard) => shardKey(tenant, cluster, shard));
}

/**
 * Copies a cluster's recent samples into their new shards. Received samples look as if they had been resent, so a
 * failover can still find the standby's samples. Emitted samples are copied so that dedup recognises the
 * duplicates and rollup keeps its windows. They are never forwarded.
 *
 * @returns each replica's newest sample timestamp, Unix ms
 */
export async function carryCluster(move: MovedCluster, options: CarryOptions): Promise<ReadonlyMap<string, number>> {
  const highs = new Map<string, number>();
  const { from, to, nameOf, config, partitions, unsealedMs, signal } = options;
  const prefix = config.stream.kafka.topic_prefix;
  for (const [id, reachMs] of [
    ['deduped', outputReachMs(unsealedMs)],
    ['samples', INPUT_REACH_MS],
  ] as const) {
    const source = { topic: topicName(prefix, id), fromMs: Date.now() - reachMs, signal };
    const keys = keysOf(move, move.after);
    for await (const records of readKeys(from, source, keysOf(move, move.before))) {
      const parts = records.flatMap((record) => splitByShard(record, move, config));
      const carried = parts.map(({ shard, value, headers }): OutgoingRecord => {
        const key = keys[shard] ?? clusterKey(move.tenant, move.cluster);
        return {
          topic: nameOf(id),
          partition: partitionOf(key, partitions),
          key,
          value,
          headers: id === 'deduped' ? { ...withoutWatermark(headers), [HEADER.kind]: CARRIED_KIND } : headers,
        };
      });
      await appendAll(to, carried);
      if (id === 'samples') for (const { headers } of records) updateNewest(highs, headers);
    }
  }
  return highs;
}

/** `deduped` is copied from further back than `samples`, because a series without emitted history would count as new. */
export function outputReachMs(unsealedMs: number): number {
  return Math.max(2 * INPUT_REACH_MS, unsealedMs + MARGIN_MS);
}

function updateNewest(highs: Map<string, number>, headers: RecordHeaders): void {
  const { [HEADER.replica]: replica, [HEADER.maxTimestampMs]: high } = headers;
  if (replica !== undefined && high !== undefined)
    highs.set(replica, Math.max(Number(high), highs.get(replica) ?? -Infinity));
}

interface CarriedPart {
  readonly shard: number;
  readonly value: Uint8Array;
  readonly headers: RecordHeaders;
}

/** Splits a record by shard. Unreadable records are skipped, as dedup skipped them. */
function splitByShard(
  record: LogRecord,
  { after, by }: MovedCluster,
  { dedup, ingest }: TopicsConfig,
): readonly CarriedPart[] {
  const decoded = decodeSamplesHeaders(record.headers);
  if (!decoded.ok || decoded.headers.pair === undefined || record.value === null) return [];
  // Future samples are no part of a series' history.
  if (decoded.headers.isFuture === true) return [];
  const { protocol, pair, encoding = 'snappy', replicaLabel = dedup.replica_label } = decoded.headers;
  const inflated = inflate(record.value, ingest.max_decoded_size, (data) =>
    split(protocol === '1.0' ? 'v1' : 'v2', data, {
      clusterLabel: dedup.cluster_label,
      replicaLabel,
      partitions: 1,
      shardingOf: () => ({ shards: after, by }),
      named: pair,
    }),
  );
  if (!inflated.ok || !inflated.value.ok) return [];
  return inflated.value.groups.flatMap(({ key, body, summary }) =>
    key.kind === 'pair'
      ? [{ shard: key.shard ?? 0, value: compressAs(encoding, body), headers: partHeaders(record, key.shard, summary) }]
      : [],
  );
}

/** Builds the headers of one part. Every shard keeps the full list of down targets. */
export function partHeaders(
  { headers }: LogRecord,
  shard: number | undefined,
  summary: Group['summary'],
): RecordHeaders {
  const { minTimestampMs, maxTimestampMs, upSamples, downSamples } = summary;
  const samples = summary.samples + summary.histograms;
  const own = {
    shard,
    samples,
    minTimestampMs,
    maxTimestampMs,
    upSamples,
    downSamples,
    targets: undefined,
  };
  const replaced = new Set(Object.keys(own).map((key) => HEADER[key as keyof typeof own]));
  return { ...Object.fromEntries(Object.entries(headers).filter(([name]) => !replaced.has(name))), ...headersOf(own) };
}

export async function appendAll(to: RecordAppender, records: readonly OutgoingRecord[]): Promise<void> {
  let batch: OutgoingRecord[] = [];
  let bytes = 0;
  for (const record of records) {
    batch.push(record);
    bytes += record.value?.length ?? 0;
    if (bytes < BATCH_BYTES) continue;
    await to.append(batch);
    batch = [];
    bytes = 0;
  }
  if (batch.length > 0) await to.append(batch);
}
