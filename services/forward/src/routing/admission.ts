import { TENANT_RULE } from '@tandem/records';

import type { Routing } from '../config/tenant-from.ts';
import { INVALID, UNREADABLE } from './parts.ts';

export const ROUTING_REASONS = ['invalid-tenant', 'tenant-limit'] as const;

/** Why a record or a part goes to `rejects` without having been sent. */
export interface Obstacle {
  readonly reason: 'unreadable' | (typeof ROUTING_REASONS)[number];
  readonly detail: string;
}

/** A tenant gives up its place after this long without a request. It is longer than any wait between retries. */
const IDLE_MS = 2 * 3_600_000;
const SWEEP_EVERY_MS = 60_000;

/**
 * Decides which of the tenants that labels name may be sent to. It never chooses another tenant for a series, so threads
 * and instances need not agree: what one of them turns away is in `rejects`.
 */
export class Admission {
  readonly #routing: Routing;
  readonly #now: () => number;
  /** The tenants that the settings name. They need no place. */
  readonly #named: ReadonlySet<string | undefined>;
  readonly #usedAtMs = new Map<string, number>();
  #sweptAtMs = -Infinity;

  constructor(routing: Routing, now: () => number) {
    this.#routing = routing;
    this.#now = now;
    this.#named = new Set([...routing.map.values(), routing.defaultTenant]);
  }

  /** The number of places that are taken. */
  get size(): number {
    const nowMs = this.#now();
    if (nowMs - this.#sweptAtMs >= SWEEP_EVERY_MS) {
      this.#sweptAtMs = nowMs;
      for (const [tenant, atMs] of this.#usedAtMs) if (nowMs - atMs >= IDLE_MS) this.#usedAtMs.delete(tenant);
    }
    return this.#usedAtMs.size;
  }

  has(tenant: string): boolean {
    return this.#named.has(tenant) || this.#usedAtMs.has(tenant);
  }

  /** Gives a new tenant a place, or says why it gets none. */
  admit(tenant: string): Obstacle | undefined {
    const { label, maxTenants } = this.#routing;
    if (tenant.startsWith(UNREADABLE)) return { reason: 'unreadable', detail: tenant.slice(UNREADABLE.length) };
    if (tenant.startsWith(INVALID)) {
      const detail = `the label ${label} is ${tenant.slice(INVALID.length)}, but a tenant has ${TENANT_RULE}`;
      return { reason: 'invalid-tenant', detail };
    }
    if (this.size >= maxTenants) {
      const detail = `the label ${label} is "${tenant}", but tenant_from.max_tenants (${maxTenants}) is reached`;
      return { reason: 'tenant-limit', detail };
    }
    this.#usedAtMs.set(tenant, this.#now());
    return undefined;
  }

  /** Notes a request, by which its tenant keeps its place. */
  used(tenant: string | undefined): void {
    if (tenant !== undefined && this.#usedAtMs.has(tenant)) this.#usedAtMs.set(tenant, this.#now());
  }
}
