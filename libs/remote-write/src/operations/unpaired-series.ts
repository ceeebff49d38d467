import type { Failure } from '../problem.ts';
import { spanEquals, textOf } from '../protobuf/cursor.ts';
import type { Protocol } from '../protocol.ts';
import { CurrentItem } from '../wire/current-item.ts';
import { type Walker, walkOver } from '../wire/walker.ts';
import type { HaLabels } from './scan.ts';
import { nameWithSite, SiteLabel } from './site-label.ts';
import type { NamedPair } from './split.ts';

/** The series of a request that have one value of the cluster label. */
export interface NamedSeries {
  hasUp: boolean;
  /** The oldest and newest timestamp, Unix ms. Stale markers do not count, so with only those they are ∞ and −∞. */
  oldestMs: number;
  newestMs: number;
}

/** What a request has besides the series of pairs. */
export interface UnpairedSeries {
  readonly ok: true;
  /** By the value of the cluster label, which is empty for the series without one. */
  readonly byCluster: ReadonlyMap<string, Readonly<NamedSeries>>;
}

/** A longer value counts as none, because many 2.0 series can share one huge symbol. */
const MAX_CLUSTER_BYTES = 2048;
const UP = Buffer.from('up');

/** Describes the series that have samples and lack the cluster or the replica. `named` overrides both labels. */
export function unpairedSeries(
  protocol: Protocol,
  data: Uint8Array,
  labels: HaLabels,
  named: NamedPair = {},
): UnpairedSeries | Failure {
  return walkOver(protocol, data, labels, (walker) => {
    const names = new SeriesByName(walker, labels, named.cluster);
    const item = new CurrentItem(walker);
    const { series } = walker;
    while (walker.next()) {
      const hasCluster = named.cluster !== undefined || series.clusterFrom !== series.clusterTo;
      const hasReplica = named.replica !== undefined || series.replicaFrom !== series.replicaTo;
      if ((hasCluster && hasReplica) || series.items.length === 0) continue;
      const same = names.add();
      for (let index = 0; index < series.items.length; index++) {
        item.moveTo(index);
        if (item.stale) continue;
        same.oldestMs = Math.min(same.oldestMs, series.items.time(index));
        same.newestMs = Math.max(same.newestMs, series.items.time(index));
      }
    }
    return { ok: true, byCluster: names.byCluster } as const;
  });
}

class SeriesByName {
  readonly byCluster = new Map<string, NamedSeries>();
  readonly #walker: Walker;
  readonly #named: string | undefined;
  readonly #site: SiteLabel;
  /** Most requests have only one value. */
  #last: { readonly value: Uint8Array; readonly site: Uint8Array; readonly entry: NamedSeries } | undefined;

  constructor(walker: Walker, labels: HaLabels, named: string | undefined) {
    this.#site = new SiteLabel(walker, labels);
    this.#walker = walker;
    this.#named = named;
  }

  /** Adds the walker's current series, and returns the entry of its name. */
  add(): NamedSeries {
    const { metricFrom, metricTo } = this.#walker.series;
    const entry = this.#entryOfSeries();
    entry.hasUp ||= metricTo - metricFrom === UP.length && spanEquals(this.#walker.texts, metricFrom, metricTo, UP);
    return entry;
  }

  #entryOfSeries(): NamedSeries {
    const { series, cursor } = this.#walker;
    const from = series.clusterFrom;
    const to = series.clusterTo - from > MAX_CLUSTER_BYTES ? from : series.clusterTo;
    this.#site.read();
    const siteFrom = this.#site.from;
    const siteTo = this.#site.to - siteFrom > MAX_CLUSTER_BYTES ? siteFrom : this.#site.to;
    const last = this.#last;
    if (last && spanEquals(cursor.data, from, to, last.value) && spanEquals(cursor.data, siteFrom, siteTo, last.site))
      return last.entry;
    const resource = from === to ? '' : textOf(cursor.data, from, to);
    const cluster = this.#named ?? nameWithSite({ site: textOf(cursor.data, siteFrom, siteTo), resource });
    const entry = this.byCluster.get(cluster) ?? { hasUp: false, oldestMs: Infinity, newestMs: -Infinity };
    this.byCluster.set(cluster, entry);
    this.#last = { value: cursor.data.subarray(from, to), site: cursor.data.subarray(siteFrom, siteTo), entry };
    return entry;
  }
}
