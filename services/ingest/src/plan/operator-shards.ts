// The Prometheus Operator gives all shards of a resource the same cluster label, although they scrape different
// targets. One election among them would keep a single shard, and without the replica label the results of their rules
// would collide in the store. Each further shard therefore gets a value of its own.
import { type Failure, type HaLabels, type Protocol, type Relabeled, Relabeler } from '@tandem/remote-write';

/** The pods of the first shard have no shard in their names. The pod may be one part of a folded replica name. */
const SHARD_POD = /(?:^|=)(?:prometheus|prom-agent)-([^,]+)(-shard-\d+)-\d+(?:,|$)/u;

interface SenderLabels {
  readonly cluster?: string | undefined;
  readonly replica?: string | undefined;
}

/** Returns `monitoring/k8s-shard-1` for the pod `prometheus-k8s-shard-1-0` of `monitoring/k8s`. */
export function clusterOfShard({ cluster = '', replica = '' }: SenderLabels): string | undefined {
  const [, resource, shard = ''] = SHARD_POD.exec(replica) ?? [];
  return resource !== undefined && cluster.endsWith(`/${resource}`) ? cluster + shard : undefined;
}

/** A relabeler remembers a bounded number of series, and there is one for each configured set of label names. */
const RELABELERS = new WeakMap<HaLabels, Relabeler>();

/** Changes the cluster label of all series that come from a further shard. Their labels must be valid. */
export function separateShards(protocol: Protocol, data: Uint8Array, names: HaLabels): Relabeled | Failure {
  const relabeler = RELABELERS.get(names) ?? shardRelabeler(names);
  RELABELERS.set(names, relabeler);
  return relabeler.relabel(protocol, data);
}

function shardRelabeler({ clusterLabel, replicaLabel }: HaLabels): Relabeler {
  return new Relabeler((labels) => {
    const valueOf = (wanted: string): string | undefined => labels.find(({ name }) => name === wanted)?.value;
    const value = clusterOfShard({ cluster: valueOf(clusterLabel), replica: valueOf(replicaLabel) });
    if (value === undefined) return labels;
    return labels.map((label) => (label.name === clusterLabel ? { name: clusterLabel, value } : label));
  });
}
