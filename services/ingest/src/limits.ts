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
  /** Data points of one OTLP request. Without it, `maxSamples` applies. */
  readonly maxPoints?: number;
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
      return refuse(503, 'too-many-tenants', `the tenant ${tenant} would exceed ingest.max_tenants (${maxTenants})`);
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
