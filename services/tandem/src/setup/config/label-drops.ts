import type { ConditionalLabelDrop } from '@tandem/alertmanager';
import type { LabelDrops } from '@tandem/alerts/start';
import { replicaLabelsOfTenants } from '@tandem/dedup';

import type { TandemConfig } from './schema.ts';

/** Both replicas of a pair send the same alert, differing only in the replica labels. */
export function labelDrops(config: TandemConfig): LabelDrops {
  const { replica_label, extra_replica_labels } = config.dedup;
  const dropLabels = new Set([...config.alerts.drop_labels, replica_label, ...extra_replica_labels]);
  return { dropLabels, dropBeside: tenantLabelDrops(config) };
}

/** Alerts carry no tenant, so a tenant's alerts are recognised by its cluster label. */
export function tenantLabelDrops({ dedup }: TandemConfig): readonly ConditionalLabelDrop[] {
  return replicaLabelsOfTenants(dedup).map(({ replicaLabel, clusterLabel }) => ({
    label: replicaLabel,
    beside: clusterLabel,
  }));
}
