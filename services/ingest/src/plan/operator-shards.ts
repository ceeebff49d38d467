// The Prometheus Operator gives all shards of a resource the same cluster label, although they scrape different
// targets. One election among them would keep a single shard, and without the replica label the results of their rules
// would collide in the store. Each further shard therefore gets a value of its own.
import { POD_LABEL, RESOURCE_LABEL } from '@tandem/prometheus/series';
import {
  type Failure,
  type HaLabels,
  type Protocol,
  recognisesOperator,
  type Relabeled,
  Relabeler,
  type TenantLabels,
} from '@tandem/remote-write';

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

/**
 * Tells the election of a further shard apart if people have set `prometheus` themselves, or turned it off. Their value
 * stays in the series. One that ends in the shard's number, as `prod-$(SHARD)` does, is distinct already.
 */
export function resourceOfShard(resource: string, pod: string): string {
  const [, , shard] = SHARD_POD.exec(pod) ?? [];
  if (shard === undefined || clusterOfShard({ cluster: resource, replica: pod }) !== undefined) return resource;
  if (/\d+$/u.exec(resource)?.[0] === shard.slice('-shard-'.length)) return resource;
  return resource === '' ? shard.slice(1) : resource + shard;
}

/** A relabeler remembers a bounded number of series, and there is one for each configured set of label names. */
const RELABELERS = new WeakMap<HaLabels, Relabeler>();

/** Changes the cluster label of all series that come from a further shard. Their labels must be valid. */
export function separateShards(protocol: Protocol, data: Uint8Array, names: TenantLabels): Relabeled | Failure {
  const relabeler = RELABELERS.getOrInsertComputed(names, () => shardRelabeler(names));
  return relabeler.relabel(protocol, data);
}

function shardRelabeler(names: TenantLabels): Relabeler {
  return new Relabeler((labels) => {
    const valueOf = (wanted: string): string | undefined => labels.find(({ name }) => name === wanted)?.value;
    const isOfOperator =
      recognisesOperator(names) && valueOf(POD_LABEL) !== undefined && valueOf(names.replicaLabel) === undefined;
    const clusterLabel = isOfOperator ? RESOURCE_LABEL : names.clusterLabel;
    const replicaLabel = isOfOperator ? POD_LABEL : names.replicaLabel;
    const value = clusterOfShard({ cluster: valueOf(clusterLabel), replica: valueOf(replicaLabel) });
    if (value === undefined) return labels;
    return labels.map((label) => (label.name === clusterLabel ? { name: clusterLabel, value } : label));
  });
}
