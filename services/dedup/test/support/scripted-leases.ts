import { type Lease, type LeaseClaim, type LeaseOutcome, type LeaseStore, LeaseStoreError } from '@tandem/leases';

/** A fake lease store that grants every request unless a test overrides it. */
export class ScriptedLeases implements LeaseStore {
  /** The calls so far, as `verb cluster epoch`. */
  readonly calls: string[] = [];
  readonly leases = new Map<string, Lease>();
  unavailable = false;
  /** Overrides the outcome of a call. Returning `undefined` grants the lease. */
  answer: (verb: string, claim: LeaseClaim) => LeaseOutcome | undefined = () => undefined;

  acquire(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#call('acquire', claim, ttlMs);
  }

  renew(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#call('renew', claim, ttlMs);
  }

  handOver(claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    return this.#call('handOver', claim, ttlMs);
  }

  purge(): Promise<number> {
    return Promise.resolve(0);
  }

  list(): Promise<readonly Lease[]> {
    return Promise.resolve([...this.leases.values()]);
  }

  watch(): Promise<void> {
    return Promise.resolve();
  }

  ping(): Promise<void> {
    return Promise.resolve();
  }

  close(): Promise<void> {
    return Promise.resolve();
  }

  async #call(verb: string, claim: LeaseClaim, ttlMs: number): Promise<LeaseOutcome> {
    await Promise.resolve();
    this.calls.push(`${verb} ${claim.cluster} ${claim.epoch}`);
    if (this.unavailable) throw new LeaseStoreError('cannot reach the lease store');
    const answer = this.answer(verb, claim);
    if (answer !== undefined) return answer;
    const lease = { ...claim, expiresAtMs: claim.receivedAtMs + ttlMs };
    this.leases.set(claim.cluster, lease);
    return { outcome: 'granted', lease };
  }
}
