import { formatSeries } from '@tandem/admin/text/series';
import { parseSelector } from '@tandem/admin/text/series-selector';
import { printable } from '@tandem/admin/text/words';
import { type TargetConfig, tenantRelabelings } from '@tandem/forward';
import { compareText } from '@tandem/prometheus/series';

/** Names each store whose settings keep it from getting a tenant's series as dedup has emitted it. */
export function storeNotes(tenant: string, series: string, stores: readonly TargetConfig[]): readonly string[] {
  const selector = parseSelector(series);
  if (!selector.ok) return [];
  const labels = Array.from(selector.matchers, ([name, value]) => ({ name, value })).sort((a, b) =>
    compareText(a.name, b.name),
  );
  return stores.flatMap((store) => {
    const lacks = `the store ${store.name} does not get this series`;
    if (store.tenants?.includes(tenant) === false) return `${lacks}: its tenants do not include ${printable(tenant)}`;
    const relabeling = tenantRelabelings(store, store.write_relabel_configs)(tenant);
    if (relabeling === undefined) return [];
    const relabeled = relabeling(labels);
    if (relabeled === undefined) return `${lacks}: its write_relabel_configs drop it`;
    const sent = formatSeries(relabeled);
    return sent === formatSeries(labels)
      ? []
      : `the store ${store.name} gets this series relabeled, as ${printable(sent)}`;
  });
}
