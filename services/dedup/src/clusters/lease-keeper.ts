import {
  type Lease,
  type LeaseClaim,
  type LeaseOutcome,
  type LeaseRefusal,
  type LeaseStore,
  LeaseStoreError,
} from '@tandem/leases';
import type { Logger } from '@tandem/runtime/telemetry';
import { backoffMs, type Clock } from '@tandem/runtime/time';

import type { DedupMetrics } from '../metrics.ts';

/** The holder of a partition, on whose behalf leases are kept. */
export interface LeaseHolder {
  /** Reports that another instance now owns a lease, and therefore the partition. */
  lost(current: Lease): void;
}

interface LeaseKeeperOptions {
  readonly store: Pick<LeaseStore, 'acquire' | 'renew' | 'handOver'>;
  readonly owner: string;
  readonly ttlMs: number;
  /** A lease is renewed if it has not been written for this long. */
  readonly renewAfterMs: number;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly metrics: DedupMetrics;
}

interface Entry {
  readonly holder: LeaseHolder;
  claim: LeaseClaim;
  /** The last claim that the store granted. */
  granted: LeaseClaim | undefined;
  /** The time of the last request to the store, on the monotonic clock. */
  askedAtMs: number;
  asking: boolean;
}

/** The limit on concurrent requests to the store. */
const CONCURRENCY = 8;
/** The limit on queued clusters. */
const CAPACITY = 10_000;
const BACKOFF = { firstMs: 100, maxMs: 5000 };

/**
 * Writes this instance's leases in the background without ever blocking the stream. Changes wait in a bounded queue
 * that keeps the latest state of each cluster. An unavailable store is retried and reported as degraded.
 */
export class LeaseKeeper {
  readonly #options: LeaseKeeperOptions;
  readonly #entries = new Map<string, Entry>();
  readonly #queue = new Set<string>();
  readonly #inFlight = new Set<Promise<void>>();
  readonly #conflicts = new Set<string>();
  #failures = 0;
  #cancelBackoff: (() => void) | undefined;
  #cancelRenewal: () => void = () => undefined;
  #stopped = false;

  constructor(options: LeaseKeeperOptions) {
    this.#options = options;
    const { metrics } = options;
    metrics.leaseQueueLimit.set(CAPACITY);
    metrics.leaseStoreUp.set(1);
    this.#scheduleRenewal();
  }

  /** One status message for each current problem. */
  get degraded(): readonly string[] {
    const reasons: string[] = [];
    if (this.#failures > 0) reasons.push('the lease store cannot be reached');
    if (this.#conflicts.size > 0) reasons.push(`${this.#conflicts.size} leases are refused by the lease store`);
    return reasons;
  }

  get counts(): { readonly held: number; readonly queued: number } {
    let held = 0;
    for (const { granted } of this.#entries.values()) if (granted !== undefined) held++;
    return { held, queued: this.#queue.size };
  }

  /** Queues a cluster's lease for writing. */
  announce(claim: LeaseClaim, holder: LeaseHolder): void {
    const entry = this.#entries.get(claim.cluster);
    if (entry?.holder === holder) entry.claim = claim;
    else this.#entries.set(claim.cluster, { holder, claim, granted: undefined, askedAtMs: -Infinity, asking: false });
    this.#enqueue(claim.cluster);
  }

  /** Lets the lease of a cluster expire. */
  withdraw(clusterId: string, holder: LeaseHolder): void {
    if (this.#entries.get(clusterId)?.holder !== holder) return;
    this.#entries.delete(clusterId);
    this.#queue.delete(clusterId);
    this.#conflicts.delete(clusterId);
  }

  /** Withdraws all leases of a holder. */
  release(holder: LeaseHolder): void {
    for (const clusterId of [...this.#entries.keys()]) this.withdraw(clusterId, holder);
    if (this.#entries.size > 0) return;
    // No further request would show that an outage has ended.
    this.#failures = 0;
    this.#options.metrics.leaseStoreUp.set(1);
  }

  /** Stops writing and waits for requests in flight. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#queue.clear();
    this.#cancelBackoff?.();
    this.#cancelRenewal();
    await Promise.all(this.#inFlight);
  }

  #enqueue(clusterId: string): void {
    if (this.#stopped) return;
    if (this.#queue.size >= CAPACITY && !this.#queue.has(clusterId)) {
      this.#options.metrics.leaseDropped.inc();
      return;
    }
    this.#queue.add(clusterId);
    this.#pump();
  }

  #pump(): void {
    const limit = this.#failures > 0 ? 1 : CONCURRENCY;
    for (const clusterId of this.#queue) {
      if (this.#stopped || this.#cancelBackoff !== undefined || this.#inFlight.size >= limit) return;
      const entry = this.#entries.get(clusterId);
      // Each cluster has one request in flight at most, and stays queued until it completes.
      if (entry?.asking === true) continue;
      this.#queue.delete(clusterId);
      if (entry !== undefined) this.#startWrite(entry);
    }
  }

  #startWrite(entry: Entry): void {
    entry.asking = true;
    entry.askedAtMs = this.#options.clock.now();
    const asking = this.#write(entry)
      .catch((error: unknown) => this.#options.logger.error({ error }, 'lease not written'))
      .finally(() => {
        entry.asking = false;
        this.#inFlight.delete(asking);
        this.#pump();
      });
    this.#inFlight.add(asking);
  }

  async #write(entry: Entry): Promise<void> {
    const { claim } = entry;
    try {
      const outcome = await this.#request(entry, claim);
      this.#reached();
      if (this.#entries.get(claim.cluster) !== entry) return;
      if (outcome.outcome === 'granted') this.#granted(entry, claim);
      else this.#refused(entry, claim, outcome.current);
    } catch (error) {
      this.#options.metrics.leaseOperations.inc({ outcome: 'error' });
      if (!(error instanceof LeaseStoreError)) throw error;
      this.#unreachable(error);
      if (this.#entries.get(claim.cluster) === entry) this.#enqueue(claim.cluster);
    }
  }

  async #request({ granted }: Entry, claim: LeaseClaim): Promise<LeaseOutcome> {
    const { store, ttlMs } = this.#options;
    if (granted === undefined) return store.acquire(claim, ttlMs);
    let outcome: LeaseOutcome;
    if (granted.epoch === claim.epoch) outcome = await store.renew(claim, ttlMs);
    else if (granted.epoch + 1 === claim.epoch) outcome = await store.handOver(claim, ttlMs);
    else return store.acquire(claim, ttlMs);
    return outcome.outcome === 'refused' && isBehind(outcome, granted) ? store.acquire(claim, ttlMs) : outcome;
  }

  #granted(entry: Entry, claim: LeaseClaim): void {
    this.#options.metrics.leaseOperations.inc({ outcome: 'granted' });
    this.#conflicts.delete(claim.cluster);
    entry.granted = claim;
  }

  #refused(entry: Entry, claim: LeaseClaim, current: Lease | undefined): void {
    const { metrics, logger, owner } = this.#options;
    metrics.leaseOperations.inc({ outcome: 'refused' });
    const held = entry.granted;
    entry.granted = undefined;
    const { cluster: clusterId, epoch } = claim;
    if (held !== undefined && current !== undefined && current.owner !== owner && current.epoch >= held.epoch) {
      entry.holder.lost(current);
      return;
    }
    // The store has a different history, perhaps of a replaced log. Leases are informational, so processing continues.
    this.#conflicts.add(clusterId);
    logger.warn(
      { cluster: clusterId, epoch, storedEpoch: current?.epoch, storedOwner: current?.owner },
      'lease refused, continuing without it',
    );
  }

  #reached(): void {
    if (this.#failures === 0) return;
    this.#failures = 0;
    this.#options.metrics.leaseStoreUp.set(1);
    this.#options.logger.info({}, 'lease store is reachable again');
  }

  #unreachable(error: unknown): void {
    if (this.#failures === 0) {
      this.#options.metrics.leaseStoreUp.set(0);
      this.#options.logger.warn({ error }, 'lease store cannot be reached, continuing without it');
    }
    if (this.#stopped || this.#cancelBackoff !== undefined) return;
    this.#failures++;
    this.#cancelBackoff = this.#options.clock.schedule(
      () => {
        this.#cancelBackoff = undefined;
        this.#pump();
      },
      backoffMs(this.#failures, BACKOFF),
    );
  }

  /** Renews the leases that were not written recently, which belong to silent clusters or were refused. */
  #scheduleRenewal(): void {
    const { clock, renewAfterMs } = this.#options;
    this.#cancelRenewal = clock.schedule(() => {
      const beforeMs = clock.now() - renewAfterMs;
      for (const [clusterId, { askedAtMs }] of this.#entries) if (askedAtMs <= beforeMs) this.#enqueue(clusterId);
      this.#scheduleRenewal();
    }, renewAfterMs / 4);
  }
}

/** Checks whether the store lost the granted lease or let it expire. */
function isBehind(refusal: LeaseRefusal, granted: LeaseClaim): boolean {
  return refusal.reason === 'expired' || refusal.current === undefined || refusal.current.epoch < granted.epoch;
}
