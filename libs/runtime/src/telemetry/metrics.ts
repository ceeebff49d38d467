import { collectDefaultMetrics, Counter, Gauge, Histogram, Registry } from '@prometheus-io/client';

import {
  type CounterDefinition,
  gauge,
  type GaugeDefinition,
  type HistogramDefinition,
  type MetricDefinition,
  type MetricDefinitions,
} from './metric-definition.ts';
import { joinValues, type MetricValues, VanishedCounts } from './metric-values.ts';

/**
 * `promtool check metrics` rejects gauges named `_total`, and names that end in their type. The gauges without `_total`
 * have the same data by type.
 */
const MISNAMED = [
  'nodejs_active_handles_total',
  'nodejs_active_requests_total',
  'nodejs_active_resources_total',
  'nodejs_eventloop_utilization_summary',
  'nodejs_eventloop_utilization_histogram',
];

/** The longest delay of a timer. The library would wake the process every 100 ms to sample the loop's utilization. */
const NEVER_MS = 2 ** 31 - 1;

/** The event loop's delay is sampled this often. The default of 10 ms would be most of an idle process' work. */
const LOOP_SAMPLE_MS = 200;
const LOOP_DELAYS = ['min', 'max', 'mean', 'p50', 'p90', 'p99'].map((kind) => `nodejs_eventloop_lag_${kind}_seconds`);

export type Instrument<Definition> =
  Definition extends CounterDefinition<infer Label>
    ? Counter<Label>
    : Definition extends GaugeDefinition<infer Label>
      ? Gauge<Label>
      : Definition extends HistogramDefinition<infer Label>
        ? Histogram<Label>
        : never;

/** The instruments of a component, under the names of its definitions. */
export type Instruments<Definitions extends MetricDefinitions> = {
  readonly [Name in keyof Definitions]: Instrument<Definitions[Name]>;
};

export interface MetricsOptions {
  readonly version: string;
  /** The commit it was built from. */
  readonly revision?: string;
  /** Whether to collect Node and process metrics. Defaults to true. */
  readonly processMetrics?: boolean;
}

export interface SeriesValue {
  readonly labels: Readonly<Record<string, string>>;
  readonly value: number;
}

/** Returns the named metrics, at the cost of `Metrics.read`. Without names it returns all, at the cost of a scrape. */
export type ValuesOf = (names?: readonly string[]) => Promise<readonly MetricValues[]>;

export interface Metrics {
  /**
   * Registers a component's metrics. The same definitions always return the same instruments, so two components of one
   * kind share them and differ by label.
   *
   * @throws {TypeError} if a different metric has the same name
   */
  instruments<const Definitions extends MetricDefinitions>(definitions: Definitions): Instruments<Definitions>;
  /** Registers a function that updates gauges, such as queue sizes or lag, before each scrape. */
  beforeRender(collect: () => void | Promise<void>): void;
  /** Like `beforeRender`, but `read` calls it too. That happens every few seconds, so it must be cheap. */
  beforeRead(collect: () => void | Promise<void>): void;
  /** Returns the series of those counters and gauges among the names that are registered. */
  read(names: readonly string[]): Promise<ReadonlyMap<string, readonly SeriesValue[]>>;
  /** Returns this thread's own values. */
  readonly values: ValuesOf;
  /** Makes `read` and `render` include the values of other threads. Each call adds some. */
  include(others: ValuesOf): void;
  /** Renders all metrics in Prometheus' text format. */
  render(): Promise<string>;
  /** The content type of `render`. */
  readonly contentType: string;
}

export const BUILD_METRICS = {
  buildInfo: gauge({
    name: 'tandem_build_info',
    help: 'Always 1, labelled with the version, revision and Node version.',
    labels: ['version', 'revision', 'node_version'],
  }),
};

/** Creates an isolated registry with the build info and process metrics. */
export function createMetrics(options: MetricsOptions): Metrics {
  const metrics = new PromMetrics();
  metrics
    .instruments(BUILD_METRICS)
    .buildInfo.set(
      { version: options.version, revision: options.revision ?? 'unknown', node_version: process.version },
      1,
    );
  if (options.processMetrics ?? true) metrics.collectProcess();
  return metrics;
}

class PromMetrics implements Metrics {
  readonly #registry = new Registry();
  readonly #internal = new Registry();
  readonly #definitions = new Map<string, MetricDefinition>();
  readonly #collectors: (() => void | Promise<void>)[] = [];
  readonly #cheapCollectors: (() => void | Promise<void>)[] = [];
  readonly #vanished = new VanishedCounts();
  readonly #others: ValuesOf[] = [];

  get contentType(): string {
    return this.#registry.contentType;
  }

  instruments<const Definitions extends MetricDefinitions>(definitions: Definitions): Instruments<Definitions> {
    const entries = Object.entries(definitions).map(
      ([key, definition]) => [key, this.#instrument(definition)] as const,
    );
    return Object.fromEntries(entries) as Instruments<Definitions>;
  }

  beforeRender(collect: () => void | Promise<void>): void {
    this.#collectors.push(collect);
  }

  beforeRead(collect: () => void | Promise<void>): void {
    this.#collectors.push(collect);
    this.#cheapCollectors.push(collect);
  }

  readonly values: ValuesOf = async (names) => {
    await Promise.all(
      (names === undefined ? this.#collectors : this.#cheapCollectors).map(async (collect) => collect()),
    );
    const found: MetricValues[] = [];
    for (const name of names ?? this.#names()) {
      const definition = this.#definitions.get(name);
      const metric = await this.#registryOf(definition).getSingleMetric(name)?.get();
      if (metric === undefined) continue;
      const { help, type, values } = metric;
      found.push({ name, help, type: type as MetricValues['type'], ...definition, values });
    }
    return found;
  };

  include(others: ValuesOf): void {
    this.#others.push(others);
  }

  async read(names: readonly string[]): Promise<ReadonlyMap<string, readonly SeriesValue[]>> {
    const metrics = await this.#joined(names);
    return new Map(
      metrics.map(({ name, values }) => [name, values.map(({ labels, value }) => ({ labels: asText(labels), value }))]),
    );
  }

  async render(): Promise<string> {
    const shown = new Registry();
    for (const metric of await this.#joined()) {
      // A registry asks a metric for no more than this.
      if (metric.isInternal !== true)
        shown.registerMetric({ name: metric.name, get: () => metric } as unknown as Gauge);
    }
    return shown.metrics();
  }

  async #joined(names?: readonly string[]): Promise<readonly MetricValues[]> {
    const [own, ...byThread] = await Promise.all([this.values(names), ...this.#others.map((values) => values(names))]);
    const others = byThread.flat();
    if (others.length === 0) return own;
    const all = [...own, ...others];
    return joinValues([...all, ...this.#vanished.of(all)]);
  }

  #names(): string[] {
    return [this.#registry, this.#internal].flatMap((registry) => registry.getMetricsAsArray().map(({ name }) => name));
  }

  collectProcess(): void {
    collectDefaultMetrics({
      register: this.#registry,
      eventLoopMonitoringPrecision: LOOP_SAMPLE_MS,
      eventLoopUtilizationTimeout: NEVER_MS,
    });
    // Node.js reports the time between two samples, of which only the excess is a delay.
    for (const name of LOOP_DELAYS) {
      const delay = this.#registry.getSingleMetric(name) as Gauge<string>;
      const set = delay.set.bind(delay);
      Object.assign(delay, {
        set: (labels: Record<string, string>, seconds: number) =>
          set(labels, Math.max(0, seconds - LOOP_SAMPLE_MS / 1000)),
      });
    }
    for (const name of MISNAMED) this.#registry.removeSingleMetric(name);
  }

  #registryOf(definition: MetricDefinition | undefined): Registry {
    return definition?.isInternal === true ? this.#internal : this.#registry;
  }

  #instrument(definition: MetricDefinition): unknown {
    const { type, name, help, labels, buckets } = definition;
    const known = this.#definitions.get(name);
    if (known !== undefined) {
      if (JSON.stringify(known) !== JSON.stringify(definition)) {
        throw new TypeError(`cannot register metric "${name}": another one has this name`);
      }
      return this.#registryOf(definition).getSingleMetric(name);
    }
    this.#definitions.set(name, definition);
    const shared = { name, help, labelNames: [...labels], registers: [this.#registryOf(definition)] };
    if (type === 'counter') return new Counter(shared);
    return type === 'gauge' ? new Gauge(shared) : new Histogram({ ...shared, buckets: [...(buckets ?? [])] });
  }
}

function asText(labels: object): Record<string, string> {
  return Object.fromEntries(Object.entries(labels).map(([name, value]) => [name, String(value)]));
}
