import type { ErrorCode } from '@tandem/runtime/error-codes';

/** Publishes a cluster's elected replica, and the dedup instance responsible for it, to other processes. */
export interface Lease {
  /** `tenant/cluster`. */
  readonly cluster: string;
  readonly replica: string;
  /** Increases by one with each election in the cluster. The claim with the higher epoch wins. */
  readonly epoch: number;
  /** The dedup instance that holds the lease. */
  readonly owner: string;
  /** Log time of the election, Unix ms. */
  readonly electedAtMs: number;
  /** Log time of the elected replica's latest known record, Unix ms. */
  readonly receivedAtMs: number;
  /**
   * The time at which the owner is presumed dead, Unix ms on the store's clock. An expired lease still shows which
   * replica was elected.
   */
  readonly expiresAtMs: number;
}

/** The fields that the owner supplies. The store adds the expiry from its own clock. */
export type LeaseClaim = Omit<Lease, 'expiresAtMs'>;

/** A refused claim. `current` is the stored lease, if there is one. */
export interface LeaseRefusal {
  readonly outcome: 'refused';
  /**
   * - `stale-epoch`: the store holds a different election.
   * - `not-owner`: another instance owns the lease.
   * - `expired`: the lease must be acquired again.
   * - `missing`: the cluster has no lease.
   */
  readonly reason: 'stale-epoch' | 'not-owner' | 'expired' | 'missing';
  readonly current?: Lease;
}

export type LeaseOutcome = { readonly outcome: 'granted'; readonly lease: Lease } | LeaseRefusal;

export type LeaseListener = (lease: Lease) => void;

/**
 * Holds one lease per cluster. Each change is a compare-and-set on the epoch. The store only publishes and fences.
 * Elections are decided from the log, so samples keep flowing without it.
 *
 * Methods reject with {@link LeaseStoreError} within their timeout if the store is unavailable, and with a RangeError
 * if the claim is invalid. SPEC.md has the transition table and the invariants.
 */
export interface LeaseStore {
  /**
   * Grants the lease if none is stored, if the claim has a later epoch, or if it has the same epoch and replica (a
   * takeover by another owner). The caller must already hold the partition, which fences the previous owner.
   */
  acquire(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome>;
  /** Extends an unexpired lease and advances `receivedAtMs`, provided that the owner and epoch still match. */
  renew(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome>;
  /**
   * Records the election of another replica. The stored lease must be unexpired, have the same owner and have the
   * epoch `claim.epoch - 1`. Repeating a handover whose response was lost also succeeds.
   */
  handOver(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome>;
  /**
   * Removes all leases that expired at least `expiredForMs` ago and returns their count. Watchers are not notified. An
   * owner that returns must acquire its lease again.
   *
   * @throws {RangeError} if `expiredForMs` is negative
   */
  purge(expiredForMs: number): Promise<number>;
  /** Returns all leases, including expired ones, sorted by cluster. */
  list(): Promise<readonly Lease[]>;
  /**
   * Calls the listener for every change by any process until the signal aborts. Changes missed during an outage are
   * reported afterwards. Resolves once the watch is active.
   */
  watch(listener: LeaseListener, signal: AbortSignal): Promise<void>;
  /** Rejects when the store cannot be reached. */
  ping(): Promise<void>;
  /** Closes connections but keeps the leases. Idempotent. */
  close(): Promise<void>;
}

/** The lease store is unavailable. The driver's error is the `cause`. */
export class LeaseStoreError extends Error {
  override readonly name: string = 'LeaseStoreError';
  readonly code: ErrorCode = 'TANDEM_LEASE_UNAVAILABLE';
  readonly retryable = true;
}
