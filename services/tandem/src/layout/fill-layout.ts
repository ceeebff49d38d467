import { clusterKey } from '@tandem/records';
import { laidOutNames, LayoutMap, topicName, type LogLayout, type RecordReader } from '@tandem/log';

import { carryCluster, keysOf, type MovedCluster } from './carry-shards.ts';
import { copyClusters, type ClustersCopy } from './copy-clusters.ts';
import { nameOf } from './current-layout.ts';
import type { DrainOptions } from './drain.ts';
import { isElectedElsewhere, movedElection, type ElectionPlace, type MovedElection } from './move-election.ts';
import { outlasting } from './outlasting.ts';

/** What the topics of a layout are filled with before it is in force. */
export interface FillOptions extends DrainOptions {
  /** The log by the layout in force. */
  readonly from: RecordReader;
  readonly next: LogLayout;
  /** Clusters that have other shards in it. */
  readonly moved: readonly MovedCluster[];
}

/**
 * By the key of a record in `clusters`: the cluster that is elected from another topic from now on; `null`: a shard of one, that is none
 * any more.
 */
type Elsewhere = ReadonlyMap<string, MovedElection | null>;

/** Writes down in the topics of the next layout what has to be there when it comes into force. */
export async function fillLayout(options: FillOptions): Promise<void> {
  const { log, config, tell, signal, from, next } = options;
  const elsewhere = await carryAll(options);
  const copy: ClustersCopy = {
    from,
    topic: topicName(config.stream.kafka.topic_prefix, 'clusters'),
    to: log,
    copy: nameOf(config, next, 'clusters'),
    partitions: next.partitions,
    signal,
    instead: insteadOf(elsewhere, options),
  };
  // Written twice, a record of it is the same.
  const copied = await outlasting(signal, () => copyClusters(copy));
  tell(`${copied} records about clusters are where they belong`);
}

/** Carries the last samples of clusters that have other shards. */
async function carryAll({ log: to, config, tell, signal, from, next, moved }: FillOptions): Promise<Elsewhere> {
  const elsewhere = new Map<string, MovedElection | null>();
  const nameIn = (id: 'samples' | 'deduped'): string => nameOf(config, next, id);
  const options = { from, to, nameOf: nameIn, config, partitions: next.partitions, signal };
  for (const cluster of moved) {
    tell(`the last samples of ${cluster.cluster} go to their shards: ${cluster.after}, not ${cluster.before}`);
    // What is carried twice is known as a repeat.
    const highs = await outlasting(signal, () => carryCluster(cluster, options));
    if (!isElectedElsewhere(cluster)) continue;
    for (const key of keysOf(cluster, cluster.before)) elsewhere.set(textOf(key), null);
    elsewhere.set(textOf(clusterKey(cluster.tenant, cluster.cluster)), { ...cluster, highs });
  }
  return elsewhere;
}

function insteadOf(elsewhere: Elsewhere, { config, next }: FillOptions): ClustersCopy['instead'] {
  const prefix = config.stream.kafka.topic_prefix;
  const map = new LayoutMap(next, laidOutNames(prefix));
  const place: ElectionPlace = {
    topic: nameOf(config, next, 'clusters'),
    partitions: next.partitions,
    beginOf: (id, partition) => map.baseOf(topicName(prefix, id), partition),
  };
  return (record) => {
    const moved = record.key === null ? undefined : elsewhere.get(textOf(record.key));
    if (moved === undefined) return undefined;
    return moved === null ? [] : movedElection(record, moved, place);
  };
}

/** A key as text: all of ours are. */
export function textOf(key: Uint8Array): string {
  return Buffer.from(key).toString();
}
