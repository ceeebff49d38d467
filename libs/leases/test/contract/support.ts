import { randomUUID } from 'node:crypto';

import { until } from '@tandem/testing';

import type { LeaseOperation } from '../../src/lease-decision.ts';
import type { Lease, LeaseClaim, LeaseOutcome, LeaseStore } from '../../src/lease.ts';

/** Long enough that nothing expires by itself during a test. */
export const LONG_TTL_MS = 600_000;
/** Short enough to wait for its end on a real clock. */
export const SHORT_TTL_MS = 50;

/** Opens clients for a test and closes them afterwards. */
export class LeaseFixture {
  readonly #harness: LeaseHarness;
  readonly #open: LeaseStore[] = [];

  constructor(harness: LeaseHarness) {
    this.#harness = harness;
  }

  async open(): Promise<LeaseStore> {
    const store = await this.#harness.open();
    this.#open.push(store);
    return store;
  }

  async openAll(count: number): Promise<LeaseStore[]> {
    return Promise.all(Array.from({ length: count }, () => this.open()));
  }

  async pair(): Promise<readonly [LeaseStore, LeaseStore]> {
    return [await this.open(), await this.open()];
  }

  async closeAll(): Promise<void> {
    await Promise.all(this.#open.splice(0).map((store) => store.close()));
  }

  /** Resolves when the store's clock is past the lease's expiry. */
  async expire(lease: Lease): Promise<void> {
    this.#harness.advance?.(lease.expiresAtMs - (await this.#harness.now()) + 1);
    await until(async () => (await this.#harness.now()) > lease.expiresAtMs, { what: 'the lease to expire' });
  }

  /** Stores a lease for a new cluster and brings it into the given state. */
  async given(store: LeaseStore, state: 'held' | 'expired'): Promise<Lease> {
    const lease = granted(await store.acquire(claimOf(newCluster(), { epoch: 5 }), ttlOf(state)));
    if (state === 'expired') await this.expire(lease);
    return lease;
  }
}

const ttlOf = (state: 'held' | 'expired'): number => (state === 'expired' ? SHORT_TTL_MS : LONG_TTL_MS);

/** Returns a unique cluster name. */
export function newCluster(name = 'eu'): string {
  return `tenant-${randomUUID()}/${name}`;
}

export function claimOf(cluster: string, parts: Partial<LeaseClaim> = {}): LeaseClaim {
  return { cluster, replica: 'a', epoch: 1, owner: 'x', electedAtMs: 1000, receivedAtMs: 2000, ...parts };
}

export function call(store: LeaseStore, operation: LeaseOperation, claim: LeaseClaim): Promise<LeaseOutcome> {
  return store[operation](claim, LONG_TTL_MS);
}

/** Returns the granted lease, or throws if it was refused. */
export function granted(outcome: LeaseOutcome): Lease {
  if (outcome.outcome === 'granted') return outcome.lease;
  throw new Error(`expected a lease, it was refused: ${JSON.stringify(outcome)}`);
}

/** Returns `granted` or the reason for the refusal. */
export function verdict(outcome: LeaseOutcome): string {
  return outcome.outcome === 'granted' ? 'granted' : outcome.reason;
}

export async function listed(store: LeaseStore, cluster: string): Promise<Lease | undefined> {
  return (await store.list()).find((lease) => lease.cluster === cluster);
}

/** Returns a seeded generator of integers below `limit` (mulberry32). */
export function randomFrom(seed: number): (limit: number) => number {
  let state = seed >>> 0;
  return (limit) => {
    state = (state + 0x6d2b79f5) >>> 0;
    let mixed = Math.imul(state ^ (state >>> 15), state | 1);
    mixed ^= mixed + Math.imul(mixed ^ (mixed >>> 7), mixed | 61);
    return ((mixed ^ (mixed >>> 14)) >>> 0) % limit;
  };
}

/** Gives the contract suite a store's clients, its clock and, optionally, ways to inject faults. */
export interface LeaseHarness {
  /** Prepares the store, once. */
  start?(): Promise<void>;
  /** Opens an independent client. The suite closes it. */
  readonly open: () => Promise<LeaseStore>;
  /** The store's clock, Unix ms. */
  now(): Promise<number> | number;
  /** Advances a virtual clock. Without this hook the suite waits in real time. */
  advance?(ms: number): void;
  /** Makes the store unreachable for all clients, and reachable again. */
  readonly outage?: { begin(): Promise<void>; end(): Promise<void> };
  /** Empties the store. */
  flush?(): Promise<void>;
  /** The time within which calls must fail during an outage. Default 5000. */
  readonly answersWithinMs?: number;
  /** The number of concurrent claims in the compare-and-set test. Default 50. */
  readonly claims?: number;
  /** Whether an outage loses the stored leases, as restarting a server without persistence does. */
  readonly outageLosesData?: boolean;
  close(): Promise<void>;
}
