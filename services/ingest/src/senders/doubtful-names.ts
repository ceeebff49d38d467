import { isOnlyLabel, type RoleOf, SLOWEST_SCRAPE_MS } from '@tandem/prometheus/series';
import { clusterIdOf } from '@tandem/records';

import type { IngestMetrics } from '../metrics.ts';
import type { SentName } from '../plan/records.ts';

/** A name that an `up` has borne. Times are on a steady clock, in ms. */
interface Borne {
  readonly tenant: string;
  readonly cluster: string;
  readonly sinceMs: number;
  upAtMs: number;
  /** When its `up` last shared a request with that of a cluster, or with series that have no name. */
  mixedAtMs: number;
}

/** Every target has been scraped twice in this time. */
const RECENT_MS = 2 * SLOWEST_SCRAPE_MS;
/** Further names are not reported. They are clusters or labels all the same. */
const MAX_NAMES = 10_000;
/** A report has no room for more. */
const MAX_REPORTED = 64;

/** Finds the names about which `doctor` asks the operator. It decides nothing. */
export class DoubtfulNames {
  readonly #roleOf: RoleOf;
  readonly #borne = new Map<string, Borne>();

  constructor(roleOf: RoleOf) {
    this.#roleOf = roleOf;
  }

  /** Takes the names of a request that the log has acknowledged. */
  observe(tenant: string, names: readonly SentName[], nowMs: number): void {
    const borne = new Set(names.flatMap((name) => this.#note(tenant, name, nowMs) ?? []));
    const hasUnnamed = names.some(({ cluster }) => cluster === '');
    if (borne.size + Number(hasUnnamed) < 2) return;
    const clusters = [...borne].filter(({ cluster }) => !isOnlyLabel(this.#roleOf(cluster)));
    for (const name of borne) if (hasUnnamed || clusters.some((other) => other !== name)) name.mixedAtMs = nowMs;
  }

  /**
   * A `mixed` name counts as a cluster, but may be the label of some targets. An `unlisted` one counts as a label, but
   * comes in requests of its own, so it may be a cluster that the operator has forgotten to list.
   */
  collect(gauge: IngestMetrics['doubtfulNames'], nowMs: number): void {
    gauge.reset();
    let reported = 0;
    for (const [id, { tenant, cluster, sinceMs, upAtMs, mixedAtMs }] of this.#borne) {
      if (nowMs - upAtMs > RECENT_MS) {
        this.#borne.delete(id);
        continue;
      }
      const role = this.#roleOf(cluster);
      const isMixed = role === 'open' && nowMs - mixedAtMs <= RECENT_MS;
      const isUnlisted = role === 'unlisted' && mixedAtMs === -Infinity && upAtMs - sinceMs >= SLOWEST_SCRAPE_MS;
      if ((isMixed || isUnlisted) && reported++ < MAX_REPORTED)
        gauge.set({ user: tenant, cluster, doubt: isMixed ? 'mixed' : 'unlisted' }, 1);
    }
  }

  #note(tenant: string, { cluster, hasUp }: SentName, nowMs: number): Borne | undefined {
    const id = clusterIdOf(tenant, cluster);
    // An exporter's series can have the name of any cluster, as Tandem's own metrics do.
    if (!hasUp || cluster === '') return undefined;
    const known = this.#borne.get(id);
    if (known === undefined && this.#borne.size >= MAX_NAMES) return undefined;
    const borne = known ?? { tenant, cluster, sinceMs: nowMs, upAtMs: nowMs, mixedAtMs: -Infinity };
    borne.upAtMs = nowMs;
    this.#borne.set(id, borne);
    return borne;
  }
}
