// The thread's log lines and metrics are those of the main thread, which can therefore show them while it is busy.
import type {
  Instruments,
  LogFields,
  Logger,
  LogLevel,
  MetricDefinition,
  MetricDefinitions,
  Metrics,
  RootLogger,
} from '@tandem/runtime/telemetry';

import { type Bridge, receivedError, type SentError, sentError } from './bridge.ts';

type Labels = Readonly<Record<string, string>>;

/** What has happened to one series: it was removed, then set, then increased. */
interface Change {
  readonly metric: string;
  readonly labels: Labels;
  isRemoved?: boolean;
  value?: number | undefined;
  increase?: number | undefined;
}

/** The part of a counter or gauge that crosses threads. */
interface SharedInstrument {
  inc(labels: Labels, increase: number): void;
  set(labels: Labels, value: number): void;
  remove(labels: Labels): void;
}

export interface LoggerOwner {
  readonly log: (level: LogLevel, fields: LogFields, error: SentError | undefined, message: string) => void;
}

export interface TelemetryOwner extends LoggerOwner {
  readonly define: (definition: MetricDefinition) => void;
  readonly change: (changes: readonly Change[]) => void;
}

/** Returns a function that removes the thread's gauges, which say nothing once it has died. */
export function lendTelemetry(logger: Logger, metrics: Metrics, bridge: Pick<Bridge<never>, 'offer'>): () => void {
  const gauges = new Map<string, Map<string, Labels>>();
  const instruments = new Map<string, SharedInstrument>();
  lendLogger(logger, bridge);
  bridge.offer<Omit<TelemetryOwner, 'log'>>({
    define: (definition) => {
      instruments.set(definition.name, metrics.instruments({ definition }).definition);
      if (definition.type === 'gauge') gauges.set(definition.name, new Map());
    },
    change: (changes) => {
      for (const { metric, labels, isRemoved, value, increase } of changes) {
        const instrument = instruments.get(metric);
        if (isRemoved === true) instrument?.remove(labels);
        if (value !== undefined) instrument?.set(labels, value);
        if (increase !== undefined) instrument?.inc(labels, increase);
        if ((value ?? increase) === undefined) gauges.get(metric)?.delete(JSON.stringify(labels));
        else gauges.get(metric)?.set(JSON.stringify(labels), labels);
      }
    },
  });
  return () => {
    for (const [metric, series] of gauges) {
      // The time of a last success stays true, and shows for how long nothing has followed it.
      if (metric.endsWith('_timestamp_seconds')) continue;
      for (const labels of series.values()) instruments.get(metric)?.remove(labels);
    }
  };
}

export function lendLogger(logger: Logger, bridge: Pick<Bridge<never>, 'offer'>): void {
  bridge.offer<LoggerOwner>({
    log: (level, fields, error, message) =>
      logger[level](error === undefined ? fields : { ...fields, error: receivedError(error) }, message),
  });
}

/** Returns a logger that adds `bound` to every line. The main thread decides which levels are written. */
export function borrowLogger(bridge: Bridge<LoggerOwner>, bound: LogFields = {}): RootLogger {
  const at =
    (level: LogLevel) =>
    ({ error, ...fields }: LogFields, message: string): void =>
      bridge.tell('log', level, { ...bound, ...fields }, error === undefined ? undefined : sentError(error), message);
  const child = (fields: LogFields): RootLogger => borrowLogger(bridge, { ...bound, ...fields });
  return { level: 'debug', debug: at('debug'), info: at('info'), warn: at('warn'), error: at('error'), child };
}

/** Collects changes to counters and gauges. They are sent before any other message, so no effect overtakes them. */
export class BorrowedMetrics implements Pick<Metrics, 'instruments' | 'beforeRead' | 'beforeRender'> {
  readonly #bridge: Bridge<TelemetryOwner>;
  readonly #changes = new Map<string, Change>();
  readonly #defined = new Set<string>();
  readonly #collectors: (() => void | Promise<void>)[] = [];

  constructor(bridge: Bridge<TelemetryOwner>) {
    this.#bridge = bridge;
    bridge.beforeSend = () => this.#flush();
  }

  instruments<const Definitions extends MetricDefinitions>(definitions: Definitions): Instruments<Definitions> {
    const entries = Object.entries(definitions).map(([key, definition]) => [key, this.#instrument(definition)]);
    return Object.fromEntries(entries) as Instruments<Definitions>;
  }

  beforeRead(collect: () => void | Promise<void>): void {
    this.#collectors.push(collect);
  }

  beforeRender(collect: () => void | Promise<void>): void {
    this.#collectors.push(collect);
  }

  /** Updates the gauges that are measured on demand. */
  async collect(): Promise<void> {
    await Promise.all(this.#collectors.map(async (collect) => collect()));
  }

  #instrument(definition: MetricDefinition): unknown {
    const { name, type } = definition;
    if (type === 'histogram') throw new TypeError(`cannot share metric "${name}": it is a histogram`);
    if (!this.#defined.has(name)) this.#bridge.tell('define', definition);
    this.#defined.add(name);
    // As in `@prometheus-io/client`, a metric without labels takes its number first.
    const changing =
      (apply: (change: Change, number: number) => unknown) =>
      (labels: Labels | number = {}, number = 1): void => {
        if (typeof labels === 'number') apply(this.#changeOf(name, {}), labels);
        else apply(this.#changeOf(name, labels), number);
      };
    return {
      inc: changing((change, by) => (change.increase = (change.increase ?? 0) + by)),
      dec: changing((change, by) => (change.increase = (change.increase ?? 0) - by)),
      set: changing((change, value) => Object.assign(change, { value, increase: undefined })),
      remove: changing((change) => Object.assign(change, { isRemoved: true, value: undefined, increase: undefined })),
    };
  }

  #changeOf(metric: string, labels: Labels): Change {
    if (this.#changes.size === 0) setImmediate(() => this.#flush());
    const key = metric + JSON.stringify(labels);
    const change = this.#changes.getOrInsertComputed(key, () => ({ metric, labels }));
    return change;
  }

  #flush(): void {
    if (this.#changes.size === 0) return;
    const changes = [...this.#changes.values()];
    this.#changes.clear();
    this.#bridge.tell('change', changes);
  }
}
