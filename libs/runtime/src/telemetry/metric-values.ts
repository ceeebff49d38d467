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

function keyOf({ metricName = '', labels }: Value): string {
  const names = Object.keys(labels).sort();
  return JSON.stringify([metricName, names, names.map((name) => String(labels[name]))]);
}

function combine({ type, overThreads }: MetricValues, { labels, value }: Value, other: number): number {
  if (overThreads === 'min') return Math.min(value, other);
  const isSummed = type !== 'gauge' || overThreads === 'sum' || Object.keys(labels).length === 0;
  return isSummed ? value + other : Math.max(value, other);
}
