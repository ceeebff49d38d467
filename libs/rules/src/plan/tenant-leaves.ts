// The leaves of a group that runs for one tenant (see "Rules for one tenant" in rollup's SPEC.md).
import type { GroupPartial } from '@tandem/promql/aggregate';

import { CLUSTER } from './per-cluster.ts';
import type { Leaf } from './program.ts';

const OVER_LIMIT = '__tandem_over_limit__';

/** Confines a leaf to a tenant, if there is one. It is never shared with the rules of all tenants. */
export function forTenant(leaf: Leaf, tenant: string | undefined, maxSeries?: number): Leaf {
  return tenant === undefined ? leaf : { ...leaf, id: JSON.stringify([leaf.id, tenant, maxSeries]), tenant, maxSeries };
}

/** Returns what a source sends in place of the partials of a cluster, some of whose series the leaf had no room for. */
export function overLimitPartial({ perCluster }: Leaf, cluster: string): GroupPartial {
  const lane = perCluster === undefined || cluster === '' ? [] : [{ name: CLUSTER, value: cluster }];
  return { labels: [...lane, { name: OVER_LIMIT, value: 'true' }], partial: { numbers: [1, 1, 0] } };
}

/** Says why a leaf's partials are incomplete, if they are. */
export function overLimitProblem({ maxSeries, program }: Leaf, partials: readonly GroupPartial[]): string | undefined {
  if (!partials.some(({ labels }) => labels.at(-1)?.name === OVER_LIMIT)) return undefined;
  const selector = program.metric === undefined ? 'a selector' : `a selector of ${program.metric}`;
  return `${selector} exceeded the tenant's max_series of ${maxSeries} in a partition: narrow it, or raise the limit`;
}
