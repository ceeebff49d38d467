import type { Finding, Health } from './common.ts';

export interface PairName {
  readonly tenant: string;
  readonly cluster: string;
}

export interface Replica {
  readonly name: string;
  /** A standby is `gone` if it has been silent for the failover timeout while the cluster was heard. */
  readonly role: 'elected' | 'standby' | 'gone';
  readonly heardAtMs: number;
  /** The delay from its newest sample to the log, or null if it sent no samples. */
  readonly lagMs: number | null;
  /** The score and its factors range from 0 to 1. */
  readonly score: number;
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
  /** The targets that only a standby can scrape. */
  readonly fill: { readonly standby: string; readonly targets: number } | null;
}

export type PairsViews = Record<never, never>;
export type PairsActions = Record<never, never>;
