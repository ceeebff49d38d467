// What an instance of ingest reports about a sender, as JSON. Other versions read it, so fields may only be added.

export interface SampledSeries {
  /** Copies of a series have the same hash, whichever labels their senders add. */
  readonly hash: number;
  readonly labels: Readonly<Record<string, string>>;
  /** The newest timestamps in ascending order, Unix ms. One that arrived twice is listed twice. */
  readonly timesMs: readonly number[];
  /** The latest values of the target's `process_start_time_seconds`, which tell apart targets with one address. */
  readonly starts: readonly number[];
}

/** All that arrives from one address with the same tenant, cluster and replica. It can be several servers. */
export interface SampledSender {
  readonly tenant: string;
  /** From the label or the URL. */
  readonly cluster: string | null;
  readonly replica: string | null;
  readonly clusterLabel: string;
  readonly replicaLabel: string;
  /** Absent if the tenant has one replica label. The series have these folded into that. */
  readonly extraReplicaLabels?: readonly string[] | undefined;
  /** Whether the tenant overrides the label names. */
  readonly hasOwnLabels: boolean;
  /** Whether the sender is Tandem. */
  readonly isRelay: boolean;
  /** The sample has the series up to this hash. */
  readonly reach: number;
  /** Labels that have differed within one request, which no external label does. */
  readonly ordinaryLabels: readonly string[];
  readonly series: readonly SampledSeries[];
}
