import { type OutgoingRecord, partitionOf } from '@tandem/log';
import { fingerprintOf, type Label } from '@tandem/prometheus/series';
import { clusterKey, encodeDedupedHeaders, encodeWatermark, shardKey, unpairedKey } from '@tandem/records';
import { compress, encode, shardOfLabels } from '@tandem/remote-write';

export const TENANT = 'anonymous';
export const MINUTE_MS = 60_000;
export const HOUR_MS = 60 * MINUTE_MS;
/** The interval of scrapes, watermarks and evaluations. */
export const STEP_MS = 10 * MINUTE_MS;

/** A series of the stream, with its value at each step. */
export interface FedSeries {
  /** Without a `cluster` label it belongs to no HA pair. */
  readonly labels: Readonly<Record<string, string>>;
  readonly valueAt: (step: number) => number | undefined;
}

/** Where dedup would write. */
export interface Destination {
  /** The physical name of `deduped`. */
  readonly topic: string;
  readonly partitions: number;
  /** Shard counts by cluster. */
  readonly shards: Readonly<Record<string, number>>;
}

/** Series without a cluster stay in these partitions, however many are added. */
const UNPAIRED_PARTITIONS = 2;
const SERIES_PER_RECORD = 200;

/** Returns what dedup would write for one step: the samples, and then a watermark in every partition. */
export function recordsOfStep(
  series: readonly FedSeries[],
  { step, timeMs }: { readonly step: number; readonly timeMs: number },
  destination: Destination,
): readonly OutgoingRecord[] {
  const { topic, partitions } = destination;
  const bodies: (Place & { series: { labels: Label[]; samples: { timestampMs: number; value: number }[] }[] })[] = [];
  for (const { labels: byName, valueAt } of series) {
    const value = valueAt(step);
    if (value === undefined) continue;
    const labels = Object.entries(byName).map(([name, text]) => ({ name, value: text }));
    const place = placeOf(labels, byName['cluster'], destination);
    const entry = { labels, samples: [{ timestampMs: timeMs, value }] };
    const body = bodies.findLast(({ key }) => Buffer.compare(key, place.key) === 0);
    if (body === undefined || body.series.length === SERIES_PER_RECORD) bodies.push({ ...place, series: [entry] });
    else body.series.push(entry);
  }
  const samples = bodies.map(({ key, partition, cluster, series: own }) => {
    const headers = encodeDedupedHeaders({
      tenant: TENANT,
      ...(cluster === undefined ? {} : { pair: { cluster, replica: 'a' }, epoch: 1 }),
      protocol: '1.0',
      samples: own.length,
      span: { minTimestampMs: timeMs, maxTimestampMs: timeMs },
      receivedAtMs: timeMs,
      watermarkMs: timeMs - STEP_MS,
      sourcePartition: partition,
      sourceOffset: 0,
    });
    return { topic, partition, key, headers, value: compress(encode('v1', own)) };
  });
  return [...samples, ...watermarks(timeMs, { topic, partitions })];
}

export function watermarks(
  timeMs: number,
  { topic, partitions }: Pick<Destination, 'topic' | 'partitions'>,
): readonly OutgoingRecord[] {
  const headers = encodeWatermark(timeMs);
  return Array.from({ length: partitions }, (_, partition) => ({ topic, partition, key: null, value: null, headers }));
}

interface Place {
  readonly cluster: string | undefined;
  readonly key: Uint8Array;
  readonly partition: number;
}

function placeOf(labels: readonly Label[], cluster: string | undefined, { partitions, shards }: Destination): Place {
  const fingerprint = fingerprintOf(labels);
  if (cluster === undefined) {
    const partition = (fingerprint.low >>> 0) % UNPAIRED_PARTITIONS;
    return { cluster, key: unpairedKey(TENANT, partition), partition };
  }
  const count = shards[cluster] ?? 1;
  const key =
    count > 1
      ? shardKey(TENANT, cluster, shardOfLabels(labels, null, { shards: count, by: 'target' }))
      : clusterKey(TENANT, cluster);
  return { cluster, key, partition: partitionOf(key, partitions) };
}
