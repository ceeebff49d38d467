import { type AgentHeaders, clusterIdOf } from '@tandem/records';
import type { UnpairedSeries } from '@tandem/remote-write';

import type { SentName } from './removed-names.ts';

/** What a request shows about single agents. */
export interface AgentFindings {
  /** For all records of the request's unpaired series, if one agent may have sent them. */
  readonly sender: (AgentHeaders & { readonly agent: string }) | undefined;
  /** The values of the cluster label of which dedup is to be told that they name no sender. */
  readonly shared: readonly string[];
  /** All values of the cluster label, that of most series first. */
  readonly names: readonly SentName[];
}

interface Shared {
  shownAtMs: number;
  reportedAtMs: number;
  /** The label that was taken for the name of the Prometheus that scrapes this one. */
  scraper: string | undefined;
}

/** A label may become a sender's own, if its configuration changes. */
const SHARED_FOR_MS = 3_600_000;
/** Another instance may have taken the label for a sender's meanwhile. */
const REPORT_EVERY_MS = 60_000;
/** Beyond this many labels, the one that came longest ago is forgotten. */
const MAX_LABELS = 10_000;
/** A relay's request may have thousands of labels. The others are reported with later requests. */
const MAX_REPORTS = 16;

/** Series without a replica are not told apart by target. */
const ONE_TARGET = [0];

/**
 * Names the single agent that has sent a request (SPEC.md of dedup, "Single agents"). A sender puts its external
 * `cluster` on every series that has none. So if a request has `up{cluster="a"}` beside series without that label, or
 * beside `up{cluster="b"}`, ingest calls `a` *shared*: it may be a target's label, or a relay has mixed two senders.
 * If Prometheus has sent both `a` and `b`, ingest takes the one that has had most series for the external label.
 */
export class Agents {
  /** By cluster id, in the order of their last `up`. */
  readonly #shared = new Map<string, Shared>();
  /** The series that have come from Prometheus with each label. One request says too little. */
  readonly #totals = new Map<string, number>();

  /** Learns from the unpaired series of one request. */
  find(tenant: string, series: UnpairedSeries, nowMs: number, isFromPrometheus = false): AgentFindings {
    const all = [...series.byCluster].toSorted(([, a], [, b]) => b.series - a.series);
    const names = all.map(([cluster, { hasUp }]) => ({ cluster, replica: '', targets: ONE_TARGET, hasUp }));
    const scraped = all.filter(([cluster, { hasUp }]) => cluster !== '' && hasUp).map(([cluster]) => cluster);
    const isMixed = series.byCluster.has('') || scraped.length > 1;
    const hasOneName = isFromPrometheus && !series.byCluster.has('');
    const scraper = hasOneName ? this.#largest(tenant, series, scraped) : undefined;
    const shared: string[] = [];
    for (const cluster of scraped) {
      const id = clusterIdOf(tenant, cluster);
      // It has outgrown the label that was taken for the server's name.
      if (cluster === scraper && scraped.includes(this.#shared.get(id)?.scraper ?? '')) this.#shared.delete(id);
      const known = this.#noteUp(id, isMixed && cluster !== scraper, nowMs);
      if (known === undefined) continue;
      if (isMixed && cluster !== scraper) known.scraper = scraper;
      if (Math.abs(nowMs - known.reportedAtMs) < REPORT_EVERY_MS || shared.length === MAX_REPORTS) continue;
      known.reportedAtMs = nowMs;
      shared.push(cluster);
    }
    const agent = scraper ?? (isMixed ? undefined : (scraped[0] ?? all[0]?.[0]));
    if (agent === undefined || this.#sharedAt(clusterIdOf(tenant, agent), nowMs) !== undefined)
      return { sender: undefined, shared, names };
    if (series.oldestMs === Infinity) return { sender: { agent, agentNews: 'leaving' }, shared, names };
    const sender = { agent, agentFromMs: series.oldestMs, agentUntilMs: series.newestMs };
    return { sender: scraped.length > 0 ? { ...sender, agentNews: 'up' } : sender, shared, names };
  }

  /** Checks whether a label is that of some targets, whose Prometheus has another name. */
  isOfTargets(tenant: string, cluster: string, nowMs: number): boolean {
    return this.#sharedAt(clusterIdOf(tenant, cluster), nowMs)?.scraper !== undefined;
  }

  /** Counts a request's series, and returns the one of some labels that has had most. */
  #largest(tenant: string, { byCluster }: UnpairedSeries, labels: readonly string[]): string | undefined {
    const totalOf = (cluster: string): number => this.#totals.get(clusterIdOf(tenant, cluster)) ?? 0;
    for (const [cluster, { series }] of byCluster)
      setNewest(this.#totals, clusterIdOf(tenant, cluster), totalOf(cluster) + series);
    return labels.toSorted((a, b) => totalOf(b) - totalOf(a) || Number(a > b) - Number(a < b))[0];
  }

  /** Returns what is known of a label, if it is shared. */
  #noteUp(clusterId: string, isShown: boolean, nowMs: number): Shared | undefined {
    const before = this.#sharedAt(clusterId, nowMs);
    if (before === undefined && !isShown) return undefined;
    const known = before ?? { shownAtMs: nowMs, reportedAtMs: -Infinity, scraper: undefined };
    if (isShown) known.shownAtMs = nowMs;
    setNewest(this.#shared, clusterId, known);
    return known;
  }

  #sharedAt(clusterId: string, nowMs: number): Shared | undefined {
    const known = this.#shared.get(clusterId);
    return known !== undefined && nowMs < known.shownAtMs + SHARED_FOR_MS ? known : undefined;
  }
}

function setNewest<Value>(byLabel: Map<string, Value>, clusterId: string, value: Value): void {
  byLabel.delete(clusterId);
  const [oldest = ''] = byLabel.set(clusterId, value).keys();
  if (byLabel.size > MAX_LABELS) byLabel.delete(oldest);
}
