// Series without a replica have no election to move. Dedup and rollup need only their recent output.
import { labelsOfTenants } from '@tandem/dedup';
import { type LogLayout, type LogRecord, type OutgoingRecord, type RecordReader, topicName } from '@tandem/log';
import {
  CARRIED_KIND,
  decodeDedupedHeaders,
  HEADER,
  isUnpairedKey,
  partitionOfBody,
  singleClusterOf,
  singleKey,
  spreadOf,
  withoutWatermark,
} from '@tandem/records';
import { compressAs, encodingOf, type Group, inflate, split } from '@tandem/remote-write';

import { appendAll, outputReachMs, partHeaders } from './carry-shards.ts';
import { type LayoutOptions, physicalName } from './layout.ts';
import { type KeysToRead, keyText, readKeys, readPartition } from './read-keys.ts';

interface UnpairedOptions extends LayoutOptions {
  /** The log in the active layout. */
  readonly from: RecordReader;
  /** The spread clusters of the next layout. */
  readonly spread: LogLayout['spread'];
  /** By default only the series of clusters that are spread now, or will be, are looked at. */
  readonly checksAllUnpaired?: boolean | undefined;
}

/** Some series of a record, with their key in the next layout. */
interface Part extends Pick<Group, 'body' | 'summary'> {
  readonly key: Uint8Array;
}

/** Finds the keys of unpaired series of which the next layout gives any series another key. */
export async function movedUnpairedKeys(options: UnpairedOptions): Promise<Uint8Array[]> {
  const source = sourceOf(options);
  const moved = new Map<string, Uint8Array>();
  const isOpen = (key: Uint8Array): boolean => isUnpairedKey(key) && !moved.has(keyText(key));
  const partitions = await options.from.partitions(source.topic);
  for (let partition = 0; partition < partitions; partition++) {
    for await (const record of readPartition(options.from, source, partition, isOpen)) {
      const { key, headers } = record;
      if (
        key === null ||
        (options.checksAllUnpaired !== true && !hasShards(key, headers[HEADER.tenant] ?? '', options))
      )
        continue;
      if (partsOf(record, options).some((part) => keyText(part.key) !== keyText(key))) moved.set(keyText(key), key);
    }
  }
  return [...moved.values()];
}

/** Checks whether a key belongs to a cluster that is spread now, or will be. */
function hasShards(key: Uint8Array, tenant: string, { spread }: UnpairedOptions): boolean {
  const cluster = singleClusterOf(key);
  if (cluster === undefined) return false;
  return spreadOf(spread, tenant, cluster).shards > 1 || keyText(key) !== keyText(singleKey(tenant, cluster));
}

/** Copies the recent output of some keys into the next layout. Forward skips the copies. */
export async function carryUnpaired(
  keys: readonly Uint8Array[],
  next: LogLayout,
  options: UnpairedOptions,
): Promise<void> {
  const topic = physicalName(options.config, next, 'deduped');
  const copiesOf = (record: LogRecord): readonly OutgoingRecord[] =>
    partsOf(record, options).map(({ key, body, summary }) => ({
      topic,
      partition: partitionOfBody(key, next.partitions),
      key,
      value: compressAs(encodingOf(record.value ?? body), body),
      headers: { ...withoutWatermark(partHeaders(record, undefined, summary)), [HEADER.kind]: CARRIED_KIND },
    }));
  for await (const records of readKeys(options.from, sourceOf(options), keys))
    await appendAll(options.log, records.flatMap(copiesOf));
}

function sourceOf({ config, unsealedMs = 0, signal }: UnpairedOptions): KeysToRead {
  const topic = topicName(config.stream.kafka.topic_prefix, 'deduped');
  return { topic, fromMs: Date.now() - outputReachMs(unsealedMs), signal };
}

/** Divides a record as ingest will. An unreadable one has no parts, and rollup has skipped it too. */
function partsOf({ key: oldKey, value, headers }: LogRecord, { config, spread }: UnpairedOptions): readonly Part[] {
  const decoded = decodeDedupedHeaders(headers);
  if (!decoded.ok || oldKey === null || value === null) return [];
  // Future samples are no part of a series' history.
  if (decoded.headers.isFuture === true) return [];
  const { tenant, protocol, agent } = decoded.headers;
  const groupsOf = (cluster: string | undefined): readonly Group[] => {
    const inflated = inflate(value, config.ingest.max_decoded_size, (data) =>
      split(protocol === '1.0' ? 'v1' : 'v2', data, {
        ...labelsOfTenants(config.dedup)(tenant),
        partitions: 1,
        maxGroups: Infinity,
        shardingOf: (name) => spreadOf(spread, tenant, name),
        named: cluster === undefined ? {} : { cluster },
      }),
    );
    return inflated.ok && inflated.value.ok ? inflated.value.groups : [];
  };
  const groups = groupsOf(singleClusterOf(oldKey));
  // The series of an agent lack the cluster label only if its URL names the cluster.
  const isNamedByUrl = agent !== undefined && groups.some(({ key }) => key.kind === 'series');
  return (isNamedByUrl ? groupsOf(agent) : groups).map(({ key, body, summary }) => ({
    key: key.kind === 'single' ? singleKey(tenant, key.cluster, key.shard) : oldKey,
    body,
    summary,
  }));
}
