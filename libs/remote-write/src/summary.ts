import { type Failure } from './problem.ts';

/** The labels that say which copy a series is; the defaults of the HA tracker are `cluster` and `__replica__`. */
export interface IdentityLabels {
  readonly clusterLabel: string;
  readonly replicaLabel: string;
}

/** The labels by which the pairs of a tenant are told. */
export interface TenantLabels extends IdentityLabels {
  /** There where some are the tenant's own: those of everybody who has none. */
  readonly general?: IdentityLabels;
}

/**
 * Whose series a request carries: the cluster and the replica of its first series, `undefined` where that does not have the label
 * (or has it empty). `uniform`: all others have the same, or there are none.
 */
export interface Identity {
  readonly kind: 'uniform' | 'mixed';
  readonly cluster: string | undefined;
  readonly replica: string | undefined;
}

/** What one walk over a request finds. */
export interface Summary {
  readonly series: number;
  /** Float samples. */
  readonly samples: number;
  /** Native histogram samples. */
  readonly histograms: number;
  readonly exemplars: number;
  /** 1.0: metadata records of the request; 2.0: series that carry metadata. */
  readonly metadata: number;
  /** Series to be looked at again before they go on, where limits were given; otherwise 0. */
  readonly doubtful: number;
  /** Oldest timestamp of samples and histograms, Unix ms; `undefined` when there are none. */
  readonly minTimestampMs: number | undefined;
  /** Newest timestamp of samples and histograms, Unix ms; `undefined` when there are none. */
  readonly maxTimestampMs: number | undefined;
  readonly identity: Identity;
  /** Hashes (16 hexadecimal digits) of the job and instance of each target with an `up` sample of 0; at most 64. */
  readonly downTargets: readonly string[];
  /** Samples of `up`, and those of them that are 0. */
  readonly upSamples: number;
  readonly downSamples: number;
}

/** What a scan says. */
export type ScanResult = { readonly ok: true; readonly summary: Summary } | Failure;
