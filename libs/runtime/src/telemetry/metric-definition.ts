/** Metrics are declared as data so that the metrics reference can be generated from them. */
export interface MetricDefinition<Label extends string = string> {
  readonly type: 'counter' | 'gauge' | 'histogram';
  /** `tandem_<component>_<noun>_<unit or total>`. */
  readonly name: string;
  /** One sentence. */
  readonly help: string;
  /** The label names. The component must keep their cardinality bounded. */
  readonly labels: readonly Label[];
  /** Upper bounds of a histogram's buckets, in the metric's unit. */
  readonly buckets?: readonly number[];
  readonly isInternal?: true;
  /**
   * Says what `/metrics` shows when several threads set the same series of a gauge. By default it shows the sum if the
   * gauge has no labels. With labels it shows the largest value, because one thread at a time holds a partition.
   */
  readonly overThreads?: 'sum' | 'min' | undefined;
}

export type CounterDefinition<Label extends string> = MetricDefinition<Label> & { readonly type: 'counter' };
export type GaugeDefinition<Label extends string> = MetricDefinition<Label> & { readonly type: 'gauge' };
export type HistogramDefinition<Label extends string> = MetricDefinition<Label> & { readonly type: 'histogram' };

export interface MetricText<Label extends string> {
  readonly name: string;
  readonly help: string;
  readonly labels?: readonly Label[];
}

/** Declares a counter, whose name must end in `_total`. */
export function counter<const Label extends string = never>(text: MetricText<Label>): CounterDefinition<Label> {
  return { type: 'counter', name: text.name, help: text.help, labels: text.labels ?? [] };
}

type GaugeText<Label extends string> = MetricText<Label> & Pick<MetricDefinition, 'overThreads'>;

export function gauge<const Label extends string = never>(text: GaugeText<Label>): GaugeDefinition<Label> {
  return { type: 'gauge', ...text, labels: text.labels ?? [] };
}

/** Declares a gauge that `Metrics.read` returns but a scrape does not, so its labels may hold text that changes. */
export function internalGauge<const Label extends string = never>(text: GaugeText<Label>): GaugeDefinition<Label> {
  return { ...gauge(text), isInternal: true };
}

export function histogram<const Label extends string = never>(
  text: MetricText<Label> & { readonly buckets: readonly number[] },
): HistogramDefinition<Label> {
  return { type: 'histogram', name: text.name, help: text.help, labels: text.labels ?? [], buckets: text.buckets };
}

/** A component's metrics, keyed by the names its code uses. By convention they live in `metrics.ts`. */
export type MetricDefinitions = Readonly<Record<string, MetricDefinition>>;
