import type { Action, Finding, Health, View } from './common.ts';

export interface PairName {
  readonly tenant: string;
  readonly cluster: string;
}

export interface Replica {
  readonly name: string;
  /** A standby is `gone` if it has been silent for the failover timeout, or if its whole cluster is silent. */
  readonly role: 'elected' | 'standby' | 'gone';
  readonly heardAtMs: number;
  /** The delay from its newest sample to the log, or null if it sent no samples. */
  readonly lagMs: number | null;
  /** The score and its factors range from 0 to 1. A replica that sends nothing has no score, only its last factors. */
  readonly score: number | null;
  readonly completeness: number;
  readonly targetsUp: number;
}

export interface PairFinding extends Finding {
  /** A word or two, such as `no standby`. */
  readonly verdict: string;
}

/** A cluster as dedup last recorded it. */
export interface Pair extends PairName {
  readonly health: Health;
  /** The worst come first. */
  readonly findings: readonly PairFinding[];
  /** Null if the cluster is vacant. */
  readonly elected: string | null;
  readonly electedAtMs: number | null;
  readonly isPinned: boolean;
  /** While it sends a backlog, the time up to which its samples are complete. */
  readonly behindMs: number | null;
  readonly replicas: readonly Replica[];
  /** The newest record from any replica when dedup recorded this. */
  readonly heardAtMs: number | null;
  /** While the cluster sends, dedup records it at least this often. */
  readonly recordedEveryMs: number;
  readonly failoverTimeoutMs: number | null;
  /** When a standby takes over if the elected replica stays silent. Null unless that replica is overdue. */
  readonly failoverAtMs: number | null;
  /** Every change of the elected replica counts, whatever its reason. */
  readonly failoversIn24h: number;
}

export const PAIRS_PER_PAGE = 50;

export interface PairList {
  readonly counts: { readonly clusters: number; readonly replicas: number; readonly failoversIn24h: number };
  /** The number of clusters with each verdict, before any filter. The verdict `ok` means that there is no finding. */
  readonly verdicts: readonly { readonly verdict: string; readonly health: Health; readonly count: number }[];
  /** The findings that belong to no cluster. */
  readonly strays: readonly Finding[];
  readonly matching: number;
  /** Counts from 1. It is the last page if the one asked for does not exist. */
  readonly page: number;
  /** Problems come first. */
  readonly pairs: readonly Pair[];
}

export interface PairElection {
  readonly epoch: number;
  readonly atMs: number;
  readonly replica: string;
  /** As in the `elections` topic. */
  readonly reason: string;
  readonly detail: string | null;
  readonly previous: string | null;
  readonly previousHeardAtMs: number | null;
}

export interface AuditFault {
  /** As `tandem ha audit` prints it. */
  readonly kind: string;
  readonly series: string | null;
  /** The timestamps of the output before and after it. */
  readonly fromMs: number | null;
  readonly toMs: number | null;
  /** The sample that proves it. */
  readonly replica: string;
  readonly sampleMs: number;
}

/** What the audit has checked and found in the last 24 hours. */
export interface PairAudit {
  readonly checkedMs: number;
  /** The share of the series that were checked in that time, from 0 to 1. */
  readonly seriesShare: number;
  readonly untilMs: number;
  readonly faults: number;
  /** The newest come first. */
  readonly examples: readonly AuditFault[];
  /** Problems of the senders that the audit has found, such as targets that differ by replica. */
  readonly findings: readonly Finding[];
}

export interface PairDetail {
  readonly pair: Pair;
  /** Null if nothing was checked. */
  readonly audit: PairAudit | null;
  /** Those of the last 24 hours, oldest first. */
  readonly elections: readonly PairElection[];
  /** Whether there were too many to keep them all. */
  readonly isCutShort: boolean;
}

/** What became of a replica's samples. Those caught up or filled also count as dropped, which they were at first. */
export interface ReplicaLedger {
  readonly replica: string;
  readonly received: number;
  readonly emitted: number;
  readonly caughtUp: number;
  readonly filled: number;
  readonly dropped: readonly { readonly reason: string; readonly samples: number }[];
}

/** What dedup did to join the samples of two replicas. */
export interface Seam {
  readonly epoch: number;
  readonly caughtUp: number;
  readonly markers: number;
}

export interface PairCommand {
  readonly id: string;
  readonly atMs: number;
  readonly command: string;
  readonly replica: string | null;
  readonly by: string;
  readonly why: string;
  /** As in the `commands` topic. */
  readonly outcome: string | null;
  readonly epoch: number | null;
}

export const RANGES_MS = { '15m': 900_000, '1h': 3_600_000, '6h': 21_600_000, '24h': 86_400_000 } as const;
export type Range = keyof typeof RANGES_MS;

export interface PairHistory {
  readonly range: Range;
  readonly ledger: readonly ReplicaLedger[];
  readonly seams: readonly Seam[];
  /** The newest hundred, oldest first. */
  readonly commands: readonly PairCommand[];
}

export interface SampleFate {
  readonly timeMs: number;
  readonly value: string;
  /** Null for a sample that dedup made itself. */
  readonly replica: string | null;
  readonly isEmitted: boolean;
  readonly reason: string;
}

export interface SampleExplanation {
  readonly series: string;
  readonly conclusion: string;
  /** Sorted by time. Of very many, those nearest to the time asked for. */
  readonly samples: readonly SampleFate[];
  readonly notes: readonly string[];
}

/** The answer to a selector that matches several series. */
export interface SeriesChoice {
  /** The first few, each with a selector that matches none of the others. */
  readonly choices: readonly { readonly series: string; readonly selector: string }[];
  readonly hasMore: boolean;
}

/** A metric or cluster with its series, or a label with its values. The growth is null if it is unknown. */
export interface Ranked {
  readonly name: string;
  readonly count: number;
  readonly growth: number | null;
}

export interface Cardinality {
  readonly series: number;
  readonly growth: number | null;
  /** These are sorted by count. */
  readonly clusters: readonly Ranked[];
  readonly metrics: readonly Ranked[];
  readonly labels: readonly Ranked[];
  /** These are sorted by growth. */
  readonly grownMetrics: readonly Ranked[];
  readonly grownLabels: readonly Ranked[];
  /** The likeliest cause, with a relabeling rule in YAML that drops its series, and the only tenant that it is for. */
  readonly blame: {
    readonly label: string;
    readonly metrics: readonly string[];
    readonly rule: string;
    readonly tenant?: string | undefined;
  } | null;
  readonly notes: readonly string[];
}

export interface PairOrder extends PairName {
  readonly command: 'failover' | 'pin' | 'release' | 'retire';
  /** Required for `failover` and `pin`. */
  readonly replica?: string;
  readonly why: string;
  /** It is recorded before the login. */
  readonly name?: string;
}

type Named<Name extends string> = Readonly<Record<Name, string | undefined>>;

export interface PairsViews {
  /** A page of 50 clusters with their verdicts, problems first. Parameters: `q`, `verdict` and `page`. */
  readonly pairs: View<PairList, Named<'q' | 'verdict' | 'page'>>;
  /** The cluster named by `tenant` and `cluster`, with its elections of the last 24 hours. */
  readonly pair: View<PairDetail, Named<keyof PairName>>;
  /** That cluster’s ledger, switches and commands within `range`: `15m`, `1h` (default), `6h` or `24h`. */
  readonly pairHistory: View<PairHistory, Named<keyof PairName | 'range'>>;
  /** That cluster’s largest and fastest-growing metrics and labels, as in `tandem cardinality`. */
  readonly cardinality: View<Cardinality, Named<keyof PairName>>;
  /**
   * What became of that cluster’s `series` within `window` seconds (default 30) of `time`. If several series match, it
   * has `choices`. `offsets=true` adds offsets in the log.
   */
  readonly explainSample: View<
    SampleExplanation | SeriesChoice,
    Named<keyof PairName | 'series' | 'time' | 'window' | 'offsets'>
  >;
}

export interface PairsActions {
  /**
   * Runs the `command` `failover`, `pin` or `release` on `tenant` and `cluster`. It needs `why`, and `replica` except
   * for a release. Returns 409 if dedup refuses it.
   */
  readonly steerPair: Action<PairOrder, { readonly outcome: string }>;
}
