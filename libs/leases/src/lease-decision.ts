import type { Lease, LeaseClaim, LeaseOutcome, LeaseRefusal } from './lease.ts';

export type LeaseOperation = 'acquire' | 'renew' | 'handOver';

interface LeaseRequest {
  readonly operation: LeaseOperation;
  readonly claim: LeaseClaim;
  readonly ttlMs: number;
  /** The stored lease of the claim's cluster. */
  readonly stored: Lease | undefined;
  /** The store's clock, in Unix ms. */
  readonly nowMs: number;
}

/**
 * Applies the transition table in SPEC.md. The caller stores a granted lease, and a refusal changes nothing. Every
 * store either calls this function or mirrors it.
 */
export function decideLease(request: LeaseRequest): LeaseOutcome {
  const { claim, stored, ttlMs, nowMs } = request;
  const reason = request.operation === 'acquire' ? refuseAcquire(claim, stored) : refuseChange(request);
  if (reason !== undefined) {
    return stored === undefined ? { outcome: 'refused', reason } : { outcome: 'refused', reason, current: stored };
  }
  const { cluster, replica, epoch, owner, electedAtMs } = claim;
  const previousMs = stored !== undefined && isSameElection(claim, stored) ? stored.receivedAtMs : claim.receivedAtMs;
  const receivedAtMs = Math.max(previousMs, claim.receivedAtMs);
  const lease = { cluster, replica, epoch, owner, electedAtMs, receivedAtMs, expiresAtMs: nowMs + ttlMs };
  return { outcome: 'granted', lease };
}

type Refusal = LeaseRefusal['reason'] | undefined;

function refuseAcquire(claim: LeaseClaim, stored: Lease | undefined): Refusal {
  const granted = stored === undefined || claim.epoch > stored.epoch || isSameElection(claim, stored);
  return granted ? undefined : 'stale-epoch';
}

function refuseChange({ operation, claim, stored, nowMs }: LeaseRequest): Refusal {
  if (stored === undefined) return 'missing';
  const isNextEpoch = operation === 'handOver' && claim.epoch - 1 === stored.epoch;
  // A handover that is already stored is a retry after a lost response.
  if (!isNextEpoch && !isSameElection(claim, stored)) return 'stale-epoch';
  if (claim.owner !== stored.owner) return 'not-owner';
  return stored.expiresAtMs <= nowMs ? 'expired' : undefined;
}

function isSameElection(claim: LeaseClaim, stored: Lease): boolean {
  return claim.epoch === stored.epoch && claim.replica === stored.replica;
}

/**
 * Validates a request before it reaches the store.
 *
 * @throws {RangeError} naming the invalid field
 */
export function checkLeaseRequest(claim: LeaseClaim, ttlMs: number): void {
  if (!Number.isSafeInteger(ttlMs) || ttlMs <= 0) throw new RangeError(`cannot grant a lease for ${ttlMs} ms`);
  for (const field of ['cluster', 'replica', 'owner'] as const) {
    if (claim[field] === '') throw new RangeError(`invalid lease claim: its ${field} is empty`);
  }
  for (const field of ['epoch', 'electedAtMs', 'receivedAtMs'] as const) {
    const value = claim[field];
    if (Number.isSafeInteger(value) && value >= 0) continue;
    throw new RangeError(`invalid lease claim for "${claim.cluster}": its ${field} is ${value}`);
  }
}

/** Reports whether a lease expired at least `expiredForMs` ago. `nowMs` is the store's clock. */
export function isExpiredFor({ expiresAtMs }: Lease, expiredForMs: number, nowMs: number): boolean {
  return expiresAtMs + expiredForMs <= nowMs;
}

/** @throws {RangeError} unless the duration is a non-negative integer */
export function checkPurgeRequest(expiredForMs: number): void {
  if (Number.isSafeInteger(expiredForMs) && expiredForMs >= 0) return;
  throw new RangeError(`cannot remove leases that expired ${expiredForMs} ms ago`);
}

/**
 * Parses a stored lease, or returns `undefined` if it is malformed. Stores treat a malformed lease as missing, so its
 * owner writes it again.
 */
export function parseLease(text: string): Lease | undefined {
  let value: unknown;
  try {
    value = JSON.parse(text);
  } catch {
    return undefined;
  }
  if (typeof value !== 'object' || value === null) return undefined;
  const fields = new Map<string, unknown>(Object.entries(value));
  if (!['cluster', 'replica', 'owner'].every((name) => typeof fields.get(name) === 'string')) return undefined;
  const times = ['epoch', 'electedAtMs', 'receivedAtMs', 'expiresAtMs'];
  if (!times.every((name) => Number.isSafeInteger(fields.get(name)))) return undefined;
  const { cluster, replica, epoch, owner, electedAtMs, receivedAtMs, expiresAtMs } = value as Lease;
  return { cluster, replica, epoch, owner, electedAtMs, receivedAtMs, expiresAtMs };
}
