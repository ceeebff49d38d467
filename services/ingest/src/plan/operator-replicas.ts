// A sender may have its pod's name both in `prometheus_replica` and in the tenant's replica label. Dedup removes only
// one label, and the other would give the store a new series at each failover.
import { type Label, partsOfSeries, POD_LABEL } from '@tandem/prometheus/series';
import { type Failure, type HaLabels, type Relabeled, Relabeler } from '@tandem/remote-write';

import type { IncomingRequest } from './request.ts';

/** A relabeler remembers a bounded number of series, and there is one for each configured set of label names. */
const RELABELERS = new WeakMap<HaLabels, Relabeler>();

/** Removes one of two replica labels that have the same value. The labels must be valid. */
export function withOneReplicaLabel(
  { protocol, labels }: IncomingRequest,
  data: Uint8Array,
): Relabeled | Failure | undefined {
  const bytes = Buffer.from(data.buffer, data.byteOffset, data.length);
  if (!bytes.includes(labels.replicaLabel)) return undefined;
  const relabeler = RELABELERS.get(labels) ?? new Relabeler((series) => oneReplicaLabel(series, labels));
  RELABELERS.set(labels, relabeler);
  return relabeler.relabel(protocol, data);
}

/** If the values differ, `prometheus_replica` names another server, such as one that the sender federates. */
function oneReplicaLabel(labels: readonly Label[], { replicaLabel }: HaLabels): readonly Label[] {
  const own = labels.find(({ name }) => name === replicaLabel);
  const pod = labels.find(({ name }) => name === POD_LABEL);
  if (own === undefined || own.value !== pod?.value) return labels;
  const { site, resource } = partsOfSeries(labels);
  // Without `cluster`, only the Operator's labels make this a pair.
  const removed = site === '' && resource !== '' ? own : pod;
  return labels.filter((label) => label !== removed);
}
