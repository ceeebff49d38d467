// The alerts of a group with a lane for each cluster have a snapshot for each, and now and then one for their tenant.
import { clusterOfSeries } from '@tandem/prometheus/series';
import { entryOf } from '@tandem/runtime/maps';

import { type Lane, laneOf } from '../lanes/lanes.ts';
import type { Alert, RuleAlerts, Snapshot } from './alert.ts';

type Joined = Omit<RuleAlerts, 'alerts'> & { readonly alerts: Alert[] };

export function laneOfSnapshot({ tenant, cluster }: Pick<Snapshot, 'tenant' | 'cluster'>): Lane {
  return laneOf(tenant, cluster);
}

/** Returns a snapshot for each cluster that has alerts in a tenant's. */
export function splitSnapshot<Whole extends Snapshot>(whole: Whole, clusterLabel: string): readonly Whole[] {
  const byCluster = new Map<string, RuleAlerts[]>();
  for (const rule of whole.rules) {
    for (const [cluster, alerts] of Map.groupBy(rule.alerts, ({ labels }) => clusterOfSeries(labels, clusterLabel)))
      entryOf(byCluster, cluster, () => []).push({ ...rule, error: '', alerts });
  }
  return Array.from(byCluster, ([cluster, rules]) => ({ ...whole, cluster, isSummary: false, rules }));
}

/** Returns a snapshot for each tenant, with the alerts of all its lanes. */
export function joinSnapshots(all: Iterable<Snapshot>): readonly Snapshot[] {
  const byTenant = new Map<string, { last: Snapshot; readonly rules: Map<string, Joined> }>();
  for (const snapshot of all) {
    const own = byTenant.get(snapshot.tenant) ?? { last: snapshot, rules: new Map<string, Joined>() };
    byTenant.set(snapshot.tenant, own);
    if (snapshot.timeMs > own.last.timeMs) own.last = snapshot;
    for (const rule of snapshot.rules) {
      const { alerts = [], error = '' } = own.rules.get(rule.key) ?? {};
      for (const alert of rule.alerts) alerts.push(alert);
      own.rules.set(rule.key, { ...rule, error: error || rule.error, alerts });
    }
  }
  return Array.from(byTenant.values(), ({ last, rules }) => ({
    ...last,
    cluster: undefined,
    rules: [...rules.values()],
  }));
}
