import type { Relabeling } from '@tandem/prometheus/relabel';
import type { SeriesLimits, Summary } from '@tandem/remote-write';

import { type Refusal, type RefusalReason, refuse } from './refusal.ts';

/** Limits on active series. 0 means unlimited. */
export interface SeriesCaps {
  readonly perCluster: number;
  readonly perTenant: number;
}

export interface TenantLimits extends SeriesLimits {
  /** Samples and histograms of one request. */
  readonly maxSamples: number;
  /** Sustained rate of samples and histograms per instance. 0 means unlimited. */
  readonly samplesPerSecond: number;
  /** This is absent if neither limit is set. */
  readonly seriesCaps?: SeriesCaps | undefined;
  /** This is absent without relabeling rules. */
  readonly relabeling?: Relabeling | undefined;
}

/** Default limits and per-tenant overrides. */
export interface LimitSettings {
  readonly general: TenantLimits;
  readonly tenants: ReadonlyMap<string, TenantLimits>;
  /** Absent or 0 means unlimited. */
  readonly maxTenants?: number;
  /** Tenants named in the configuration are exempt from `maxTenants`, so unknown tenants cannot crowd them out. */
  readonly namedTenants?: ReadonlySet<string>;
}

export function limitsOf({ general, tenants }: LimitSettings, tenant: string): TenantLimits {
  return tenants.get(tenant) ?? general;
}

/** Limits every kind of entry, because empty entries compress to almost nothing but still cost processing time. */
export function tooManyEntries(
  { samples, histograms, series, exemplars, metadata }: Summary,
  { maxSamples }: TenantLimits,
): Refusal | undefined {
  const tooMany = (reason: RefusalReason, count: number, noun: string): Refusal | undefined =>
    count > maxSamples ? refuse(400, reason, `the request has ${count} ${noun}, more than ${maxSamples}`) : undefined;
  return (
    tooMany('too-many-samples', samples + histograms, 'samples') ??
    tooMany('too-many-series', series, 'series') ??
    tooMany('too-many-exemplars', exemplars, 'exemplars') ??
    tooMany('too-many-metadata', metadata, 'metadata entries')
  );
}

const FORGET_AFTER_MS = 3_600_000;

/** Limits the number of tenants, since senders can invent them if no credentials are configured. */
export class ActiveTenants {
  /** Time of each tenant's last request, oldest first. */
  readonly #seenAtMs = new Map<string, number>();

  /** Records a request, or refuses it if its tenant would exceed the limit. */
  admit(tenant: string, { maxTenants = 0, namedTenants }: LimitSettings, nowMs: number): Refusal | undefined {
    if (maxTenants === 0 || namedTenants?.has(tenant) === true) return undefined;
    if (!this.#seenAtMs.delete(tenant) && this.#countAt(nowMs) >= maxTenants) {
      return refuse(429, 'too-many-tenants', `the tenant ${tenant} would exceed ingest.max_tenants (${maxTenants})`);
    }
    this.#seenAtMs.set(tenant, nowMs);
    return undefined;
  }

  #countAt(nowMs: number): number {
    for (const [tenant, atMs] of this.#seenAtMs) {
      if (nowMs - atMs < FORGET_AFTER_MS) break;
      this.#seenAtMs.delete(tenant);
    }
    return this.#seenAtMs.size;
  }
}

/** A tenant may send this many seconds' worth at once, for example after an outage. */
const BURST_SECONDS = 20;
/** Idle buckets are swept once there are this many. */
const SWEEP_THRESHOLD = 1024;

interface Bucket {
  readonly samples: number;
  readonly atMs: number;
}

/** Limits each tenant's sample rate with a token bucket. */
export class RateLimiter {
  readonly #buckets = new Map<string, Bucket>();
  #sweepAt = SWEEP_THRESHOLD;

  /** Takes tokens for the samples, or returns the number of seconds to wait (at least 1). */
  take(tenant: string, samples: number, perSecond: number, nowMs: number): number | undefined {
    if (perSecond === 0) return undefined;
    const burst = perSecond * BURST_SECONDS;
    const bucket = this.#buckets.get(tenant) ?? { samples: burst, atMs: nowMs };
    const filled = Math.min(burst, bucket.samples + (Math.max(0, nowMs - bucket.atMs) * perSecond) / 1000);
    // A request larger than the burst waits for a full bucket.
    const missing = Math.min(samples, burst) - filled;
    if (missing > 0) return Math.max(1, Math.ceil(missing / perSecond));
    this.#buckets.set(tenant, { samples: filled - samples, atMs: nowMs });
    if (this.#buckets.size > this.#sweepAt) this.#sweep(nowMs);
    return undefined;
  }

  /** Returns the tokens of a request that could not be appended. */
  refund(tenant: string, samples: number): void {
    const bucket = this.#buckets.get(tenant);
    if (bucket !== undefined) this.#buckets.set(tenant, { ...bucket, samples: bucket.samples + samples });
  }

  /** Forgets the tenants whose bucket is full again. */
  #sweep(nowMs: number): void {
    for (const [tenant, { atMs }] of this.#buckets) {
      if (nowMs - atMs > BURST_SECONDS * 2000) this.#buckets.delete(tenant);
    }
    this.#sweepAt = Math.max(SWEEP_THRESHOLD, this.#buckets.size * 2);
  }
}
