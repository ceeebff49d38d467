import type { InstanceContext } from '../context.ts';
import type { ClusterName } from '../replica-record.ts';

/** A tenant is shown as over the limit for this long after one of its clusters was rejected. */
const SHOWN_MS = 60_000;
/** The status names at most this many tenants. */
const SHOWN_TENANTS = 10;

/** Remembers which tenants recently exceeded `max_clusters`, for the status. */
export class ClusterLimit {
  readonly #options: Pick<InstanceContext, 'clock' | 'logger'>;
  /** The latest rejection of each tenant, oldest first. */
  readonly #refused = new Map<string, { readonly cluster: string; readonly atMs: number }>();

  /** The logger must be throttled, because every rejected record is logged. */
  constructor(options: Pick<InstanceContext, 'clock' | 'logger'>) {
    this.#options = options;
  }

  /** Notes that a record was dropped because its tenant has too many clusters. */
  refused({ tenant, cluster }: ClusterName): void {
    const { clock, logger } = this.#options;
    logger.warn({ tenant, cluster }, 'tenant has too many clusters, samples of this one are dropped');
    this.#refused.delete(tenant);
    this.#refused.set(tenant, { cluster, atMs: clock.now() });
    for (const [oldest] of this.#refused) {
      if (this.#refused.size <= SHOWN_TENANTS) break;
      this.#refused.delete(oldest);
    }
  }

  /** One status message for each tenant that is over the limit. */
  get degraded(): readonly string[] {
    const { clock } = this.#options;
    const sinceMs = clock.now() - SHOWN_MS;
    for (const [tenant, { atMs }] of this.#refused) if (atMs <= sinceMs) this.#refused.delete(tenant);
    return Array.from(
      this.#refused,
      ([tenant, { cluster }]) =>
        `samples of cluster "${cluster}" are dropped: tenant "${tenant}" has reached its cluster limit (dedup.max_clusters)`,
    );
  }
}
