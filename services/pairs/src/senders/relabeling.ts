import { type Instance, seriesOf } from '@tandem/admin/status/instances';
import type { MetricName } from '@tandem/admin/status/reported-metrics';

/** How much of what the senders send is dropped by `ingest.relabel_configs`. */
export type Relabeled = 'none' | 'some' | 'all';

/** Twice Prometheus' default scrape interval. */
export const UNHEARD_SECONDS = 120;

export const CHECK_RELABELING =
  'Correct the rules, and reload. A "keep" rule drops whatever its regex does not match in full. The senders get 204, so they log nothing.';

/** Tells senders that are silent from those whose samples ingest drops, which look alike to everything behind it. */
export function relabeledOf(instances: readonly Instance[]): Relabeled {
  const isGrowing = (name: MetricName): boolean =>
    seriesOf(instances, name).some(({ quietMs }) => quietMs < UNHEARD_SECONDS * 1000);
  if (!isGrowing('tandem_ingest_relabel_dropped_samples_total')) return 'none';
  return isGrowing('tandem_ingest_samples_total') || isGrowing('tandem_ingest_histograms_total') ? 'some' : 'all';
}
