import type { MetricDefinition } from './metric-definition.ts';

/** The series of one metric in one thread. It survives a structured clone. */
export interface MetricValues extends Pick<MetricDefinition, 'name' | 'help' | 'type' | 'isInternal' | 'overThreads'> {
  readonly values: readonly {
    /** Names a histogram's bucket, sum or count. */
    readonly metricName?: string;
    readonly labels: Readonly<Partial<Record<string, string | number>>>;
    readonly value: number;
  }[];
}

type Value = MetricValues['values'][number];

/** Joins the metrics of several threads into those of their process. */
export function joinValues(metrics: readonly MetricValues[]): MetricValues[] {
  const joined = new Map<string, { readonly metric: MetricValues; readonly series: Map<string, Value> }>();
  for (const metric of metrics) {
    const entry = joined.get(metric.name) ?? { metric, series: new Map<string, Value>() };
    joined.set(metric.name, entry);
    for (const one of metric.values) {
      const key = keyOf(one);
      const other = entry.series.get(key);
      entry.series.set(key, other === undefined ? one : { ...one, value: combine(metric, one, other.value) });
    }
  }
  return Array.from(joined.values(), ({ metric, series }) => ({ ...metric, values: [...series.values()] }));
}

/**
 * A thread removes the counters of what it has forgotten, such as a cluster, while an earlier holder may still have its
 * share. The sum would fall, which Prometheus takes for a reset with an increase. This keeps what has vanished.
 */
export class VanishedCounts {
  /** By metric and series. */
  readonly #seen = new Map<string, ReadonlyMap<string, { shares: number; total: number; vanished: number }>>();

  /** Takes all threads' values of some metrics, and returns what to add to them. */
  of(metrics: readonly MetricValues[]): MetricValues[] {
    const counters = metrics.filter(({ type }) => type === 'counter');
    const shares = new Map<string, number>();
    for (const { name, values } of counters)
      for (const one of values) shares.set(name + keyOf(one), (shares.get(name + keyOf(one)) ?? 0) + 1);
    return joinValues(counters).map((metric) => {
      const before = this.#seen.get(metric.name);
      const seen = new Map<string, { shares: number; total: number; vanished: number }>();
      this.#seen.set(metric.name, seen);
      const values = metric.values.map((one) => {
        const key = keyOf(one);
        const now = { shares: shares.get(metric.name + key) ?? 0, total: one.value, vanished: 0 };
        const last = before?.get(key) ?? now;
        now.vanished = last.vanished + (now.shares < last.shares ? Math.max(0, last.total - now.total) : 0);
        seen.set(key, now);
        return { ...one, value: now.vanished };
      });
      return { ...metric, values };
    });
  }
}

function keyOf({ metricName = '', labels }: Value): string {
  const names = Object.keys(labels).sort();
  return JSON.stringify([metricName, names, names.map((name) => String(labels[name]))]);
}

function combine({ type, overThreads }: MetricValues, { labels, value }: Value, other: number): number {
  if (overThreads === 'min') return Math.min(value, other);
  const isSummed = type !== 'gauge' || overThreads === 'sum' || Object.keys(labels).length === 0;
  return isSummed ? value + other : Math.max(value, other);
}
