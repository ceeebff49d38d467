/** A range of world time, which is ms since the world began. `untilMs` is exclusive and may be `Infinity`. */
export interface TimeRange {
  readonly fromMs: number;
  readonly untilMs: number;
}

/** A series as its target exposes it. Its value depends only on the true time, not on the replica. */
export interface SeriesTruth {
  readonly name: string;
  /** A `visitor` comes and goes. A `late` series delivers every second sample out of order. */
  readonly kind: 'gauge' | 'counter' | 'visitor' | 'up' | 'late';
  /** Returns the value at a true time, or `undefined` while the series is absent. */
  readonly valueAt: (realMs: number) => number | undefined;
}

export interface Target {
  readonly name: string;
  readonly intervalMs: number;
  readonly series: readonly SeriesTruth[];
}

/** A fault of one replica. */
export type Fault =
  /** The process dies and loses unsent samples. It returns with an empty disk, or never. */
  | ({ readonly kind: 'crash' } & TimeRange)
  /** The process is frozen and then resumes. */
  | ({ readonly kind: 'pause'; readonly scrapesAtOnce: boolean } & TimeRange)
  /** The replica cannot reach ingest. It keeps scraping and sends the backlog afterwards. */
  | ({ readonly kind: 'cut' } & TimeRange)
  /** The replica cannot reach a target, so it sends stale markers and an `up` of 0. */
  | ({ readonly kind: 'lost-target'; readonly target: string } & TimeRange)
  /** The replica has not discovered a target, so it neither scrapes it nor reports it down. */
  | ({ readonly kind: 'missing-target'; readonly target: string } & TimeRange)
  /** Delivery slows down by this factor, so the replica lags more and more. */
  | ({ readonly kind: 'slow-link'; readonly factor: number } & TimeRange);

/** A Prometheus server. Traces print these field names. */
export interface Replica {
  readonly name: string;
  readonly clockOffsetMs: number;
  /** The clock is further ahead during this range. */
  readonly clockJump?: TimeRange & { readonly aheadMs: number };
  readonly startsAtMs: number;
  /** The scrape offset within the interval by target name, ms. */
  readonly phases: ReadonlyMap<string, number>;
  /** A scrape may be this late. */
  readonly jitterMs: number;
  readonly shards: number;
  readonly batchDeadlineMs: number;
  readonly maxSamplesPerSend: number;
  readonly protocol: '1.0' | '2.0';
  /** Whether each sample has its own series entry, as Prometheus sends them. */
  readonly entryPerSample: boolean;
  readonly lostAnswers: number;
  readonly requestTimeoutMs: number;
  readonly maxLatencyMs: number;
  readonly faults: readonly Fault[];
}

/** Replicas that scrape the same targets. Without a name it stands for one non-HA sender. */
export interface Cluster {
  readonly name: string | undefined;
  readonly partition: number;
  /** The number of shards, if the cluster is spread. */
  readonly shards?: number;
  /** Whether `out_of_order` is `pass`. */
  readonly allowsOutOfOrder?: boolean;
  readonly targets: readonly Target[];
  readonly replicas: readonly Replica[];
}

/** The kind of fault in a world. docs/simulation.md describes each one. */
export type Scenario =
  | 'calm'
  | 'outage'
  | 'crash'
  | 'crash-skewed'
  | 'restart'
  | 'pause'
  | 'cut'
  | 'lost-target'
  | 'flaky-target'
  | 'slow'
  | 'lagging'
  | 'clock-ahead'
  | 'clock-jump'
  | 'in-turns'
  | 'partial'
  | 'out-of-order'
  | 'visiting'
  | 'mixed';

/** The clusters, senders and faults that a seed generates. */
export interface World {
  readonly seed: number;
  readonly scenario: Scenario;
  readonly durationMs: number;
  readonly partitions: number;
  readonly clusters: readonly Cluster[];
  /** The periods in which ingest is unavailable to all senders. */
  readonly outages: readonly TimeRange[];
  readonly idleTimeoutMs: number;
  readonly forgetAfterMs: number;
}

export const TENANT = 't';

export function rangeAt<S extends TimeRange>(stretches: readonly S[], ms: number): S | undefined {
  return stretches.find(({ fromMs, untilMs }) => ms >= fromMs && ms < untilMs);
}

export function faultsOf<K extends Fault['kind']>(
  { faults }: Replica,
  kind: K,
): readonly Extract<Fault, { readonly kind: K }>[] {
  return faults.filter((fault): fault is Extract<Fault, { readonly kind: K }> => fault.kind === kind);
}

export function isCounter(series: string): boolean {
  return series.includes('_total{');
}
