// A sender may have `prometheus_replica` as well as the tenant's replica label. Dedup removes only one label, and the
// other would give the store a new series at each failover.
import { compareText, type Label, partsOfSeries, POD_LABEL } from '@tandem/prometheus/series';
import { type Failure, type HaLabels, type NamedPair, type Relabeled, Relabeler } from '@tandem/remote-write';

import type { IncomingRequest } from './request.ts';

/** Each set of label names has a relabeler for each combination of names that a URL can have. */
const RELABELERS = new WeakMap<HaLabels, Map<string, Relabeler>>();

/** Leaves each series of a pair one replica label. Their labels must be valid. */
export function withOneReplicaLabel(
  { protocol, labels, named }: IncomingRequest,
  data: Uint8Array,
): Relabeled | Failure | undefined {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  if (named.replica === undefined && !bytes.includes(labels.replicaLabel)) return undefined;
  const byUrl = RELABELERS.get(labels) ?? new Map<string, Relabeler>();
  const key = `${named.cluster !== undefined} ${named.replica !== undefined}`;
  const relabeler = byUrl.get(key) ?? new Relabeler((series) => oneReplicaLabel(series, labels, named));
  RELABELERS.set(labels, byUrl.set(key, relabeler));
  return relabeler.relabel(protocol, data);
}

function oneReplicaLabel(labels: readonly Label[], { replicaLabel }: HaLabels, named: NamedPair): readonly Label[] {
  const own = labels.find(({ name }) => name === replicaLabel);
  const others = labels.filter(({ name }) => name !== POD_LABEL);
  if (others.length === labels.length || (own === undefined && named.replica === undefined)) return labels;
  const { site, resource } = partsOfSeries(labels);
  if (site !== '' || named.cluster !== undefined) return others;
  if (resource === '' || own === undefined) return labels;
  // Only the Operator's labels make this a pair. The replica keeps its name, because its guests come under that.
  const renamed = [...others.filter((label) => label !== own), { name: POD_LABEL, value: own.value }];
  return renamed.sort((a, b) => compareText(a.name, b.name));
}
