import type { Finding, Health, View } from './common.ts';

/** An arrow of the stream. */
export interface Flow {
  readonly health: Health;
  /** Null until it has been measured, or if no instance reports it. */
  readonly samplesPerSecond: number | null;
  /** For ingest it is the time since the last samples arrived. Elsewhere it is the age of the oldest unread record. */
  readonly ageSeconds: number | null;
  /** The rates of the last minutes, oldest first. */
  readonly recent: readonly number[];
}

/** What Prometheus must be told. */
export interface FirstSteps {
  /** The address of ingest, or null if this process runs it. */
  readonly ingestUrl: string | null;
  readonly clusterLabel: string;
  readonly replicaLabel: string;
}

export interface AlertCounts {
  /** Those that are not silenced, inhibited or muted. The acknowledged ones are among them. */
  readonly firing: number;
  readonly silenced: number;
  readonly acknowledged: number;
  /** The most severe of the firing alerts that nobody has taken, with the first few of their names. */
  readonly worst: { readonly health: Health; readonly count: number; readonly names: string } | null;
  /** Whether a critical alert fires, even one that somebody has taken. */
  readonly isCritical: boolean;
}

export interface Overview {
  /** The worst health of all findings and firing alerts, and one sentence that says whether all is well. */
  readonly verdict: { readonly health: Health; readonly sentence: string };
  /** The worst come first. */
  readonly findings: readonly Finding[];
  readonly senders: { readonly clusters: number; readonly replicas: number; readonly failoversIn24h: number };
  readonly log: { readonly driver: string; readonly partitions: number };
  /** From the senders into the log. */
  readonly ingest: Flow;
  /** From the log into dedup. */
  readonly dedup: Flow;
  /** The samples that dedup passes on. */
  readonly emittedPerSecond: number | null;
  readonly targets: readonly { readonly name: string; readonly flow: Flow }[];
  /** Null without rules. The flow and `series` count what the rules select. */
  readonly rollup: { readonly series: number | null; readonly flow: Flow } | null;
  /** Null without an alerts service. */
  readonly alerts: AlertCounts | null;
  /** Null once a sender has been heard, and while no ingest runs. */
  readonly firstSteps: FirstSteps | null;
}

/** The answer to whether samples were lost in the last 24 hours. */
export interface Losses {
  readonly answer: string;
  /** One for each cause. */
  readonly findings: readonly Finding[];
  /** What the answer does not cover. */
  readonly limits: readonly string[];
}

export interface OverviewViews {
  /** The verdict, the findings, and the rate and age of each arrow. `tandem top --json` prints the same. */
  readonly overview: View<Overview>;
  /** The samples that were lost in the last 24 hours, by cause, as in `tandem doctor`. */
  readonly losses: View<Losses>;
}
